import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { createServer } from 'node:tls';
import { readAuthorities } from '../../../../../src/server/net/tls/credentials.ts';
import { dialTls } from '../../../../../src/server/net/tls/dialled-tls.ts';
import { SIGNATURE_CHECKS_MAX } from '../../../../../src/server/net/tls/trusted-chain.ts';
import {
  EC,
  ED25519,
  keyOf,
  type Made,
  PSS,
  pemOf,
  RSA,
} from '../../../../support/tls/chain-maker.ts';
import { goVerdicts } from '../../../../support/tls/go-verdicts.ts';
import { type JudgedChain, judgedChains } from '../../../../support/tls/judged-chains.ts';
import { recordByRecord } from '../../../../support/tls/record-by-record.ts';
import { H2, speak, withTls } from '../../../../support/tls/secured-listener.ts';

/** Strips the prefix and timestamps from a verification error. Undefined means trusted. */
function normalizeError(message: string | undefined): string | undefined {
  const times = /current time \S+ is (before|after) [^ "\\]+/g;
  return message
    ?.replace('tls: failed to verify certificate: ', '')
    .replace(times, 'current time NOW is $1 LIMIT');
}

/** Lets OpenSSL present certificates that it considers too weak. */
const LENIENT = { ciphers: 'DEFAULT@SECLEVEL=0' };

const leafKey = ([first]: readonly Made[]): string => (first === undefined ? '' : keyOf(first));

/** Dials a server that presents the chain. Resolves with the verification error, if any. */
async function dialServer({ shown, trusted, host }: JudgedChain): Promise<string | undefined> {
  const server = createServer({ ...LENIENT, cert: pemOf(...shown), key: leafKey(shown) });
  const alerts: string[] = [];
  server.on('tlsClientError', ({ message }) => alerts.push(message));
  server.on('secureConnection', (socket) => socket.on('error', () => undefined).end('seen'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const socket = dialTls(
    { host: '127.0.0.1', port },
    {
      context: LENIENT,
      trusted: readAuthorities(Buffer.from(pemOf(...trusted))).trusted,
      serverName: host ?? '',
      allowed: { allowedCommonNames: [], allowedHostnames: [] },
    },
  );
  const problem = await new Promise<string | undefined>((resolve) => {
    socket.once('data', () => resolve(undefined));
    socket.once('error', ({ message }) => resolve(message));
  });
  socket.destroy();
  server.close();
  await once(server, 'close');
  if (problem === undefined) assert.deepEqual(alerts, []);
  else assert.match(String(alerts), /alert bad certificate/, 'the server gets an alert');
  return problem;
}

const KEY_TYPES = [
  ['ECDSA', EC, 'x509: ECDSA verification failure'],
  ['RSA', RSA, 'crypto/rsa: verification error'],
  ['RSA-PSS', PSS, 'crypto/rsa: verification error'],
  ['Ed25519', ED25519, 'x509: Ed25519 verification failure'],
] as const;

// Before any test starts: generating keys fills the thread pool, in which the CA file is reloaded.
const cases = [];
for (const [type, algorithm, signatureError] of KEY_TYPES)
  cases.push({ type, signatureError, chains: await judgedChains(algorithm) });

for (const { type, signatureError, chains } of cases) {
  const goResult = (name: string) => goVerdicts[name]?.replace(KEY_TYPES[0][2], signatureError);

  describe(`chain verification with ${type} keys matches Go`, () => {
    it('every chain has a recorded result from Go', () => {
      assert.deepEqual(Object.keys(chains), Object.keys(goVerdicts));
      const { trusted = [] } = chains['too many authorities of one name'] ?? {};
      assert.ok(trusted.length > SIGNATURE_CHECKS_MAX);
    });

    const versions = type === 'RSA' ? (['TLSv1.2', 'TLSv1.3'] as const) : (['TLSv1.3'] as const);
    for (const maxVersion of versions) {
      it(`TLS-I3: accepts and rejects the same client chains as Go over ${maxVersion}, sent one TLS record at a time`, async () => {
        const found: Record<string, string | undefined> = {};
        const expected: Record<string, string | undefined> = {};
        let seconds = 0;
        const clock = { monotonicMs: () => 1000 * seconds++ };
        await withTls(
          { clock, tls: (files) => files.mutual() },
          async ({ dial, files, log, port }) => {
            for (const [name, { shown, trusted, host }] of Object.entries(chains)) {
              if (host !== undefined) continue;
              expected[name] = goResult(name);
              files.write(files.caFile, pemOf(...trusted));
              const identity = { cert: pemOf(...shown), key: leafKey(shown) };
              const socket = recordByRecord(port);
              const response = await speak(
                dial({ ...H2, ...LENIENT, ...identity, maxVersion, socket }),
                'x',
              );
              found[name] =
                response === 'h2 x' ? undefined : normalizeError(log.warnings.at(-1) ?? 'silence');
            }
          },
        );
        assert.deepEqual(found, expected);
      });
    }

    it('TLS-I5: accepts and rejects the same server chains as Go when dialling a peer', async () => {
      const found: Record<string, string | undefined> = {};
      const expected: Record<string, string | undefined> = {};
      for (const [name, chain] of Object.entries(chains)) {
        if (chain.host === undefined) continue;
        expected[name] = goResult(name);
        found[name] = normalizeError(await dialServer(chain));
      }
      assert.deepEqual(found, expected);
    });
  });
}
