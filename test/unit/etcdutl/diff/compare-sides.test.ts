import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { Comparison, type Side } from '../../../../src/etcdutl/diff/compare-sides.ts';
import { MemberSide, pinRevision } from '../../../../src/etcdutl/diff/member-side.ts';
import { RpcError } from '../../../../src/grpc/index.ts';
import { KeyValue } from '../../../../src/pb/index.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';

function sideOf(
  name: string,
  values: ReadonlyMap<string, string>,
  onRead = (_rest: number): void => undefined,
): Side {
  const keys = [...values.keys()].sort();
  return {
    name,
    revision: 1,
    read: async ({ start, end }, limit) => {
      const rest = keys.filter(
        (key) => key >= latin1(start) && (end === undefined || key < latin1(end)),
      );
      onRead(rest.length);
      const rows = rest
        .slice(0, limit)
        .map((key) =>
          KeyValue.create({ key: fromLatin1(key), value: fromLatin1(values.get(key) ?? '') }),
        );
      return { rows, more: rest.length > limit };
    },
  };
}

async function differing(sides: readonly Side[]): Promise<string[]> {
  const found: string[] = [];
  await new Comparison(sides, {
    pinAgain: async () => undefined,
    onProgress: () => undefined,
    onDifference: ({ key }) => found.push(latin1(key)),
  }).run(new Uint8Array());
  return found;
}

describe('comparing sides', () => {
  it('finds exactly the keys that differ, wherever pages end and compactions come', async () => {
    for (let seed = 1; seed <= 30; seed++) {
      const random = new SeededRandom(seed);
      const keys = Array.from({ length: random.below(1500) }, (_, at) => `k${at}`).sort();
      const maps = [0, 1, 2].map(() => {
        const gap = random.below(1500);
        const own = keys.filter(
          (_, at) => (at < gap || at > gap + 10 * seed) && random.below(100) > 0,
        );
        return new Map(own.map((key) => [key, random.below(100) > 0 ? 'v' : 'w']));
      });
      const compact = (): void => {
        if (random.below(20) === 0)
          throw new RpcError('OutOfRange', 'required revision has been compacted');
      };
      assert.deepEqual(
        await differing(maps.map((values, at) => sideOf(`${at}`, values, compact))),
        keys.filter((key) => new Set(maps.map((values) => values.get(key))).size > 1),
      );
    }
  });

  it('a server that counts the whole range of each page counts a bounded range', async () => {
    const values = new Map(Array.from({ length: 20_000 }, (_, at) => [`k${at}`, 'v']));
    let most = 0;
    await differing([
      sideOf('a', values),
      sideOf('b', values, (rest) => (most = Math.max(most, rest))),
    ]);
    assert.equal(most, 8192);
  });

  it('a member that lags is awaited, and one that lacks a write is read at its own revision', async () => {
    const states = [
      { revision: 9, index: 20 },
      { revision: 5, index: 16 },
      { revision: 8, index: 20 },
    ];
    const members = states.map((state) => {
      const call = async () => ({
        header: { revision: state.revision },
        raftAppliedIndex: state.index,
      });
      return new MemberSide('m', { call } as never);
    });
    const pause = async () => void Object.assign(states[1] ?? {}, { revision: 12, index: 23 });
    await assert.rejects(
      pinRevision(members, { timeoutMs: 500, pause: async () => undefined }),
      /m lags/,
    );
    await pinRevision(members, { timeoutMs: 500, pause });
    assert.deepEqual(
      members.map(({ revision }) => revision),
      [9, 9, 8],
    );
  });
});
