/** Compares `--log-outputs=systemd/journal` of etcd-ts and etcd, with a real journald. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { freePort, liveSkipReason, realTool } from '../../support/processes.ts';
import { SystemdMachine, systemdSkipReason } from '../../support/systemd/systemd-machine.ts';

const JOURNAL_SOCKET = `
[Unit]
DefaultDependencies=no
[Socket]
ListenDatagram=/run/systemd/journal/socket
ListenStream=/run/systemd/journal/stdout
PassCredentials=yes
SocketMode=0666
Service=journal.service
`;
const JOURNAL_SERVICE = `
[Unit]
DefaultDependencies=no
[Service]
Type=notify
ExecStart=/lib/systemd/systemd-journald
FileDescriptorStoreMax=4224
RuntimeDirectory=systemd/journal
RuntimeDirectoryPreserve=yes
Sockets=journal.socket
StandardOutput=null
`;

const unitOf = (command: string, ports: readonly [number, number], folder: string): string => {
  const [client, peer] = ports.map((port) => `http://127.0.0.1:${port}`);
  return `
[Service]
Type=notify
Environment=ETCD_LOG_OUTPUTS=systemd/journal ETCD_DATA_DIR=/var/lib/${folder}
Environment=ETCD_LISTEN_CLIENT_URLS=${client} ETCD_ADVERTISE_CLIENT_URLS=${client}
Environment=ETCD_LISTEN_PEER_URLS=${peer} ETCD_INITIAL_ADVERTISE_PEER_URLS=${peer}
Environment=ETCD_INITIAL_CLUSTER=default=${peer}
ExecStart=${command}
StandardError=append:/run/${folder}.log
`;
};

interface Entry {
  readonly MESSAGE: string;
  readonly PRIORITY: string;
  readonly SYSLOG_IDENTIFIER: string;
  readonly _SYSTEMD_UNIT: string;
  readonly _PID: string;
}

describe('the journal', {
  skip: [liveSkipReason('etcd'), systemdSkipReason()].find(Boolean) ?? false,
}, () => {
  let machine: SystemdMachine;

  before(async () => {
    const ports = await Promise.all([freePort(), freePort(), freePort(), freePort()]);
    machine = await SystemdMachine.boot({
      'etc/systemd/system/journal.socket': JOURNAL_SOCKET,
      'etc/systemd/system/journal.service': JOURNAL_SERVICE,
      'etc/systemd/system/ours.service': unitOf(
        '/usr/local/bin/etcd-ts',
        [ports[0], ports[1]],
        'ours',
      ),
      'etc/systemd/system/real.service': unitOf(
        realTool('etcd') ?? '',
        [ports[2], ports[3]],
        'real',
      ),
    });
    const started = await machine.run('systemctl', 'start', 'journal.socket', 'journal.service');
    assert.deepEqual([started.code, started.stderr], [0, '']);
  });

  after(() => machine.dispose());

  async function entriesOf(unit: string): Promise<Entry[]> {
    const started = await machine.run('systemctl', 'start', unit);
    assert.deepEqual([started.code, started.stderr], [0, '']);
    // journald finds the unit of an entry in /proc, so it must read some before the process exits.
    await machine.run('journalctl', '--sync');
    await machine.run('systemctl', 'stop', unit);
    await machine.run('journalctl', '--sync');
    const { stdout } = await machine.run(
      'journalctl',
      '-o',
      'json',
      '--all',
      `_SYSTEMD_UNIT=${unit}.service`,
    );
    const lines = stdout
      .trim()
      .split('\n')
      .filter((line) => line !== '');
    return lines.map((line) => JSON.parse(line) as Entry);
  }

  for (const [unit, name] of [
    ['ours', 'etcd-ts'],
    ['real', 'etcd'],
  ] as const) {
    it(`${unit}: each log line is a journal entry with identifier, priority, PID`, async () => {
      const entries = await entriesOf(unit);
      assert.ok(entries.length > 10);
      const pids = new Set(entries.map(({ _PID }) => _PID));
      assert.equal(pids.size, 1);
      for (const { MESSAGE, PRIORITY, SYSLOG_IDENTIFIER } of entries) {
        const { level } = JSON.parse(MESSAGE) as { level: 'info' | 'warn' | 'error' };
        assert.equal(PRIORITY, { info: '6', warn: '4', error: '3' }[level]);
        assert.equal(SYSLOG_IDENTIFIER, name);
      }
    });
  }
});
