// run: with and without threads

/** The JSON gateways of etcd-ts and etcd return the same HTTP status and JSON. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { untilVersionIsSet } from '../../support/cluster-version.ts';
import { freePort, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { GATEWAY_SCRIPT } from './gateway-script.ts';
import { oracleLine } from './grpc-differences.ts';
import { b64, type HttpAnswer, type HttpStep, httpCall } from './http-script.ts';
import { KNOWN_HTTP, type KnownHttpDifference } from './known-differences.ts';

const STEPS = Object.values(GATEWAY_SCRIPT).flat();
const READ: HttpStep = { path: '/v3/kv/range', body: { key: b64('a') } };

async function answersOf(
  kind: 'etcd' | 'etcd-ts',
  ports: { clientPort: number; peerPort: number },
): Promise<HttpAnswer[]> {
  const member = await MemberProcess.start({ kind, ...ports });
  const answers: HttpAnswer[] = [];
  try {
    await untilVersionIsSet(member);
    for (const step of STEPS) {
      const patienceMs = kind === 'etcd' ? step.etcdPatienceMs : undefined;
      answers.push(
        await httpCall(member.endpoint, patienceMs === undefined ? step : { ...step, patienceMs }),
      );
      // etcd 3.5 responds to a membership change before raft knows that it is applied, and until
      // then drops the next one. A linearizable read waits for that.
      if (step.path.startsWith('/v3/cluster/member/')) await httpCall(member.endpoint, READ);
    }
  } finally {
    await member.dispose();
  }
  return answers;
}

function knownOf(etcd: HttpAnswer, ours: HttpAnswer): KnownHttpDifference | undefined {
  const textOf = ({ status, body }: HttpAnswer): string => `${status} ${JSON.stringify(body)}`;
  return KNOWN_HTTP.find(
    (known) =>
      known.step.test(ours.step) && known.etcd.test(textOf(etcd)) && known.ours.test(textOf(ours)),
  );
}

describe('HTTP calls to the gateways of etcd and etcd-ts', { skip: liveSkipReason('etcd') }, () => {
  it('valid and invalid requests to every route: same status and JSON', async (t) => {
    const line = await oracleLine();
    // The same ports for both, so that member and cluster ids are the same.
    const ports = { clientPort: await freePort(), peerPort: await freePort() };
    const etcd = await answersOf('etcd', ports);
    const ours = await answersOf('etcd-ts', ports);
    const seen = new Set<KnownHttpDifference>();
    const unknown = ours.flatMap((mine, at) => {
      const theirs = etcd[at] as HttpAnswer;
      if (isDeepStrictEqual(theirs, mine)) return [];
      const known = knownOf(theirs, mine);
      if (known === undefined) return [{ etcd: theirs, ours: mine }];
      seen.add(known);
      return [];
    });
    assert.deepEqual(unknown, []);
    const unseen = KNOWN_HTTP.filter((known) => known.lines.includes(line) && !seen.has(known));
    assert.deepEqual(unseen, [], 'every known difference was seen');
    t.diagnostic(`${STEPS.length} calls against etcd ${line}`);
  });
});
