/** The consoles of `npm run cluster` and of the Compose files. The live tests start the members. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { openUrls } from '../../../src/server/console/open-urls.ts';
import { load } from '../../support/config-sources.ts';
import { ROOT, run, temporaryFolder } from '../../support/processes.ts';

/** Runs the script with a `node` that only logs its arguments. */
async function runScript(...args: readonly string[]) {
  const folder = temporaryFolder();
  try {
    writeFileSync(join(folder, 'node'), '#!/bin/sh\necho "$@" >&2\nsleep 0.1\n', { mode: 0o755 });
    const line = ['-c', 'cd "$0" && exec "$@"', folder, join(ROOT, 'tools/local-cluster.sh')];
    const env = { PATH: `${folder}:${process.env['PATH']}` };
    const { stdout } = await run('sh', [...line, ...args], { env });
    const consoles = ['a', 'b', 'c'].map(
      (name) => /-console-urls (\S+)/.exec(readFileSync(join(folder, `${name}.log`), 'utf8'))?.[1],
    );
    return { stdout, consoles };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describe('npm run cluster', () => {
  it('--console -> a console for each member, on loopback ports that differ', async () => {
    const { stdout, consoles } = await runScript('--console');
    assert.deepEqual(
      consoles,
      [2382, 2482, 2582].map((port) => `http://localhost:${port}`),
    );
    assert.match(stdout, /^member b: .* console http:\/\/localhost:2482,/m);
  });

  it('without it -> no console, and a line that offers it', async () => {
    const { stdout, consoles } = await runScript();
    assert.deepEqual(consoles, [undefined, undefined, undefined]);
    assert.match(stdout, /npm run cluster -- --console\n/);
  });
});

interface Service {
  readonly environment: Readonly<Record<string, string>>;
  readonly ports?: readonly string[];
}

function services(file: string): Record<string, Service> {
  return parse(readFileSync(join(ROOT, file), 'utf8'), { merge: true }).services;
}

describe('Compose', () => {
  it("publishes each console, and only on the host's loopback address", async () => {
    for (const { environment, ports = [] } of Object.values(services('compose.yaml'))) {
      const { config } = await load({ env: environment });
      assert.deepEqual(openUrls(config, false), ['http://0.0.0.0:2382']);
      const published = ports.filter((port) => port.endsWith(':2382'));
      assert.match(published.join(), /^127\.0\.0\.1:\d+:2382$/);
    }
  });

  it('with TLS, a console requires a client certificate', async () => {
    const base = services('compose.yaml');
    for (const [name, { environment }] of Object.entries(services('compose.tls.yaml'))) {
      const { config } = await load({ env: { ...base[name]?.environment, ...environment } });
      assert.deepEqual(
        config.console.urls.map(({ scheme }) => scheme),
        ['https'],
      );
      assert.equal(config.clientTls?.requiresClientCert, true);
    }
  });
});
