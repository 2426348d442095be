/** The image's HEALTHCHECK against real processes, without a container. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { freePort, run, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { until } from '../../support/until.ts';

const freeUrl = async (): Promise<string> => `http://127.0.0.1:${await freePort()}`;

/** Configures a member through variables, which the check reads too, and waits for `logged`. */
async function start(t: TestContext, logged: string, more: Record<string, string>, peers = '') {
  const [folder, client, peer] = [temporaryFolder(), await freeUrl(), await freeUrl()];
  const env = {
    ETCD_DATA_DIR: folder,
    ETCD_LISTEN_CLIENT_URLS: client,
    ETCD_ADVERTISE_CLIENT_URLS: client,
    ETCD_LISTEN_PEER_URLS: peer,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peer,
    ETCD_INITIAL_CLUSTER: `default=${peer}${peers}`,
    ...more,
  };
  const member = spawn(process.execPath, [join(ROOT, 'dist/bin/etcd-ts.js')], { env });
  const exited = once(member, 'exit');
  t.after(async () => {
    member.kill('SIGKILL');
    await exited;
    rmSync(folder, { recursive: true });
  });
  let log = '';
  member.stderr.on('data', (chunk) => (log += chunk));
  await until(
    () => `${logged} in ${log}`,
    () => log.includes(logged),
  );
  /** `commandLine` stands for that of a container's first process. */
  const check = async (commandLine = 'etcd'): Promise<string> => {
    const script = join(ROOT, 'contrib/containers/health-check.js');
    const preload = `import fs from 'node:fs'; import { syncBuiltinESMExports } from 'node:module';
      const read = fs.readFileSync;
      fs.readFileSync = (path, ...more) => path === '/proc/1/cmdline' ? ${JSON.stringify(commandLine)} : read(path, ...more);
      syncBuiltinESMExports();`;
    const words = [`--import=data:text/javascript,${encodeURIComponent(preload)}`, script];
    const { code, stdout } = await run(process.execPath, words, { env });
    return `${code} ${stdout}`;
  };
  return { member, check, log: () => log };
}

describe("the image's health check", { concurrency: true }, () => {
  it('a member that waits for its first quorum -> healthy', async (t) => {
    const { check } = await start(
      t,
      'this member has no data; waiting',
      {},
      `,absent=${await freeUrl()}`,
    );
    assert.match(await check(), /^0 .*livez: 200/);
  });

  for (const isMutual of [false, true])
    it(`HTTPS in a configuration file, ${isMutual ? 'with' : 'without'} client certificates -> healthy, and nothing is rejected`, async (t) => {
      const pki = temporaryFolder();
      t.after(() => rmSync(pki, { recursive: true }));
      await run(join(ROOT, 'contrib/tls/make-certificates'), [pki, 'member=IP:127.0.0.1']);
      const url = `https://127.0.0.1:${await freePort()}`;
      const settings = {
        'data-dir': join(pki, 'data'),
        'listen-peer-urls': await freeUrl(),
        'listen-client-urls': url,
        'advertise-client-urls': url,
        'client-transport-security': {
          'cert-file': join(pki, 'member.crt'),
          'key-file': join(pki, 'member.key'),
          'trusted-ca-file': isMutual ? join(pki, 'ca.crt') : '',
        },
      };
      const file = join(pki, 'etcd.yaml');
      writeFileSync(file, JSON.stringify(settings));
      const { member, check, log } = await start(t, 'ready to serve', { ETCD_CONFIG_FILE: file });
      assert.match(await check(), isMutual ? /^0 https.*handshake/ : /^0 https.*livez: 200/);
      member.kill();
      await once(member, 'close');
      assert.doesNotMatch(log(), /rejected connection/);
      assert.match(await check(), /^1 /);
    });

  it('--listen-client-http-urls -> healthy; unhealthy once the process hangs', async (t) => {
    const urls = { ETCD_LISTEN_CLIENT_HTTP_URLS: await freeUrl() };
    const { member, check } = await start(t, 'ready to serve', urls);
    assert.match(await check(), /^0 .*livez: 200/);
    member.kill('SIGSTOP');
    assert.match(await check(), /^1 .*no response/);
  });

  it("a CA for peers alone -> is not taken for the clients', so /livez is asked", async (t) => {
    const pki = temporaryFolder();
    t.after(() => rmSync(pki, { recursive: true }));
    await run(join(ROOT, 'contrib/tls/make-certificates'), [pki, 'member=IP:127.0.0.1']);
    const { check } = await start(t, 'ready to serve', {
      ETCD_LISTEN_CLIENT_URLS: `https://127.0.0.1:${await freePort()}`,
      ETCD_CERT_FILE: join(pki, 'member.crt'),
      ETCD_KEY_FILE: join(pki, 'member.key'),
    });
    assert.match(await check('etcd\0--peer-trusted-ca-file=ca.crt'), /^0 https.*livez: 200/);
    assert.match(await check('etcd --trusted-ca-file ca.crt'), /^0 https.*handshake/);
  });
});
