import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Admission, Gate, type Visit } from '../../../../../src/features/console/api/gate.ts';
import { load } from '../../../../support/config-sources.ts';

const MTLS = '--cert-file=c --key-file=k --trusted-ca-file=ca';
const clients = (urls: string): string => `--listen-client-urls=${urls}`;
const consoles = (urls: string): string => `--listen-console-urls=${urls}`;

function visit(peer: string, localAddress: string | undefined, isTls = false): Visit {
  const from = { peer, localAddress, isTls, clientCommonName: undefined };
  return { headers: { host: 'localhost:2382' }, httpVersion: '1.1', from };
}

const VISITS = {
  local: visit('127.0.0.1:9', '127.0.0.1'),
  socket: visit('@', undefined),
  remote: visit('10.0.0.9:9', '10.0.0.1'),
  'local certificate': visit('127.0.0.1:9', '127.0.0.1', true),
  'remote certificate': visit('10.0.0.9:9', '::ffff:10.0.0.1', true),
};

const CASES: [flags: string, visitor: keyof typeof VISITS, Admission][] = [
  ['', 'local', 'trusted'],
  ['', 'remote', 'untrusted'],
  [consoles('unix:///run/console'), 'socket', 'untrusted'],
  [clients('http://10.0.0.1:1'), 'local', 'trusted'],
  [clients('unix:///run/etcd/client'), 'local', 'denied'],
  [clients('unix:///run/etcd/client,http://127.0.0.1:1'), 'local', 'trusted'],
  [`${clients('unix:///run/c')} --listen-client-http-urls=http://127.0.0.1:1`, 'local', 'trusted'],
  [
    `${clients('unix:///run/c')} --listen-client-http-urls=http://127.0.0.1:1 --enable-grpc-gateway=false`,
    'local',
    'denied',
  ],
  [`${clients('unix:///run/etcd/c')} ${consoles('unix:///run/etcd/web')}`, 'socket', 'trusted'],
  [`${clients('unix:///run/etcd/c')} ${consoles('unix:///run/web')}`, 'socket', 'denied'],
  [`${clients('unixs:///run/c')} ${MTLS}`, 'local certificate', 'denied'],
  [`${clients('unixs:///run/c')} ${consoles('unix:///run/web')} ${MTLS}`, 'socket', 'denied'],
  [`${clients('https://0.0.0.0:1')} ${MTLS}`, 'local', 'denied'],
  [`${clients('https://0.0.0.0:1')} ${MTLS}`, 'remote certificate', 'trusted'],
  [`${clients('https://0.0.0.0:1')} --auto-tls`, 'local', 'trusted'],
  [`${clients('https://0.0.0.0:1')} --auto-tls`, 'remote certificate', 'untrusted'],
  [`${clients('https://0.0.0.0:1,http://127.0.0.1:2')} ${MTLS}`, 'local', 'untrusted'],
  [`${clients('https://localhost:1')} ${MTLS}`, 'local certificate', 'trusted'],
  [`${clients('https://localhost:1')} ${MTLS}`, 'remote certificate', 'untrusted'],
  [`${clients('https://10.0.0.1:1')} ${MTLS}`, 'remote certificate', 'trusted'],
  [`${clients('https://192.168.0.1:1')} ${MTLS}`, 'remote certificate', 'untrusted'],
  ['--console-access=login', 'local', 'untrusted'],
  [`${clients('unix:///run/c')} --console-access=login`, 'local', 'untrusted'],
  [`${clients('unix:///run/c')} --console-access=full`, 'remote', 'trusted'],
];

describe('CONSOLE-I2: the console admits no one whom the client URLs would reject', () => {
  for (const [flags, visitor, admission] of CASES) {
    it(`${flags || 'defaults'}, ${visitor} -> ${admission}`, async () => {
      const argv = `--console --advertise-client-urls=http://a:1 ${flags}`.trim().split(' ');
      assert.equal(new Gate((await load({ argv })).config).admission(VISITS[visitor]), admission);
    });
  }
});
