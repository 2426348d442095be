/** What the console says and does about members other than its own. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { it } from 'node:test';
import { jsonApi } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { freePort, ownCommand, temporaryFolder } from '../support/processes.ts';

async function reclaim(v: Visitor): Promise<void> {
  await v.open('care');
  await v.press('Reclaim space');
  await v.choose('Discard history older than', 'now');
  await v.press('Reclaim space');
}

it('the shown command starts an added learner, whose console offers no password form', async (t) => {
  const member = await ConsoleMember.start(t);
  const [peerPort, consolePort] = [await freePort(), await freePort()];
  const url = `http://127.0.0.1:${consolePort}`;
  await Visitor.visit(t, member, async (v) => {
    await v.open('cluster');
    await v.press('Add learner');
    await v.type('Name', 'fresh');
    await v.type('Peer URL', `http://127.0.0.1:${peerPort}`);
    await v.confirm('Add learner');
    await v.sees('fresh was added');
    const line = await v.page.locator('dialog .command code').innerText();
    await v.confirm('Close');
    await v.menu(/^More actions for [\da-f]+$/, 'Start command');
    await v.type('Name', 'fresh');
    await v.sees(line);
    const command = line.replace('etcd-ts', `exec ${ownCommand('etcd-ts').join(' ')}`);
    const cwd = temporaryFolder();
    const extra = `--listen-console-urls=${url} --console-access=login`;
    const learner = spawn('bash', ['-c', `${command} ${extra}`], { cwd, stdio: 'ignore' });
    t.after(async () => {
      if (learner.kill('SIGKILL')) await once(learner, 'exit');
      rmSync(cwd, { recursive: true });
    });
    await v.confirm('Close');
    await v.role('row', /fresh.*Up.*Learner/).waitFor();
  });
  await member.api('auth/user/add', { name: 'root', password: 'root' });
  await member.api('auth/user/grant', { user: 'root', role: 'root' });
  await member.enableAuth();
  await Visitor.visit(t, { url }, async (v) => {
    await v.open();
    await v.sees('cannot check a password');
    assert.equal(await v.page.getByLabel('Password').count(), 0);
  });
});

it('"Reclaim space" keeps the alarm while another member is full, and outlives a frozen one', async (t) => {
  const [member, second, third] = await ConsoleMember.startThree(t, [], {
    flags: ['--quota-backend-bytes=1000000'],
  });
  const api = jsonApi(`http://${third.endpoint}`);
  await assert.rejects(async () => {
    for (let at = 0; at < 100; at++)
      await api('kv/put', { key: `/fill/${at}`, value: randomBytes(100_000) });
  }, /space exceeded/);
  await Visitor.visit(t, member, async (v) => {
    await reclaim(v);
    await v.sees(/There is still no room for writes: m3 uses/);
    assert.notDeepEqual((await member.call('Members', {})).alarms, []);
    await member.api('kv/deleterange', { key: '/fill/', range_end: '/fill0' });
    const [own] = (await member.call('Members', {})).members.filter(({ name }) => name === 'm1');
    await member.call('MakeLeader', { id: own?.id ?? 0n });
    await v.page.route(/console\/defragmentmember/, async (route) => {
      second.signal('SIGSTOP');
      await route.continue();
    });
    await v.press('Retry');
    await v.confirm('Reclaim space');
    await v.sees('m2 has stopped responding');
    await v.sees('There is no NOSPACE alarm.');
    await v.open('cluster');
    await v.sees('do not respond or run etcd: m2');
    await second.kill();
    await v.press('Add learner');
    await v.type('Name', 'fresh');
    await v.type('Peer URL', `http://127.0.0.1:${await freePort()}`);
    await v.press('Add learner');
    await v.sees('m2 is unreachable. Until that is resolved');
  });
});
