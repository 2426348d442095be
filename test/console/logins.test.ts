/** Logging in with a certificate, and what is left after a logout. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fill } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { Authority } from '../support/tls/certificates.ts';
import { TlsFiles } from '../support/tls/tls-files.ts';

it('a logout reaches a duplicated tab, a tab that is away, and the pages that Back returns to', async (t) => {
  const member = await ConsoleMember.start(t);
  await fill(member.api);
  await member.api('kv/put', { key: '/secret', value: 'hunter2' });
  await member.enableAuth();
  await Visitor.visit(t, member, async (v) => {
    const isLoggedOut = async (tab: Visitor): Promise<void> => {
      await tab.role('button', 'Log in').waitFor();
      assert.doesNotMatch(await tab.page.content(), /hunter2/);
      assert.equal(await tab.page.evaluate('sessionStorage["token /"]'), '');
    };
    await v.open('keys//secret');
    await v.logIn('root');
    await v.sees('hunter2');
    // This page has the password in memory, which a back/forward cache would bring back.
    await v.page.goto(`${member.url}/NOTICES.txt`);
    await v.open('keys//secret');
    await v.sees('hunter2');
    const [open, away] = [await v.duplicate(), await v.duplicate()];
    for (const tab of [open, away]) await tab.sees('hunter2');
    await away.page.goto(`${member.url}/NOTICES.txt`);
    await v.open('leases');
    await v.press('Log out root');
    await v.press('Log out');
    await isLoggedOut(v);
    await isLoggedOut(open);
    await away.open('keys//secret');
    await isLoggedOut(away);
    await v.page.goBack();
    await isLoggedOut(v);
    await v.page.goBack({ waitUntil: 'commit' });
    await v.page.evaluate('setTimeout(() => history.back())');
    await v.page.waitForURL(/secret/, { waitUntil: 'commit' });
    await isLoggedOut(v);
  });
});

it('over https, a client certificate logs its user in, who can write and watch', async (t) => {
  const [files, authority] = [new TlsFiles(), await Authority.make('ca')];
  t.after(() => files.remove());
  files.writePair(await authority.signServer());
  files.write(files.caFile, authority.certificate);
  const flags = [
    `--cert-file=${files.certFile}`,
    `--key-file=${files.keyFile}`,
    `--trusted-ca-file=${files.caFile}`,
    '--client-cert-auth',
  ];
  const member = await ConsoleMember.start(t, flags, { servesTls: true });
  await fill(member.api);
  await member.enableAuth();
  const url = member.url.replace('http', 'https');
  const { certificate, key } = await authority.sign({ commonName: 'checkout', usages: ['client'] });
  const clientCertificates = [
    { origin: url, cert: Buffer.from(certificate), key: Buffer.from(key) },
  ];
  await Visitor.visit(t, { url, clientCertificates, ignoreHTTPSErrors: true }, async (v) => {
    await v.open('keys/?in=/shop/');
    await v.role('button', 'Log out checkout').waitFor();
    await v.press('New key');
    await v.type('Key', '/shop/by-certificate');
    await v.confirm('Save');
    await v.sees(/by checkout via m1/);
    await v.open('live/?in=/shop/');
    await v.sees('Watching.');
    await member.api('kv/put', { key: '/shop/watched' });
    await v.sees('/shop/watched');
    await v.open('keys//config/x');
    await v.sees('You are checkout');
  });
});
