/** Starts without usable data and with auto-rejoin, beyond the table of `outcomes.test.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import { hexId } from '../../../../src/member/cluster/member.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import {
  ADDED_ID,
  DERIVED,
  idOf,
  NEW_ID,
  play,
  type Scene,
  urlOf,
} from '../../../support/server/first-start-scene.ts';

const EXISTING = '--initial-cluster-state=existing';
/** Two random IDs of this initial cluster. */
const [DRAWN, EARLIER] = [DERIVED ^ (1n << 40n), DERIVED ^ (1n << 41n)];
const DENIED = new FileError('FILE_NO_PERMISSION', { path: '/data', message: 'denied' });

function start({ flags = [], ...scene }: Scene) {
  return play({ peersRejoin: true, ...scene, flags: ['--auto-rejoin', ...flags] });
}

function denied(): never {
  throw DENIED;
}

describe('FIRST-I2: empty members agree on a cluster ID', () => {
  const peers = ['empty', 'empty'] as const;
  /** Makes `b` the creator. */
  const asLast = ['--name=z', `--initial-cluster=z=${urlOf('a')},b=${urlOf('b')},c=${urlOf('c')}`];

  it('two bootstraps with the same flags -> two cluster IDs', async () => {
    const ids = [];
    for (const seed of [1, 2])
      ids.push(
        (await start({ peers, ports: () => ({ random: new SeededRandom(seed) }) })).plan?.cluster ??
          0n,
      );
    assert.equal(new Set([...ids, DERIVED]).size, 3);
    for (const id of ids) assert.equal(BigInt.asUintN(32, id), BigInt.asUintN(32, DERIVED));
  });

  it('the creator starts only if every peer repeats its proposal, and if it is permitted', async () => {
    const other = await start({ peers, proposal: EARLIER });
    assert.equal(other.outcome, 'waits');
    assert.match(other.log, /all members need the same --initial-cluster/);
    const unpermitted = await start({ peers, flags: [EXISTING] });
    assert.deepEqual([unpermitted.outcome, unpermitted.requests], ['waits', ['bootstrap needed']]);
  });

  it('another member repeats the proposal, and waits for the creator', async () => {
    const { outcome, log, report } = await start({ peers, flags: asLast, proposal: DRAWN });
    const expected = { member: hexId(idOf('a')), cluster: hexId(DRAWN), permitsBootstrap: false };
    assert.deepEqual([outcome, report], ['waits', JSON.stringify(expected)]);
    assert.match(log, /waiting for b to create the cluster/);
  });

  it('once the cluster has served, it keeps its member ID only if it saw that cluster ID proposed', async () => {
    const scene: Scene = {
      peers: ['empty', 'down'],
      later: ['unseen', 'unseen'],
      flags: asLast,
      proposal: DRAWN,
    };
    const { plan, report } = await start({ ...scene, clusters: [DRAWN, DRAWN] });
    assert.deepEqual([plan?.member, plan?.cluster, report], [idOf('a'), DRAWN, undefined]);
    assert.equal((await start({ ...scene, clusters: [EARLIER, EARLIER] })).plan?.member, NEW_ID);
  });

  it('it adopts the ID of a peer that has bootstrapped, if no peer has data', async () => {
    assert.equal(
      (await start({ peers: ['empty', 'forming'], clusters: [0n, EARLIER] })).plan?.cluster,
      EARLIER,
    );
    for (const clusters of [
      [DRAWN, EARLIER],
      [8n, 8n],
    ])
      assert.equal((await start({ peers: ['forming', 'forming'], clusters })).outcome, 'waits');
  });

  it('another member has the address of a peer -> it waits, and logs it', async () => {
    for (const peer of ['empty', 'forming'] as const) {
      const { outcome, log } = await start({ peers: [peer, peer], isStale: true });
      assert.equal(outcome, 'waits');
      assert.match(log, /no response from c;/);
    }
  });

  it('a volume in fstab is not mounted -> it does not report that it is empty', async () => {
    const { outcome, report, log } = await start({
      peers,
      disks: { unmounted: () => ['/mnt/etcd'] },
    });
    assert.deepEqual([outcome, report], ['waits', undefined]);
    assert.match(log, /remove it from \/etc\/fstab/);
  });

  it('an interrupted first start goes on with the IDs in its WAL', async () => {
    const data = { member: idOf('a'), cluster: DRAWN };
    const joiner = { entry: 'added', data: { ...data, member: ADDED_ID } } as const;
    assert.equal((await start({ ...joiner, peers: ['met', 'met'] })).plan?.member, ADDED_ID);
    assert.equal(
      (await start({ ...joiner, peers: ['seen', 'met'], flags: [EXISTING] })).outcome,
      'refuses',
    );
    const created = await start({ peers: ['down', 'down'], data, flags: [EXISTING] });
    assert.deepEqual([created.outcome, created.plan?.cluster], ['creates', DRAWN]);
    const added = await start({
      peers: ['unseen', 'down'],
      entry: 'added',
      data: { ...data, member: ADDED_ID },
    });
    assert.deepEqual([added.outcome, added.plan?.member], ['joins', ADDED_ID]);
  });
});

describe('a member that has lost its data', () => {
  const peers = ['seen', 'seen'] as const;

  it('names its old ID to the leader, and joins with the new one', async () => {
    const { requests, plan } = await start({ peers });
    assert.deepEqual(requests, [
      `rejoin ${JSON.stringify({ urls: urlOf('a'), id: hexId(idOf('a')) })}`,
    ]);
    assert.deepEqual(
      [plan?.member, plan?.initialMembers, plan?.others.length],
      [NEW_ID, undefined, 2],
    );
  });

  it('is replaced over slow connections', async () => {
    assert.equal((await start({ peers, responseMs: [8000, 8000] })).plan?.member, NEW_ID);
  });

  it('requests no replacement from peers of two bootstraps', async () => {
    assert.equal((await start({ peers, clusters: [DRAWN, EARLIER] })).outcome, 'waits');
  });

  it('FIRST-I5: does not request its removal with an unmounted or unwritable disk', async () => {
    const late = await start({
      peers,
      volumes: ['/mnt/etcd'],
      disks: { unmounted: (remembered) => remembered },
    });
    assert.equal(late.outcome, 'waits');
    assert.match(late.log, /no volume is mounted at \/mnt\/etcd.* member replace/);
    const { error, requests } = await start({ peers, disks: { rehearse: denied } });
    assert.deepEqual([error, requests], [DENIED, []]);
  });

  it('has no plan if a volume with a WAL is mounted while it waits', async () => {
    let checks = 0;
    const { isOver, plan, requests } = await start({
      peers: ['down', 'down'],
      later: peers,
      disks: { hasWal: () => ++checks > 3 },
    });
    assert.deepEqual([isOver, plan, requests], [true, undefined, []]);
  });

  it('with corrupt data, is replaced, or gives up with the reason', async () => {
    assert.equal((await start({ peers, data: 'corrupt' })).plan?.member, NEW_ID);
    const { error } = await start({ peers, data: 'corrupt', hasLeader: false });
    assert.match(String(error), /member a cannot be replaced: no leader has agreed to replace it/);
    const alone = await start({ peers: [], data: 'corrupt' });
    assert.match(String(alone.error), /names no other member/);
    assert.ok(alone.atMs < 1000);
  });
});

describe('HEAL-I12: an empty member that the running cluster does not list', () => {
  const flags = [`--auto-join-urls=${['a', 'b', 'c'].map(urlOf).join()}`];
  const scene: Scene = { peers: ['unlisted', 'unlisted'], flags };

  it('asks to be added, and starts with the assigned ID, if its URL is in --auto-join-urls', async () => {
    const { plan, requests } = await start(scene);
    assert.deepEqual([plan?.member, requests], [NEW_ID, [`join ${urlOf('a')}`]]);
    const waiting = await start({ ...scene, hasLeader: false });
    assert.equal(waiting.outcome, 'waits');
    assert.match(waiting.log, /no leader has agreed to add it as a learner/);
  });

  it('fails to start if its URL is not in --auto-join-urls', async () => {
    const { error, requests } = await start({
      ...scene,
      flags: [`--auto-join-urls=${urlOf('b')}`],
    });
    assert.match(String(error), /run etcdctl member add/);
    assert.deepEqual(requests, []);
  });

  it('a smaller cluster is still forming -> does not create another', async () => {
    const forming: Scene = {
      ...scene,
      peers: ['forming', 'empty'],
      clusters: [8n, 8n],
      proposal: 8n,
    };
    assert.equal((await start(forming)).outcome, 'waits');
    assert.equal((await start({ ...forming, later: scene.peers })).plan?.member, NEW_ID);
  });

  it('peers in different clusters, or an unwritable disk -> does not request to join', async () => {
    assert.deepEqual((await start({ ...scene, clusters: [DERIVED, 8n] })).requests, []);
    const { error, requests } = await start({ ...scene, disks: { rehearse: denied } });
    assert.deepEqual([error, requests], [DENIED, []]);
  });
});
