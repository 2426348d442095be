import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { type ClientRequest, request } from 'node:http';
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
    await v.seesRows('.client-table time', /^now$| ago$/);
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

it('among 236 connections, each has one line, stays in place, and can be searched for', async (t) => {
  const member = await ConsoleMember.start(t);
  const watch = async (agent: string, prefix: string): Promise<ClientRequest> => {
    const url = `http://${member.process.endpoint}/v3/watch`;
    const sent = request(url, { method: 'POST', agent: false, headers: { 'user-agent': agent } });
    const range = { key: btoa(`${prefix}/`), range_end: btoa(`${prefix}0`) };
    t.after(() => sent.destroy());
    await once(
      sent.on('error', () => undefined).end(JSON.stringify({ create_request: range })),
      'response',
    );
    return sent;
  };
  const first = await watch('app-100', '/jobs');
  await watch('app-101', `/${'long'.repeat(25)}`);
  await Promise.all(Array.from({ length: 234 }, (_, at) => watch(`app-${102 + at}`, `/app/${at}`)));
  await Visitor.visit(t, member, async (v) => {
    const rows = v.page.locator('tbody tr');
    await v.open('clients');
    await v.sees('At least 200 rows');
    await v.type('Search', 'APP-335');
    await v.seesRows('tbody tr', /app-335.*Prefix \/app\/233\/$/);
    await v.type('Search', 'app-');
    await v.choose('Sort by', 'User agent');
    await v.press('Show more than 200');
    await rows.nth(235).waitFor();
    const heights = await rows.evaluateAll((all) => all.map((row) => row.offsetHeight));
    assert.ok(Math.max(...heights) <= 30, `rows of up to ${Math.max(...heights)} px`);

    const top = 'tbody tr:nth-child(-n+2)';
    await v.type('Search', '');
    await v.seesRows(top, /app-100.*Prefix \/jobs\/$/, /app-101/);
    await rows.nth(1).hover();
    first.destroy();
    await watch('app-0', '/new');
    await v.sees('Prefix /new/');
    await v.seesRows(top, /app-100.*No longer listed/, /app-101/);
    await v.press('Sort again');
    await v.seesRows('tbody tr:first-child', /app-0 /);
    await v.press(rows.filter({ hasText: 'app-101' }).getByRole('link'));
    await v.seesRows('dd div', `Prefix /${'long'.repeat(25)}/`);
    await v.isAccessible();
  });
});

it('a search finds any watcher and lease of a client, also in a group', async (t) => {
  const member = await ConsoleMember.start(t);
  const stream = async (path: string, messages: readonly object[]): Promise<void> => {
    const url = `http://${member.process.endpoint}/v3/${path}`;
    const sent = request(url, { method: 'POST', agent: false }).on('error', () => undefined);
    t.after(() => sent.destroy());
    sent.write(messages.map((message) => `${JSON.stringify(message)}\n`).join(''));
    await once(sent, 'response');
  };
  const numbers = [1, 2, 3, 4, 5];
  for (const name of ['a', 'b', 'c'])
    await stream(
      'watch',
      numbers.map((n) => ({ create_request: { key: btoa(`/${name}/Key${n}`) } })),
    );
  const leases = numbers.map((n) => ({ ID: String(0xabcdef0 + n) }));
  for (const { ID } of leases) await member.call('LeaseGrant', { ID: BigInt(ID), TTL: 600 });
  await stream('lease/keepalive', leases);
  await Visitor.visit(t, member, async (v) => {
    await v.open('clients');
    await v.type('Search', '/a/key1');
    await v.seesRows('.holding', /\/a\/Key1 \+4$/);
    await v.type('Search', '/b/key5');
    await v.seesRows('.holding', /\/b\/Key5 \+4$/);
    await v.choose('Group by', 'Host');
    await v.seesRows('.holding', /\/b\/Key5 \+19$/);
    await v.choose('Group by', 'Connection');
    await v.type('Search', '0abcdef5');
    await v.seesRows('.holding', /0abcdef5 \+4$/);
  });
});
