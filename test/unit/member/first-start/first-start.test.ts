/** Starts without data and without auto-rejoin, beyond the table of `outcomes.test.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hexId } from '../../../../src/member/cluster/member.ts';
import { PeerReplayingError } from '../../../../src/member/data-dir/remote-cluster.ts';
import { NETWORK_LISTEN_MS, RaftSenders } from '../../../../src/member/first-start/raft-senders.ts';
import { DIAL_BACKOFF_MS } from '../../../../src/server/peer/dial/stream-reader.ts';
import type { SimScheduler } from '../../../sim/sim-scheduler.ts';
import { load } from '../../../support/config-sources.ts';
import {
  ADDED_ID,
  DERIVED,
  idOf,
  play,
  type Scene,
  urlOf,
} from '../../../support/server/first-start-scene.ts';

const EXISTING = '--initial-cluster-state=existing';
const FIVE = `--initial-cluster=${['a', 'b', 'c', 'd', 'e'].map((name) => `${name}=${urlOf(name)}`).join()}`;

describe('FIRST-I1: a member without data', () => {
  for (const [peers, outcome] of [
    [[], 'creates'],
    [['down'], 'waits'],
    [['empty'], 'creates'],
    [['unseen'], 'joins'],
    // Two of five may both have lost their disks.
    [['empty', 'down', 'down', 'down'], 'waits'],
    [['empty', 'empty', 'down', 'down'], 'creates'],
    [['unseen', 'unseen', 'down', 'down'], 'waits'],
    [['unseen', 'unseen', 'unseen', 'down'], 'joins'],
  ] as const) {
    it(`its peers are [${peers.join(', ')}] -> it ${outcome}`, async () => {
      const flags = [
        ...(peers.length > 2 ? [FIVE] : []),
        ...(peers[0] === 'unseen' ? [EXISTING] : []),
      ];
      assert.equal((await play({ peers, flags })).outcome, outcome);
    });
  }

  it('voters that --initial-cluster lacks are asked too', async () => {
    assert.equal((await play({ peers: ['unseen', 'unseen', 'seen', 'down'] })).outcome, 'refuses');
    assert.equal((await play({ peers: ['unseen', 'unseen', 'down', 'down'] })).outcome, 'waits');
    assert.equal(
      (await play({ peers: ['unseen', 'down', 'unseen', 'unseen'] })).outcome,
      'creates',
    );
  });

  it('no peer responds at first -> it logs why, and decides as soon as they do', async () => {
    const lost = await play({ peers: ['down', 'down'], later: ['down', 'seen'] });
    assert.match(lost.error?.hint ?? '', /member replace.*--auto-rejoin/);
    assert.match(lost.log, /^[^\n]*no response from b, c; http:\S+ refused; http:\S+ refused"\}$/);
    const late = await play({ peers: ['down', 'down'], later: ['unseen', 'unseen'] });
    assert.ok(late.atMs > 5000 && late.atMs < 5300, `${late.atMs}`);
  });

  it('a peer hangs -> the start waits one round for it', async () => {
    const { outcome, atMs } = await play({ peers: ['down', 'empty'], responseMs: [9000] });
    assert.deepEqual([outcome, atMs], ['creates', 1000]);
  });

  it('distant peers take longer than a round -> their responses count', async () => {
    const scene = { responseMs: [3010, 3010], flags: [EXISTING] };
    assert.equal((await play({ ...scene, peers: ['unseen', 'unseen'] })).outcome, 'joins');
    assert.equal((await play({ ...scene, peers: ['down', 'seen'] })).outcome, 'refuses');
  });

  it('an etcd peer replays its WAL -> a joining member waits for it, although none has responded', async () => {
    const cluster = () => Promise.reject(new PeerReplayingError('timeout'));
    const ports = () => ({ remote: { cluster, versions: () => assert.fail() } });
    assert.equal(
      (await play({ peers: ['down', 'down'], flags: [EXISTING], ports })).outcome,
      'waits',
    );
  });

  it('a peer belongs to another cluster -> the log says how to join it', async () => {
    const { log } = await play({ peers: ['foreign'] });
    assert.match(log, /cluster 7 has no member \w+\..*--initial-cluster-state existing/);
  });

  it('the cluster was created from another --initial-cluster -> the log begins empty', async () => {
    const { plan } = await play({ peers: ['unseen', 'unseen'], clusters: [8n, 8n] });
    assert.deepEqual(
      [plan?.member, plan?.cluster, plan?.initialMembers],
      [idOf('a'), 8n, undefined],
    );
  });
});

describe('FIRST-I1: a voter is down when an added member starts', () => {
  const scene: Scene = { peers: ['unseen', 'down'], entry: 'added', flags: [EXISTING] };
  const confirming = (confirmed: bigint, removed: bigint[] = []) => ({
    confirmations: {
      has: (id: bigint) => id === confirmed,
      remove: (id: bigint) => removed.push(id),
      command: () => '',
    },
  });

  it('it waits, and the log names the voter and the way on', async () => {
    const { outcome, log } = await play(scene);
    assert.equal(outcome, 'waits');
    assert.match(
      log,
      /too few voters confirm.*no response from c.*run this as its user: confirm ad"/,
    );
  });

  it("an operator's confirmation starts it once, and only under that ID", async () => {
    const removed: bigint[] = [];
    const { plan } = await play({ ...scene, disks: confirming(ADDED_ID, removed) });
    assert.deepEqual([plan?.member, removed], [ADDED_ID, [ADDED_ID]]);
    assert.equal((await play({ ...scene, disks: confirming(idOf('a')) })).outcome, 'waits');
  });

  it('no confirmation overrides a peer that has seen it run', async () => {
    const seen = await play({ ...scene, peers: ['seen', 'down'], disks: confirming(ADDED_ID) });
    assert.equal(seen.outcome, 'refuses');
  });

  it('an interrupted start has left a WAL with its ID and no entries -> it goes on', async () => {
    const data = { member: ADDED_ID, cluster: DERIVED };
    assert.equal((await play({ ...scene, data })).outcome, 'joins');
  });
});

describe('FIRST-I4: a member that --initial-cluster lacks dials', () => {
  async function dialled(scene: Scene, cluster: bigint, { atMs = 0, flags = [] as string[] } = {}) {
    const { config } = await load({ argv: flags });
    const headers: Record<string, string> = {
      'x-server-from': 'dd',
      'x-etcd-cluster-id': hexId(cluster),
    };
    const ports = (scheduler: SimScheduler) => {
      const senders = new RaftSenders(config, scheduler);
      scheduler.after(atMs, () => senders.note((name) => headers[name]));
      return { senders };
    };
    return play({ ...scene, ports });
  }

  it('a sole member waits for an operator, and no longer reports that it is empty', async () => {
    const { outcome, log, report } = await dialled({ peers: [] }, 7n);
    assert.deepEqual([outcome, report], ['waits', undefined]);
    assert.match(log, /waits for an operator.*first list all members/);
  });

  it('several members wait only for a member of their own cluster', async () => {
    const peers = ['empty', 'empty'] as const;
    assert.equal((await dialled({ peers }, 7n)).outcome, 'creates');
    assert.equal((await dialled({ peers }, DERIVED)).outcome, 'waits');
    assert.equal(
      (await dialled({ peers, flags: ['--auto-rejoin'] }, DERIVED ^ (1n << 40n))).outcome,
      'waits',
    );
  });

  it('a member that listens on the network allows for the dial backoff, whatever it advertises', async () => {
    assert.ok(NETWORK_LISTEN_MS > DIAL_BACKOFF_MS);
    const flags = ['--listen-peer-urls=http://0.0.0.0:2380'];
    assert.equal(
      (await dialled({ peers: [] }, 7n, { atMs: DIAL_BACKOFF_MS, flags })).outcome,
      'waits',
    );
    const local = await dialled({ peers: [] }, 7n, { atMs: DIAL_BACKOFF_MS });
    assert.deepEqual([local.outcome, local.atMs], ['creates', 300]);
  });
});
