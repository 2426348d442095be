/** The consoles of `npm run cluster` and of the Compose files. The live tests start the members. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { openUrls } from '../../../src/features/console/api/open-urls.ts';
import { clusterPlan } from '../../../tools/local-cluster-plan.ts';
import { load } from '../../support/config-sources.ts';
import { ROOT } from '../../support/project.ts';

function planWith(...args: readonly string[]) {
  const { members, advice } = clusterPlan(args);
  const consoles = members.map(({ flags }) => /-console-urls=(\S+)/.exec(flags.join(' '))?.[1]);
  return { members, advice, consoles };
}

describe('npm run cluster', () => {
  it('--console -> a console for each member, on loopback ports that differ', () => {
    const { members, consoles } = planWith('--console');
    assert.deepEqual(
      consoles,
      [2382, 2482, 2582].map((port) => `http://localhost:${port}`),
    );
    assert.equal(members[1]?.urls, 'http://127.0.0.1:2479, console http://localhost:2482');
  });

  it('without --console, plans no console and suggests the flag', () => {
    const { advice, consoles } = planWith();
    assert.deepEqual(consoles, [undefined, undefined, undefined]);
    assert.match(advice, /npm run cluster -- --console$/);
  });
});

interface Service {
  readonly environment: Readonly<Record<string, string>>;
  readonly ports?: readonly string[];
}

function services(file: string): Record<string, Service> {
  const withDefaults = readFileSync(join(ROOT, file), 'utf8').replace(/\$\{\w+:-(\w+)\}/g, '$1');
  return parse(withDefaults, { merge: true }).services;
}

describe('Compose', () => {
  const { image, ...members } = services('compose.yaml');

  it('one service builds the image: concurrent exports of a tag fail with the containerd store', () => {
    assert.ok(image !== undefined && 'build' in image);
    for (const member of [
      ...Object.values(members),
      ...Object.values(services('compose.tls.yaml')),
    ])
      assert.equal('build' in member, false);
  });

  it("publishes each console, and only on the host's loopback address", async () => {
    for (const { environment, ports = [] } of Object.values(members)) {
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
