import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { it } from 'node:test';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { temporaryFolder } from '../support/processes.ts';

it('a client is found and closed, a lease names it, and a restart keeps the author of a key', async (t) => {
  const logs = temporaryFolder();
  t.after(() => rmSync(logs, { recursive: true }));
  const member = await ConsoleMember.start(t, [`--audit-log-path=${logs}/audit.log`]);
  const post = (path: string, body: object, agent = '<img src=x>') =>
    fetch(`http://${member.process.endpoint}/v3/${path}`, {
      method: 'POST',
      headers: { 'user-agent': agent },
      body: JSON.stringify(body),
    });
  await (await post('kv/put', { key: btoa('/k'), value: btoa('v') })).text();
  await member.process.stop();
  await member.process.restart();
  await (await post('lease/grant', { ID: '4660', TTL: 600 })).text();
  await (await post('lease/keepalive', { ID: '4660' })).text();
  const watch = await post('watch', { create_request: { key: btoa('/watched') } });
  await Visitor.visit(t, member, async (v) => {
    await v.open('keys//k');
    await v.sees(/Audit log of/);
    await v.seesNo('Time and author unknown');
    await v.open('leases/0000000000001234');
    await v.sees('Renewed by');
    await v.sees('<img src=x>');
    await v.open('clients');
    await v.sees('/watched');
    await v.isAccessible();
    const address = await v.page
      .locator('tr', { hasText: '/watched' })
      .locator('th code')
      .first()
      .innerText();
    await v.menu(address, 'Close connection');
    await v.confirm('Close connection');
    await assert.rejects(watch.text());
    await v.seesNo('/watched');
  });
});
