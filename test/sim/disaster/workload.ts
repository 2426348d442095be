/** Writes that overwrite, add and delete keys, compactions, and reads that must see the last write. */
import { fromLatin1, latin1 } from '../../../src/base/bytes.ts';
import { rangeOf } from '../../../src/etcdutl/restore/differences.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import { awaitReadIndex } from '../../../src/member/runtime/tasks/async-calls.ts';
import { MvccError } from '../../../src/mvcc/index.ts';
import {
  CompactionRequest,
  Compare,
  CompareTarget,
  DeleteRangeRequest,
  KeyValue,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../src/pb/index.ts';
import { writeAsRoot } from '../clients/write-as-root.ts';
import type { SeededRandom } from '../seeded-random.ts';
import type { Replica } from './replica.ts';

const PROBE_KEY = 'probe';
const HOT_KEYS = 5;
/** Makes the database larger than the entries that a follower misses, so that the WAL is used. */
const BALLAST_BYTES = 60_000;

export class Workload {
  readonly #random: SeededRandom;
  /** In a third of the runs the key set never changes, so the key count shows no difference. */
  readonly #onlyOverwrites: boolean;
  #writes = 0;

  constructor(random: SeededRandom) {
    this.#random = random;
    this.#onlyOverwrites = random.chance(333);
  }

  async fill(member: Member): Promise<void> {
    await put(member, 'hot/0', '');
    if (this.#random.chance(400)) return;
    await put(member, 'ballast', 'x'.repeat(BALLAST_BYTES));
    await Promise.all(Array.from({ length: HOT_KEYS }, (_, at) => put(member, `hot/${at}`, '')));
  }

  /** Proposes one entry. Resolves to whether it was acknowledged. */
  write(member: Member): Promise<boolean> {
    return this.#propose(member, ++this.#writes).catch(() => false);
  }

  /**
   * Writes through `writer`, and then reads linearizably at each of `readers` that follows the same
   * leader. Only one probe may be in flight for each leader.
   */
  async probe(
    writer: Replica,
    readers: readonly Replica[],
    onRead: (reader: Replica, isFresh: boolean) => void,
  ): Promise<void> {
    const written = ++this.#writes;
    if (!(await put(writer.member, PROBE_KEY, String(written)))) return;
    const { leadership } = writer;
    const reads = readers.map(async (reader) => {
      await awaitReadIndex(reader.member);
      const request = RangeRequest.create({ key: fromLatin1(PROBE_KEY) });
      const response = await reader.member.store.range(request);
      if (response instanceof MvccError || reader.leadership !== leadership) return;
      const [value] = response.kvs.map((row) => Number(latin1(KeyValue.decode(row).value)));
      onRead(reader, (value ?? 0) >= written);
    });
    await Promise.allSettled(reads);
  }

  /** A compare-and-swap, which fails on the members that have another mod revision. */
  async swap(member: Member): Promise<boolean> {
    const key = fromLatin1('hot/0');
    const response = await member.store.range(RangeRequest.create({ key }));
    if (response instanceof MvccError) return false;
    const [modRevision = 0] = response.kvs.map((row) => KeyValue.decode(row).modRevision);
    const requestPut = PutRequest.create({ key, value: fromLatin1(String(++this.#writes)) });
    const compare = [Compare.create({ key, target: CompareTarget.MOD, modRevision })];
    return writeAsRoot(
      member,
      'txn',
      TxnRequest.create({ compare, success: [RequestOp.create({ requestPut })] }),
    );
  }

  #propose(member: Member, number: number): Promise<boolean> {
    const random = this.#random;
    if (random.chance(30)) {
      const revision = Math.max(1, member.store.currentRevision - random.below(20));
      return writeAsRoot(member, 'compaction', CompactionRequest.create({ revision }));
    }
    if (!this.#onlyOverwrites && random.chance(10)) return putLeased(member, BigInt(-number));
    if (random.chance(100)) return this.swap(member);
    if (this.#onlyOverwrites || random.chance(600))
      return put(member, `hot/${random.below(HOT_KEYS)}`, String(number).padEnd(200));
    if (random.chance(750)) return put(member, `new/${number % 10}/${number}`, String(number));
    const range = rangeOf(fromLatin1(`new/${random.below(10)}/`));
    return writeAsRoot(member, 'deleteRange', DeleteRangeRequest.create(range));
  }
}

async function putLeased(member: Member, lease: bigint): Promise<boolean> {
  await writeAsRoot(member, 'leaseGrant', { ID: lease, TTL: 10 });
  return writeAsRoot(
    member,
    'put',
    PutRequest.create({ key: fromLatin1(`leased/${lease}`), lease }),
  );
}

function put(member: Member, key: string, value: string): Promise<boolean> {
  const request = PutRequest.create({ key: fromLatin1(key), value: fromLatin1(value) });
  return writeAsRoot(member, 'put', request);
}
