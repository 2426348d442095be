/** Checks of answers, by a scan of the few fields that matter: a whole decode would cost more. */
import { Reader } from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import type { CheckAnswer } from './request-set.ts';

/** Wire types of protobuf, as they stand in a tag. */
const VARINT = 0;
const DELIMITED = 2;
const tag = (field: number, wireType: number): number => (field << 3) | wireType;

const HEADER = tag(1, DELIMITED);
const HEADER_REVISION = tag(3, VARINT);
const RANGE_KVS = tag(2, DELIMITED);
const RANGE_MORE = tag(3, VARINT);
const RANGE_COUNT = tag(4, VARINT);
const KEY_VALUE_MOD_REVISION = tag(3, VARINT);
const KEY_VALUE_VALUE = tag(5, DELIMITED);
const TXN_SUCCEEDED = tag(2, VARINT);
const KEEP_ALIVE_ID = tag(2, VARINT);
const KEEP_ALIVE_TTL = tag(3, VARINT);
const NO_FIELDS: readonly number[] = [];

/** For messages that cost nothing: they are made for every answer. */
function checkAnswer(condition: boolean, message: string): asserts condition {
  if (!condition) throw wrong(message);
}

function wrong(message: string): BenchError {
  return new BenchError('BENCH_ANSWER', message);
}

/** An answer that has a header. */
export const checkHeader: CheckAnswer = (bytes, start, end) => {
  checkAnswer(end > start && bytes[start] === HEADER, 'answer without a header');
};

/** A Range response with exactly `keys` keys, the first of which has a value of `valueBytes`. */
export function checkKeys(keys: number, valueBytes: number): CheckAnswer {
  return (bytes, start, end) => {
    const reader = new Reader(bytes, start, end);
    let found = 0;
    let count = 0;
    while (!reader.done) {
      const next = reader.tag();
      if (next === RANGE_KVS && found++ === 0) {
        const length = valueLength(reader);
        if (length !== valueBytes)
          throw wrong(`Range: ${length} bytes of value, not ${valueBytes}`);
      } else if (next === RANGE_COUNT) count = reader.int64Counter();
      else reader.skipUnknown(next, NO_FIELDS);
    }
    if (count !== keys) throw wrong(`Range: counts ${count} keys instead of ${keys}`);
    if (found !== keys) throw wrong(`Range: ${found} keys instead of ${keys}`);
  };
}

/** A Txn answer whose compares held. */
export const checkSucceeded: CheckAnswer = (bytes, start, end) => {
  const reader = new Reader(bytes, start, end);
  let succeeded = false;
  while (!reader.done) {
    const next = reader.tag();
    if (next === TXN_SUCCEEDED) succeeded = reader.bool();
    else reader.skipUnknown(next, NO_FIELDS);
  }
  checkAnswer(succeeded, 'Txn: the compares did not hold');
};

/** The same, whose revision is told to `onWritten`: the one of what it wrote. */
export function checkWritten(onWritten: (index: number, revision: number) => void): CheckAnswer {
  return (bytes, start, end, index) => {
    checkSucceeded(bytes, start, end, index);
    onWritten(index, headerRevision(bytes, start, end));
  };
}

/** A linearizable read, sent after the write of revision `acknowledged` was acknowledged. */
export function checkNotStale(acknowledged: number): CheckAnswer {
  return (bytes, start, end) => {
    const revision = headerRevision(bytes, start, end);
    if (revision >= acknowledged) return;
    throw wrong(`Range: read revision ${revision} after ${acknowledged} was acknowledged`);
  };
}

function headerRevision(bytes: Uint8Array, start: number, end: number): number {
  const reader = new Reader(bytes, start, end);
  // The header comes first in every encoder that we meet.
  checkAnswer(reader.tag() === HEADER, 'answer without a header');
  return numberIn(reader, HEADER_REVISION);
}

/** A page of a list. */
export interface Page {
  /** Mod revisions of its keys, in their order. */
  readonly modRevisions: readonly number[];
  /** Keys from its first one to the end of the list. */
  readonly count: number;
}

/** A Range answer with exactly the keys of page `index`: no two have the same mod revision. */
export function checkPage(pages: readonly Page[]): CheckAnswer {
  return (bytes, start, end, index) => {
    const { modRevisions, count } = pages[index] as Page;
    const reader = new Reader(bytes, start, end);
    let found = 0;
    let hasMore = false;
    let counted = 0;
    while (!reader.done) {
      const next = reader.tag();
      if (next === RANGE_KVS) {
        const revision = numberIn(reader, KEY_VALUE_MOD_REVISION);
        const expected = modRevisions[found++];
        if (revision !== expected) throw wrong(`Range: a key of ${revision}, not ${expected}`);
      } else if (next === RANGE_MORE) hasMore = reader.bool();
      else if (next === RANGE_COUNT) counted = reader.int64Counter();
      else reader.skipUnknown(next, NO_FIELDS);
    }
    if (found !== modRevisions.length || counted !== count) {
      throw wrong(`Range: ${found} keys of ${counted}, not ${modRevisions.length} of ${count}`);
    }
    checkAnswer(hasMore === found < count, 'Range: wrong about whether there is more');
  };
}

/** A LeaseKeepAlive answer for lease `firstId` + index, which is alive. */
export function checkKeptAlive(firstId: number): CheckAnswer {
  return (bytes, start, end, index) => {
    const reader = new Reader(bytes, start, end);
    let id = 0;
    let ttlS = 0;
    while (!reader.done) {
      const next = reader.tag();
      if (next === KEEP_ALIVE_ID) id = reader.int64Counter();
      else if (next === KEEP_ALIVE_TTL) ttlS = reader.int64Counter();
      else reader.skipUnknown(next, NO_FIELDS);
    }
    if (id !== firstId + index) throw wrong(`LeaseKeepAlive: lease ${id}, not ${firstId + index}`);
    if (ttlS <= 0) throw wrong(`LeaseKeepAlive: lease ${id} has expired`);
  };
}

/** One field of the message that comes next; 0 when it is not there. */
function numberIn(reader: Reader, field: number): number {
  const outer = reader.enter();
  let number = 0;
  while (!reader.done) {
    const next = reader.tag();
    if (next === field) number = reader.int64Counter();
    else reader.skipUnknown(next, NO_FIELDS);
  }
  reader.leave(outer);
  return number;
}

function valueLength(reader: Reader): number {
  const outer = reader.enter();
  let length = 0;
  while (!reader.done) {
    const next = reader.tag();
    if (next === KEY_VALUE_VALUE) length = reader.bytes().length;
    else reader.skipUnknown(next, NO_FIELDS);
  }
  reader.leave(outer);
  return length;
}
