// run: with threads

/** Settings that change while a member runs. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  freePort,
  liveSkipReason,
  MemberProcess,
  temporaryFolder,
} from '../../support/processes.ts';
import { comes, ctl, page } from '../../support/self-healing.ts';

describe('--auto-reload', { skip: liveSkipReason('etcdctl') }, () => {
  for (const threads of [0, 2]) {
    it(`${threads} connection threads: reloads log level, quota, audit log, rate limits and JWT keys only`, async (t) => {
      const folder = temporaryFolder();
      const at = (name: string) => join(folder, name);
      const read = (name: string) => (existsSync(at(name)) ? readFileSync(at(name), 'utf8') : '');
      const clientPort = await freePort();
      const fixed = {
        'data-dir': at('data'),
        'listen-client-urls': `http://127.0.0.1:${clientPort}`,
        'advertise-client-urls': `http://127.0.0.1:${clientPort}`,
        'listen-peer-urls': `http://127.0.0.1:${await freePort()}`,
        'auth-token': `jwt,sign-method=HS256,priv-key=${at('key')}`,
        'connection-threads': threads,
        'bcrypt-cost': 4,
        'auto-reload': true,
      };
      const settings = (more: object) => JSON.stringify({ ...fixed, ...more });
      writeFileSync(at('key'), 'first secret');
      writeFileSync(at('limits.yml'), 'limits: []');
      writeFileSync(at('etcd.yml'), settings({ 'log-level': 'error' }));
      const member = await MemberProcess.start({
        kind: 'etcd-ts',
        folder,
        clientPort,
        flags: [`--config-file=${at('etcd.yml')}`],
      });
      t.after(() => member.dispose());
      const change = (name: string, text: string, line: RegExp) => {
        member.log = '';
        // Atomically, or the member could reload the truncated file.
        writeFileSync(at('next'), text);
        renameSync(at('next'), at(name));
        return comes(line, () => member.log);
      };
      const post = async (path: string, body: object, authorization = '') =>
        (
          await fetch(`http://${member.endpoint}/v3/${path}`, {
            method: 'POST',
            body: JSON.stringify(body),
            headers: { authorization },
          })
        ).text();
      const logIn = async () =>
        (
          JSON.parse(await post('auth/authenticate', { name: 'root', password: 'pw' })) as {
            token: string;
          }
        ).token;
      const range = (token: string) => post('kv/range', { key: 'aw==' }, token);

      const more = {
        'log-level': 'debug',
        'quota-backend-bytes': 123456,
        'audit-log-path': at('audit'),
        'limits-file': at('limits.yml'),
      };
      await change(
        'etcd.yml',
        settings({ ...more, 'snapshot-count': 77 }),
        /reloaded the settings.*need a restart","settings":\["snapshot-count"\]/s,
      );
      await ctl(member, 'put', 'k', 'v');
      await comes(/KV\/Put/, () => read('audit'));
      await comes(/"level":"debug"/, () => member.log);
      renameSync(at('audit'), at('audit.1'));
      member.signal('SIGHUP');
      await comes(/"cause":"SIGHUP"/, () => member.log);
      for (const line of ['user add root:pw', 'auth enable']) await ctl(member, ...line.split(' '));
      await comes(/AuthEnable/, () => read('audit'));

      const old = await logIn();
      assert.match(await range(old), /kvs/);
      await change('key', 'second secret', /reloaded the settings/);
      await comes(/invalid auth token/, () => range(old));
      const token = await logIn();
      await change('limits.yml', 'limits: [{user: root, requests-per-second: 2}]', /"limits":1/);
      const burst = async () =>
        (await Promise.all(Array.from({ length: 10 }, () => range(token)))).join();
      await comes(/allows 2 requests a second; retry in \d+ms/, burst);
      await comes(/kvs/, () => range(token));

      await change(
        'etcd.yml',
        settings({ 'audit-log-path': at('key/no-folder') }),
        /failed to reload/,
      );
      await change('etcd.yml', '', /failed to reload/);
      const metrics = await page(member, '/metrics');
      for (const line of [
        'etcd_server_quota_backend_bytes 123456',
        'etcd_ts_settings_needing_restart 1',
        'etcd_ts_reloads_total{result="failed"} 2',
      ]) {
        assert.ok(metrics.includes(`\n${line}\n`), line);
      }
    });
  }
});
