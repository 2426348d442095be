/**
 * A member's life under systemd, by the commands of `contrib/systemd/README.md`. It replaces one of
 * three etcd members. Needs Docker, etcd and `SYSTEMD_IMAGE`; each test continues from the last.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdLine } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { SystemdContainer } from '../../support/systemd/systemd-container.ts';
import { until } from '../../support/until.ts';

/** With the page's addresses moved to the loopback interface. */
const PAGE = readFileSync(join(ROOT, 'contrib/systemd/README.md'), 'utf8').replaceAll(
  '10.0.0.',
  '127.0.1.',
);
const BLOCKS = PAGE.split(/^```.*\n/m).filter((_, index) => index % 2 === 1);
const block = (text: string): string =>
  BLOCKS.find((each) => each.includes(text)) ?? assert.fail(`the page has no ${text}`);

const WATCHDOG_S = 4;
const CLUSTER = /ETCD_INITIAL_CLUSTER=(.*)/.exec(PAGE)?.[1];
const VIA_B = 'etcdctl --endpoints=127.0.1.2:2379';

function flags(name: 'a' | 'b' | 'c', dataDir = `/var/lib/etcd/${name}`): string {
  const host = `http://127.0.1.${'abc'.indexOf(name) + 1}`;
  return `--name ${name} --data-dir ${dataDir} --initial-cluster ${CLUSTER} \
--listen-peer-urls ${host}:2380 --initial-advertise-peer-urls ${host}:2380 \
--listen-client-urls ${host}:2379 --advertise-client-urls ${host}:2379`;
}

describe('a member under systemd', () => {
  let box: SystemdContainer;
  const show = (property: string, unit = 'etcd-ts'): Promise<string> =>
    box.sh(`systemctl show --value -p ${property} ${unit}`);
  const write = (path: string, text: string): Promise<string> =>
    box.sh(`install -D -m 644 /dev/stdin ${path} <<'END'\n${text}\nEND\nsystemctl daemon-reload`);
  const dropIn = (name: string, ...lines: string[]): Promise<string> =>
    write(`/etc/systemd/system/etcd-ts.service.d/${name}.conf`, ['[Service]', ...lines].join('\n'));
  const useFlags = (text: string): Promise<string> =>
    dropIn('flags', 'ExecStart=', `ExecStart=etcd-ts ${text}`);
  const count = async (text: string): Promise<number> =>
    (await box.sh('journalctl -u etcd-ts -o cat')).split(text).length - 1;
  const healthy = (): Promise<unknown> =>
    until('three healthy members', async () => {
      const { code, stdout, stderr } = await box.attempt(`${VIA_B} endpoint health --cluster`);
      return code === 0 && (stdout + stderr).match(/is healthy/g)?.length === 3;
    });

  async function assertRestartsAfter(command: string): Promise<void> {
    const pid = await show('MainPID');
    await box.sh(command);
    await until(
      'a restart',
      async () => (await show('MainPID')) !== pid && (await show('SubState')) === 'running',
    );
    await healthy();
  }

  /** The restart delay is 100 ms, so a unit that systemd will restart is never in these states. */
  async function assertStaysDown(): Promise<void> {
    await until('the end', async () => /^(dead|failed)$/.test(await show('SubState')), 20_000);
    assert.equal(await show('NRestarts'), '0');
    assert.equal(await show('ExecMainStatus'), '0');
  }

  before(async () => {
    box = await SystemdContainer.boot(
      process.env['SYSTEMD_IMAGE'] ?? assert.fail('set SYSTEMD_IMAGE'),
    );
    await box.untilBooted();
  });
  after(() => box.dispose());

  it('is installed, serves, and stops cleanly', async () => {
    await box.sh(`cd contrib/systemd\n${block('useradd')}${block('enable --now')}`);
    assert.equal(await box.sh('etcdctl put greeting hello'), 'OK');
    await box.sh('systemctl disable --now etcd-ts; test -e /var/lib/etcd/member/snap/db');
    assert.equal(await show('Result'), 'success');
    await box.sh('rm -r /var/lib/etcd/member');
    await dropIn('quick', `WatchdogSec=${WATCHDOG_S}s`, 'RestartSec=100ms');
  });

  it("replaces etcd under etcd's own unit, and gives the data back", async () => {
    const start = `ExecStart=/usr/local/bin/etcd ${flags('a', '/var/lib/etcd')}`;
    const unit = ['[Service]', 'Type=notify', 'User=etcd', start];
    await write('/etc/systemd/system/etcd.service', unit.join('\n'));
    await box.sh(`ln -s /opt/etcd/etcd /usr/local/bin/etcd
      systemd-run --unit b /opt/etcd/etcd ${flags('b', '/var/lib/b')}
      systemd-run --unit c /opt/etcd/etcd ${flags('c', '/var/lib/c')}
      systemctl start etcd`);
    await healthy();
    const old = `old=${etcdLine()}`;
    await box.sh(block('mv -n').replace('old=3.5', old));
    await healthy();
    // The image need not have sudo.
    const back = block('etcdutl-ts migrate').replace('sudo -u etcd', 'runuser -u etcd --');
    await box.sh(`${old} program=/usr/local/bin/etcd data=/var/lib/etcd\n${back}`);
    await healthy();
  });

  it('a dry run has the settings and the sandbox of the unit, while etcd runs', async () => {
    const pid = await show('MainPID', 'etcd');
    const dryRun = async (): Promise<string> => {
      const report = await box.sh(`set +e\n${block('dry-run')}`);
      return `${await show('Result', 'etcd-ts-dry-run')}\n${report}`;
    };
    await write('/etc/default/etcd-ts', block('ETCD_NAME='));
    assert.match(await dryRun(), /^success\n.*\/var\/lib\/etcd/s);

    await box.sh('cp -a /var/lib/etcd /srv/etcd');
    await useFlags('--data-dir /srv/etcd');
    assert.match(await dryRun(), /^exit-code\n.*\/srv\/etcd/s);
    await dropIn('paths', 'ReadWritePaths=/srv/etcd');
    assert.match(await dryRun(), /^success\n.*\/srv\/etcd/s);
    assert.equal(await show('MainPID', 'etcd'), pid);
  });

  it('takes over from etcd with the variables of the page', async () => {
    await write('/etc/default/etcd-ts', block('ETCD_NAME='));
    await useFlags('');
    await box.sh('systemctl stop etcd; systemctl enable --now --no-block etcd-ts');
    await healthy();
  });

  it("starts with etcd's usual flags in ExecStart=", async () => {
    await write('/etc/default/etcd-ts', 'ETCD_LOG_OUTPUTS=systemd/journal');
    await useFlags(flags('a'));
    await box.sh(`systemctl stop etcd-ts; cd /var/lib/etcd
      install -d -o etcd -m 700 a; mv member a; timeout 30 systemctl start etcd-ts`);
    await healthy();
    assert.doesNotMatch(await box.sh('journalctl -u etcd-ts -p warning'), /"level":"info"/);
  });

  it('without --auto-reload, a reload fails harmlessly, and SIGHUP causes a restart', async () => {
    const pid = await show('MainPID');
    assert.equal((await box.attempt('systemctl reload etcd-ts')).code, 1);
    await until('the reason', async () => (await count('runs without --auto-reload')) > 0);
    assert.deepEqual([await show('MainPID'), await show('SubState')], [pid, 'running']);
    await assertRestartsAfter('systemctl kill -s HUP etcd-ts');
  });

  it('with --auto-reload, both reload, and the watchdog stays content', async () => {
    await useFlags(`${flags('a')} --auto-reload`);
    await box.sh('systemctl restart etcd-ts');
    const pid = await show('MainPID');
    for (const [index, verb] of ['reload', 'kill -s HUP'].entries()) {
      await box.sh(`systemctl ${verb} etcd-ts`);
      await until(verb, async () => (await count('reloaded the settings')) === index + 1);
    }
    await box.sh('systemctl kill -s USR1 etcd-ts');
    await sleep(1500 * WATCHDOG_S);
    assert.deepEqual([await show('MainPID'), await show('SubState')], [pid, 'running']);
  });

  it('is restarted after a crash, and after it has hung', async () => {
    await assertRestartsAfter('systemctl kill -s KILL etcd-ts');
    await assertRestartsAfter('systemctl kill --kill-whom=main -s STOP etcd-ts');
  });

  it('stays down when it is removed while it runs', async () => {
    await box.sh('systemctl stop etcd-ts; cp -a /var/lib/etcd/a /srv/a; systemctl start etcd-ts');
    const id = /^(\w+), started, a,/m.exec(await box.sh(`${VIA_B} member list`))?.[1];
    // etcd refuses until its peers have been connected for five seconds.
    await until(
      'removal',
      async () => (await box.attempt(`${VIA_B} member remove ${id}`)).code === 0,
    );
    await assertStaysDown();
  });

  for (const [when, preparation] of [
    ['it is started after its removal', 'true'],
    ['it was removed while it was down', 'rm -r /var/lib/etcd/a; mv /srv/a /var/lib/etcd'],
  ]) {
    it(`stays down when ${when}`, async () => {
      const reports = (): Promise<number> => count('data-dir used by this member must be removed');
      const earlier = await reports();
      await box.sh(`${preparation}; systemctl reset-failed; systemctl start --no-block etcd-ts`);
      await until('the report of the removal', async () => (await reports()) > earlier, 20_000);
      await assertStaysDown();
    });
  }
});
