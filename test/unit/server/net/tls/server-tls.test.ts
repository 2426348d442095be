import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ServerTls } from '../../../../../src/server/net/tls/server-tls.ts';
import { boundedRefresh } from '../../../../../src/server/platform/files/file-refresh.ts';
import { Authority } from '../../../../support/tls/certificates.ts';
import { TlsFiles } from '../../../../support/tls/tls-files.ts';
import { until } from '../../../../support/until.ts';

it('the pool hangs for 5 s -> a CRL is trusted only while a thread finds it unchanged', async (t) => {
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
  const isTrusted = () =>
    withCrl
      .refresh()
      .then(() => withCrl.revoked())
      .then(Boolean, () => false);
  await until('the CRL is trusted', isTrusted);
  files.write(files.crlFile, (await (await Authority.make('ca')).revoke('0b')).der);
  await until('the changed CRL is not trusted', async () => !(await isTrusted()));
  respond();
  await nextTurn();
  await withCrl.refresh();
  assert.match([...withCrl.revoked()].join(), /^0?B$/);
});
