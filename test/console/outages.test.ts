/** The console during outages: it reports what it knows, and marks what it does not. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fill } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { freePort, temporaryFolder } from '../support/processes.ts';

describe('the console during outages', () => {
  it('its member freezes -> every page is stale, and the watch resumes without loss', async (t) => {
    const folder = temporaryFolder();
    const member = await ConsoleMember.start(t, [`--backup-url=${join(folder, 'backups')}`], {
      folder,
    });
    await Visitor.visit(t, member, async (v) => {
      await v.page.clock.install();
      await v.open('cluster');
      await v.sees(/is healthy|Slow disk/);
      await v.sees(/^Updated /);
      member.process.signal('SIGSTOP');
      await v.page.clock.runFor(7000);
      await v.sees('m1 is not responding');
      await v.sees('Cluster status unknown');
      await v.seesNo('is healthy');
      await v.seesNo('Checked now');
      await v.isAccessible();
      for (const page of ['keys', 'leases', 'access', 'usage', 'care', 'charts', 'live']) {
        await v.open(page);
        await v.page.locator(`main.${page} > .stale`).waitFor();
        await v.sees(/This page shows data from \d\d:/);
      }
      await v.sees('Reconnecting…');
      member.process.signal('SIGCONT');
      await v.sees('Watching.');
      await member.process.kill();
      await v.sees('Reconnecting…');
      await member.process.restart();
      await member.api('kv/put', { key: 'after-restart', value: 'x' });
      await v.sees('after-restart');
      await v.seesNo('is not responding');
      await v.open('cluster');
      await v.sees('Restorable from');
    });
  });

  it('its member returns with an older revision -> the watch says so, and shows the next write', async (t) => {
    const member = await ConsoleMember.start(t);
    await Visitor.visit(t, member, async (v) => {
      await v.open('live');
      await v.sees('Watching.');
      for (const key of ['one', 'two', 'lost-write'])
        await member.api('kv/put', { key, value: 'x' });
      await v.sees('lost-write');
      await member.process.kill();
      rmSync(member.process.dataDir, { recursive: true });
      await member.process.restart();
      await v.sees('seems to have been restored');
      await member.api('kv/put', { key: 'after-restore', value: 'x' });
      await v.sees('after-restore');
    });
  });

  it('a write gets no response -> it times out, and its outcome is called unknown', async (t) => {
    const member = await ConsoleMember.start(t);
    await Visitor.visit(t, member, async (v) => {
      await v.page.clock.install();
      await v.open('leases');
      await v.page.route(/lease\/grant/, () => undefined);
      await v.press('New lease');
      await Promise.all([v.page.waitForRequest(/lease\/grant/), v.press('Grant')]);
      await v.page.clock.fastForward(16_000);
      await v.sees('may or may not have been applied');
    });
  });

  it('its member is a learner -> the pages that a learner cannot serve say so, and it notices a lost quorum', async (t) => {
    const [voterPort, peerPort] = [await freePort(), await freePort()];
    const voter = await ConsoleMember.start(t, [], { peerPort: voterPort });
    const peerUrl = `http://127.0.0.1:${peerPort}`;
    await voter.api('cluster/member/add', { peerURLs: [peerUrl], isLearner: true });
    const learner = await ConsoleMember.start(t, ['--initial-cluster-state=existing'], {
      name: 'm2',
      peerPort,
      initialCluster: `m1=http://127.0.0.1:${voterPort},m2=${peerUrl}`,
    });
    await Visitor.visit(t, learner, async (v) => {
      for (const page of ['live', 'leases', 'access']) {
        await v.open(page);
        await v.page
          .locator(`main.${page}`)
          .getByText('A learner cannot serve this page')
          .waitFor();
      }
      await v.open('cluster');
      await v.role('row', /^m1 Up Leader/).waitFor();
      await voter.process.kill();
      await v.sees('No leader: quorum is lost');
      await v.role('row', /^m1 Unreachable.*Voter/).waitFor();
      await voter.process.restart();
      await v.role('row', /^m1 Up Leader/).waitFor();
    });
  });

  it('shows the cluster health with a learner down, a voter down and no quorum, the last also before login', async (t) => {
    const [member, second, third] = await ConsoleMember.startThree(t, [
      '--strict-reconfig-check=false',
    ]);
    await fill(member.api);
    const peerURLs = [`http://127.0.0.1:${await freePort()}`];
    await member.api('cluster/member/add', { peerURLs, isLearner: true });
    await member.enableAuth();
    await Visitor.visit(t, member, async (v) => {
      await v.open('cluster');
      await v.logIn('root');
      await v.sees('A learner does not vote');
      await v.seesNo(/One more failure|Fault tolerance is reduced/);
      // A frozen process keeps its connections open.
      third.signal('SIGSTOP');
      await v.sees('One more failure stops all writes');
      await v.role('row', /^m3 Unreachable since \d\d:/).waitFor();
      await third.kill();
      await v.menu('m3', 'Replace…');
      await v.sees(/etcdutl-ts member replace --endpoints=http/);
      await v.confirm('Close');
      await second.kill();
      await v.sees('quorum is lost');
      await v.sees('docs/guide/lost-quorum.md');
      await v.seesNo('One more failure');
      await v.isAccessible();
    });
    await Visitor.visit(t, member, async (v) => {
      await v.open();
      await v.sees('No leader: logins and writes are unavailable');
      await v.sees('reaches 1 of 3 voting members');
      assert.doesNotMatch(await v.page.content(), /\bm[123]\b/);
      await v.type('User', 'root');
      await v.press('Log in');
      await v.sees('Your password was not sent');
    });
  });
});
