import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { servesClientsOnPeerPorts } from '../../../../src/server/net/member-listeners.ts';
import { load } from '../../../support/config-sources.ts';

const CLIENTS = {
  plain: ['http://localhost:1'],
  secure: ['https://localhost:1', '--cert-file=c', '--key-file=k'],
  both: ['http://localhost:1,https://localhost:2', '--cert-file=c', '--key-file=k'],
  mutual: ['https://localhost:1', '--cert-file=c', '--key-file=k', '--client-cert-auth'],
} as const;

const PEERS = {
  plain: ['http://localhost:3'],
  secure: ['https://localhost:3', '--peer-cert-file=c', '--peer-key-file=k'],
  both: ['http://localhost:3,https://localhost:4', '--peer-cert-file=c', '--peer-key-file=k'],
  mutual: [
    'https://localhost:3',
    '--peer-cert-file=c',
    '--peer-key-file=k',
    '--peer-trusted-ca-file=ca',
  ],
} as const;

describe('servesClientsOnPeerPorts: only if that does not bypass client TLS', () => {
  const all = { plain: true, secure: true, both: true, mutual: true };
  const expected: Record<keyof typeof CLIENTS, Record<keyof typeof PEERS, boolean>> = {
    plain: all,
    both: all,
    secure: { plain: false, secure: true, both: false, mutual: true },
    mutual: { plain: false, secure: false, both: false, mutual: true },
  };
  for (const clients of ['plain', 'secure', 'both', 'mutual'] as const) {
    for (const peers of ['plain', 'secure', 'both', 'mutual'] as const) {
      const isServed = expected[clients][peers];
      it(`clients ${clients}, peers ${peers} -> ${isServed}`, async () => {
        const argv = [
          '--advertise-client-urls=http://localhost:1',
          '--listen-client-urls',
          ...CLIENTS[clients],
          '--listen-peer-urls',
          ...PEERS[peers],
        ];
        assert.equal(servesClientsOnPeerPorts((await load({ argv })).config), isServed);
      });
    }
  }

  for (const [clients, isServed] of [
    ['http://127.0.0.1:1', false],
    ['http://[::1]:1,unix://socket:1', false],
    ['http://localhost:1,https://10.0.0.1:2', false],
    ['http://localhost:1,http://0.0.0.0:2', true],
  ] as const) {
    it(`clients ${clients}, plain peers on the network -> ${isServed}`, async () => {
      const argv = [
        '--advertise-client-urls=http://localhost:1',
        `--listen-client-urls=${clients}`,
        '--listen-peer-urls=http://10.0.0.1:3',
        '--cert-file=c',
        '--key-file=k',
      ];
      assert.equal(servesClientsOnPeerPorts((await load({ argv })).config), isServed);
    });
  }

  for (const [peers, isServed] of [
    ['http://localhost:2', false],
    ['unix://peers:2', true],
  ] as const) {
    it(`clients on a unix socket, peers ${peers} -> ${isServed}`, async () => {
      const argv = [
        '--advertise-client-urls=unix://socket:1',
        '--listen-client-urls=unix://socket:1',
        `--listen-peer-urls=${peers}`,
      ];
      assert.equal(servesClientsOnPeerPorts((await load({ argv })).config), isServed);
    });
  }

  for (const [restrictions, isServed] of [
    ['--client-crl-file=crl', false],
    ['--client-crl-file=crl --peer-crl-file=crl', true],
    ['--client-cert-allowed-cn=app', false],
    ['--client-cert-allowed-hostname=app --peer-crl-file=crl', false],
    ['--client-cert-allowed-hostname=app --peer-cert-allowed-cn=member', true],
  ] as const) {
    it(`both ports verify certificates, ${restrictions} -> ${isServed}`, async () => {
      const argv = [
        '--advertise-client-urls=http://localhost:1',
        '--listen-client-urls',
        ...CLIENTS.mutual,
        '--listen-peer-urls',
        ...PEERS.mutual,
        ...restrictions.split(' '),
      ];
      assert.equal(servesClientsOnPeerPorts((await load({ argv })).config), isServed);
    });
  }

  it('--root-password-file -> false, since auth may not be enabled yet', async () => {
    const { config } = await load({ argv: ['--root-password-file=password'] });
    assert.equal(servesClientsOnPeerPorts(config), false);
  });
});
