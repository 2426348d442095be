import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { messageOf } from '../../../../src/base/error-text.ts';
import {
  type MemberProbe,
  parsePeerView,
} from '../../../../src/etcdutl/member-replace/member-probe.ts';
import { replaceMember } from '../../../../src/etcdutl/member-replace/replace-member.ts';
import { Member } from '../../../../src/pb/index.ts';
import type { Session } from '../../../../src/server/client/session.ts';

interface Scene {
  /** Members 1 to 5 whose client URL is unreachable. */
  readonly silent: readonly number[];
  /** The members that have no peer connections after the given number of pauses. */
  readonly down: (pauses: number) => readonly number[];
  /** Members that send nothing, but count as connected. */
  readonly frozen?: readonly number[];
  readonly leader?: number;
  readonly version?: string;
  readonly name?: string;
  readonly peerURLs?: readonly string[];
  /** The port in the stored peer URLs. */
  readonly port?: number;
  /** `etcd_ts_spare_voters`, for the members that export it. */
  readonly spare?: Readonly<Record<number, number>>;
}

/** Replaces m5; resolves to the changes that were requested, and the error. */
async function replace({
  silent,
  down,
  frozen = [],
  leader = 1,
  version = '3.7.0',
  name = '',
  peerURLs = [],
  port = 1,
  spare = {},
}: Scene): Promise<string> {
  const ids = [1, 2, 3, 4, 5];
  const members = ids.map((id) =>
    Member.create({ ID: BigInt(id), name: `m${id}`, peerURLs: [`http://m${id}:${port}`] }),
  );
  const log: string[] = [];
  let pauses = 0;
  const call = (({ path }: { path: string }) => {
    if (!path.endsWith('List')) log.push(path.split('/').at(-1) ?? '');
    return Promise.resolve({ members });
  }) as Session['call'];
  const probe: MemberProbe = {
    failureOf: async ({ ID }) => (silent.includes(Number(ID)) ? 'connection refused' : undefined),
    readPeerView: ({ ID }) => {
      const lines = [
        `etcd_server_id{server_id="${ID}"} 1`,
        `etcd_server_is_leader ${Number(Number(ID) === leader)}`,
        `etcd_server_version{server_version="${version}"} 1`,
        Number(ID) in spare ? `etcd_ts_spare_voters ${spare[Number(ID)]}` : '',
        ...ids.map(
          (id) =>
            `etcd_network_active_peers{Local="${ID}",Remote="${id}"} ${Number(!down(pauses).includes(id))}`,
        ),
        ...ids.map(
          (id) =>
            `etcd_network_peer_received_bytes_total{From="${id}"} ${[...down(pauses), ...frozen].includes(id) ? 0 : pauses}`,
        ),
      ];
      return Promise.resolve(parsePeerView(lines.join('\n'), { ID }));
    },
  };
  const pause = async () => {
    pauses++;
  };
  await replaceMember({ call }, { member: 'm5', name, peerURLs }, { probe, pause }).catch(
    (error: unknown) => log.push(messageOf(error)),
  );
  return log.join();
}

describe('member replace', () => {
  it('REPLACE-I1: an unreachable client URL is no proof that a member is down', async () => {
    for (const leader of [1, 5])
      assert.match(
        await replace({ silent: [5], down: () => [], leader }),
        /^m5 is still running: it sends messages to m1/,
      );
    assert.match(
      await replace({ silent: [5], down: () => [5], leader: 5 }),
      /^failed to confirm that m5 is down/,
    );
    assert.equal(
      await replace({ silent: [5], down: (pauses) => (pauses < 2 ? [] : [5]) }),
      'MemberRemove,MemberAdd',
    );
    const connected = { silent: [5], down: () => [] };
    assert.equal(await replace({ ...connected, frozen: [5] }), 'MemberRemove,MemberAdd');
    assert.match(await replace({ ...connected, frozen: [2, 3, 4, 5] }), /^failed to confirm/);
    assert.equal(parsePeerView('etcd_server_id{server_id="2"} 1', { ID: 1n }), undefined);
  });

  it('REPLACE-I2: nothing is removed if the add would fail', async () => {
    const scene = { silent: [4, 5], down: () => [4, 5] };
    assert.equal(await replace(scene), 'MemberRemove,MemberAdd');
    assert.match(
      await replace({ ...scene, version: '3.5.16' }),
      /^the cluster would reject the new member.* m4/,
    );
    assert.match(await replace({ ...scene, name: 'm2' }), /^another member is named m2/);
  });

  it('REPLACE-I2: nothing is removed for a mistyped peer URL, given or stored', async () => {
    const scene = { silent: [5], down: () => [5] };
    assert.match(await replace({ ...scene, peerURLs: ['http://m6:88777'] }), /^the port of .*m6/);
    assert.match(await replace({ ...scene, peerURLs: ['http://m6\u200b:1'] }), /^the host of/);
    assert.match(await replace({ ...scene, port: 88777 }), /^the port of .*m5.*--peer-urls/);
    assert.equal(
      await replace({ ...scene, port: 88777, peerURLs: ['http://m5:1'] }),
      'MemberRemove,MemberAdd',
    );
  });

  it('REPLACE-I3: nothing is removed without a synced quorum, which the leader judges if it can', async () => {
    const scene = { silent: [5], down: () => [5], leader: 2 };
    assert.equal(await replace({ ...scene, spare: { 1: -1, 2: 0 } }), 'MemberRemove,MemberAdd');
    assert.match(
      await replace({ ...scene, spare: { 1: 0, 2: -1 } }),
      /^fewer than a quorum.* m2\./,
    );
    assert.match(await replace({ ...scene, spare: { 3: -1 } }), /^fewer than a quorum.* m3\./);
  });
});
