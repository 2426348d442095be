import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ServerTls } from '../../../../../src/server/net/tls/server-tls.ts';
import { boundedRefresh } from '../../../../../src/server/platform/file-refresh.ts';
import { Authority } from '../../../../support/tls/certificates.ts';
import { TlsFiles } from '../../../../support/tls/tls-files.ts';

it('a CRL cannot be checked for 5 s -> it is not trusted until the disk responds', async (t) => {
  const files = new TlsFiles();
  t.after(() => files.remove());
  files.write(files.crlFile, (await (await Authority.make('ca')).revoke('0a')).der);
  const withCrl = await ServerTls.load(files.config({ crlFile: files.crlFile }), files);
  const without = await ServerTls.load(files.config(), files);
  t.mock.timers.enable({ apis: ['setInterval'] });
  let respond = (): void => undefined;
  void boundedRefresh(() => new Promise((resolve) => (respond = resolve)))();
  await nextTurn();
  for (let tick = 0; tick < 99; tick++) t.mock.timers.tick(50);
  assert.equal(withCrl.revoked().size, 1);
  t.mock.timers.tick(50);
  assert.throws(() => withCrl.revoked(), /a disk does not respond/);
  assert.equal(without.revoked().size, 0);
  respond();
  await nextTurn();
  assert.equal(withCrl.revoked().size, 1);
});
