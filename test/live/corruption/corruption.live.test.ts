/**
 * Alters a stopped member's data, and expects the corruption checks to detect it. Both etcd and
 * etcd-ts take each role: the checking member and the diverged one.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { call, type Fields, KV } from '../../support/clients/grpc-client.ts';
import { type Alteration, alterOurs, alterReal } from '../../support/faults/altered-state.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { untilLogged } from '../../support/member-log.ts';
import {
  etcdLine,
  freePort,
  liveSkipReason,
  MemberProcess,
  realTool,
  run,
} from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

type Kind = 'etcd' | 'etcd-ts';
/** The flags of the member with this index. */
type FlagsOf = (at: number) => readonly string[];

/** etcd 3.5 has only the experimental flags, and 3.7 only their successors; etcd-ts takes both. */
const IS_35 = etcdLine() === '3.5';
const PERIODIC = [IS_35 ? '--experimental-corrupt-check-time=300ms' : '--corrupt-check-time=300ms'];
const BY_COMPACTION = IS_35
  ? [
      '--experimental-compact-hash-check-enabled=true',
      '--experimental-compact-hash-check-time=300ms',
    ]
  : ['--feature-gates=CompactHashCheck=true', '--compact-hash-check-time=300ms'];
const INITIAL = [
  IS_35 ? '--experimental-initial-corrupt-check=true' : '--feature-gates=InitialCorruptCheck=true',
  // etcd 3.5 knows the other members only if it finds them in a snapshot.
  '--snapshot-count=10',
];

const TO_WRONG: Alteration = { from: 'genuine-2', to: 'altered-2' };
const TO_RIGHT: Alteration = { from: 'altered-2', to: 'genuine-2' };

const bytes = (text: string): Uint8Array => Buffer.from(text);

class TestedCluster extends LiveCluster {
  readonly kinds: readonly Kind[];

  private constructor(kinds: readonly Kind[]) {
    super();
    this.kinds = kinds;
  }

  /** A cluster with some keys, led by its first member. */
  static async of(kinds: readonly Kind[], flags: FlagsOf): Promise<TestedCluster> {
    const cluster = new TestedCluster(kinds);
    const ports: number[] = [];
    for (const _ of kinds) ports.push(await freePort());
    const initialCluster = ports.map((port, at) => `m${at}=http://127.0.0.1:${port}`).join(',');
    const starting = kinds.map((kind, at) =>
      MemberProcess.start({
        kind,
        name: `m${at}`,
        peerPort: ports[at] ?? 0,
        initialCluster,
        flags: [...flags(at), STABLE_LEADER],
      }),
    );
    for (const started of await Promise.allSettled(starting)) {
      if (started.status === 'fulfilled') cluster.members.push(started.value);
    }
    assert.equal(cluster.members.length, kinds.length);
    for (let n = 0; n < 30; n++) {
      await KV.put(
        cluster.client(cluster.member(n % 3)),
        bytes(`k${n % 10}`),
        bytes(`genuine-${n}`),
      );
    }
    await cluster.lead(0);
    await cluster.equalHash();
    return cluster;
  }

  member(at: number): MemberProcess {
    const member = this.members[at];
    assert.ok(member !== undefined);
    return member;
  }

  async lead(at: number): Promise<void> {
    const leader = await this.leader();
    if (leader === this.member(at)) return;
    const { id } = await this.status(this.member(at));
    const to = BigInt(id).toString(16);
    const ctl = realTool('etcdctl') ?? 'etcdctl';
    const moved = await run(ctl, [`--endpoints=${leader.endpoint}`, 'move-leader', to]);
    assert.equal(moved.code, 0, moved.stderr);
    assert.equal(await this.leader(), this.member(at));
  }

  /** Stops the member, alters its state, and starts its process again. */
  async alter(at: number, alteration: Alteration = TO_WRONG): Promise<void> {
    const member = this.member(at);
    await member.stop();
    if (this.kinds[at] === 'etcd') alterReal(member.dataDir, alteration);
    else await alterOurs(member.dataDir, alteration);
    member.spawn();
  }

  /** Compacts the history, and waits until every member has finished and has its hash. */
  async compact(): Promise<void> {
    const client = this.client(this.member(0));
    const revision = await KV.revision(client);
    await call(client, '/etcdserverpb.KV/Compact', { revision, physical: true });
    for (const member of this.members) await untilLogged(member, 'finished scheduled compaction');
  }

  /** The members that a CORRUPT alarm names, as soon as there are some. */
  async alarmed(): Promise<string[]> {
    const leader = this.member(0);
    const alarms = await until(
      () => `an alarm; the leader's log:\n${leader.log.slice(-4000)}`,
      async () => {
        const response = await call(this.client(leader), '/etcdserverpb.Maintenance/Alarm', {});
        const found = response['alarms'] as Fields[];
        return found.length > 0 && found;
      },
    );
    for (const { alarm } of alarms) assert.equal(alarm, 'CORRUPT');
    return alarms.map(({ memberID }) => String(memberID));
  }

  /** Nothing is written any more, through any member, and health says why. */
  async assertRefusing(): Promise<void> {
    for (const member of this.members) {
      await until(
        'the member has a leader',
        async () => (await this.status(member)).leader !== '0',
      );
      await assert.rejects(KV.put(this.client(member), bytes('k'), bytes('v')), {
        code: 15,
        details: 'etcdserver: corrupt cluster',
      });
      const health = await fetch(`http://${member.endpoint}/health`);
      assert.equal(health.status, 503);
      assert.match(await health.text(), /"reason":"ALARM CORRUPT"/);
    }
  }
}

const skip = liveSkipReason('etcd', 'etcdctl');

describe('corruption', { skip }, () => {
  async function altered(
    kinds: readonly Kind[],
    flags: FlagsOf,
    alteration: (cluster: TestedCluster) => Promise<void>,
  ): Promise<void> {
    const cluster = await TestedCluster.of(kinds, flags);
    try {
      await alteration(cluster);
    } finally {
      await cluster.dispose();
    }
  }

  // A leader of etcd 3.5 raises the alarm for member 0; later versions name the diverged member.
  const periodic: readonly (readonly [Kind[], 'the follower' | 'nobody'])[] = [
    [['etcd-ts', 'etcd-ts', 'etcd-ts'], 'the follower'],
    [['etcd-ts', 'etcd', 'etcd'], 'the follower'],
    [['etcd', 'etcd-ts', 'etcd-ts'], IS_35 ? 'nobody' : 'the follower'],
  ];
  for (const [kinds, named] of periodic) {
    it(`periodic check, ${kinds.join(', ')} -> a CORRUPT alarm that names ${named}`, () =>
      altered(
        kinds,
        () => PERIODIC,
        async (cluster) => {
          const { id } = await cluster.status(cluster.member(1));
          await cluster.alter(1);
          assert.deepEqual(await cluster.alarmed(), [named === 'nobody' ? '0' : id]);
          await cluster.assertRefusing();
        },
      ));
  }

  const compactions: readonly (readonly [Kind[], number, 'it' | 'nobody'])[] = [
    [['etcd-ts', 'etcd-ts', 'etcd'], 2, 'it'],
    [['etcd-ts', 'etcd-ts', 'etcd'], 0, 'it'],
    [['etcd', 'etcd-ts', 'etcd-ts'], 1, IS_35 ? 'nobody' : 'it'],
  ];
  for (const [kinds, wrong, named] of compactions) {
    const title = `member ${wrong} of ${kinds.join(', ')} is wrong -> the alarm of ${named}`;
    it(`compaction hash check, ${title}`, () =>
      altered(
        kinds,
        (at) => (at === 0 ? BY_COMPACTION : []),
        async (cluster) => {
          const { id } = await cluster.status(cluster.member(wrong));
          await cluster.alter(wrong);
          await cluster.member(wrong).untilServing();
          // A check skips a member that is still compacting, and then finds no majority. So the only
          // member that checks becomes the leader after the compaction.
          await cluster.lead(1);
          await cluster.compact();
          await cluster.lead(0);
          assert.deepEqual(await cluster.alarmed(), [named === 'nobody' ? '0' : id]);
          await cluster.assertRefusing();
        },
      ));
  }

  it('initial check: etcd-ts and etcd fail to start only if their data was altered', () =>
    altered(
      ['etcd-ts', 'etcd-ts', 'etcd'],
      () => INITIAL,
      async (cluster) => {
        for (const at of [1, 2]) {
          const member = cluster.member(at);
          const { id } = await cluster.status(member);
          await member.stop();
          await member.restart();
          assert.match(member.log, /initial corruption checking passed; no corruption/);
          await cluster.alter(at);
          assert.equal(await member.exited, 1);
          const refusal = `${BigInt(id).toString(16)} found data inconsistency with peers`;
          assert.ok(member.log.includes(refusal), member.log.slice(-3000));
          assert.match(member.log, /found different hash values from remote peer/);
          // So that the other one is compared with members that are well.
          await cluster.alter(at, TO_RIGHT);
          await member.untilServing();
        }
      },
    ));
});
