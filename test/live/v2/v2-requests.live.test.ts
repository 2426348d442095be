// run: with and without threads

/** Responses from `/v2/` equal those recorded from etcd, byte for byte. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LiveCluster } from '../../support/live-cluster.ts';
import { MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';
import { type CorpusCase, corpus, Placeholders } from '../../support/v2/corpus.ts';
import { replay } from '../../support/v2/replay.ts';

const FLAGS = ['--enable-v2'];
/** Clusters that are younger refuse changes of their members. */
const SETTLING_MS = 6000;

/** Where the answers of 3.7, which we build, are not those of 3.5. */
const KNOWN_DIFFERENCES: readonly (Pick<CorpusCase, 'name' | 'response_body'> & {
  readonly why: string;
})[] = [
  {
    name: 'version',
    why: '3.6 says which version its files have',
    response_body: '{"etcdserver":"{VERSION}","etcdcluster":"{VERSION}","storage":"{VERSION}"}',
  },
];

const CASES = corpus().map((each) => {
  const known = KNOWN_DIFFERENCES.find(({ name }) => name === each.name);
  return known === undefined ? each : { ...each, response_body: known.response_body };
});
const isForThree = ({ name }: CorpusCase): boolean => name.startsWith('three: ');

interface Asked {
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly [string];
  readonly clientURLs: readonly [string];
}

async function membersOf({ endpoint }: MemberProcess): Promise<{
  readonly cluster: string;
  readonly members: readonly Asked[];
  readonly leader: Asked;
}> {
  const url = `http://${endpoint}/v2/members`;
  const answer = await fetch(url);
  const { members } = (await answer.json()) as { members: Asked[] };
  const leader = (await (await fetch(`${url}/leader`)).json()) as Asked;
  return { cluster: answer.headers.get('x-etcd-cluster-id') ?? '', members, leader };
}

/**
 * A `sleep` for the cases of one member, each of whose pauses is for one node to expire. A stalled
 * member would otherwise serve the next request before it has removed the node.
 */
function sleepThroughExpiry({ endpoint }: MemberProcess): (ms: number) => Promise<void> {
  let pauses = 0;
  return async (ms) => {
    pauses++;
    await sleep(ms);
    await until(`${pauses} nodes have expired`, async () => {
      const response = await fetch(`http://${endpoint}/v2/stats/store`);
      return ((await response.json()) as { expireCount: number }).expireCount >= pauses;
    });
  };
}

describe("the v2 API, compared with etcd's recorded responses", () => {
  it('282 requests to one member', { timeout: 240_000 }, async () => {
    const member = await MemberProcess.start({ kind: 'etcd-ts', flags: FLAGS });
    try {
      const { cluster, leader } = await membersOf(member);
      const placeholders = new Placeholders({
        CLUSTER: cluster,
        MEMBER: leader.id,
        NAME: leader.name,
        CLIENT_URL: leader.clientURLs[0],
        PEER_URL: leader.peerURLs[0],
      });
      const cases = CASES.filter((each) => !isForThree(each));
      assert.equal(cases.length, 282);
      const options = {
        endpoint: member.endpoint,
        placeholders,
        sleep: sleepThroughExpiry(member),
      };
      assert.deepEqual(await replay(cases, options), []);
    } finally {
      await member.dispose();
    }
  });

  it('16 requests to a follower in a three-member cluster', { timeout: 240_000 }, async () => {
    const cluster = await LiveCluster.start(3, { flags: [...FLAGS, STABLE_LEADER] });
    try {
      const leading = await cluster.leader();
      const followers = cluster.members.filter((member) => member !== leading);
      const [asked] = followers;
      assert.ok(asked !== undefined);
      // A follower can serve before it is connected to the other follower.
      await until('both peers are connected', async () => {
        const page = await (await fetch(`http://${asked.endpoint}/metrics`)).text();
        return page.match(/^etcd_network_active_peers\{.*\} 1$/gm)?.length === 2;
      });
      await sleep(SETTLING_MS);
      const { cluster: id, members } = await membersOf(asked);
      const values: Record<string, string> = { CLUSTER: id };
      for (const [at, member] of [leading, ...followers].entries()) {
        const label = ['L', 'F1', 'F2'][at] ?? '';
        const about = members.find(({ peerURLs }) => peerURLs[0] === member.peerUrl);
        assert.ok(about !== undefined);
        values[label] = about.id;
        values[`${label}_NAME`] = about.name;
        values[`${label}_PEER`] = about.peerURLs[0];
        values[`${label}_CLIENT`] = about.clientURLs[0];
      }
      const cases = CASES.filter(isForThree);
      assert.equal(cases.length, 16);
      const placeholders = new Placeholders(values);
      const options = { endpoint: asked.endpoint, placeholders, sleep };
      assert.deepEqual(await replay(cases, options), []);
    } finally {
      await cluster.dispose();
    }
  });
});
