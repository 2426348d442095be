/** The passes over all keys, which use the comparison of `diff`: check, copy and verify. */
import { EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import type { LeaseId, Revision } from '../../base/ids.ts';
import type { KeyValue } from '../../pb/index.ts';
import { Comparison, type KeyDifference, type Side } from '../diff/compare-sides.ts';
import type { Change } from './change-feed.ts';
import { LostTrack } from './errors.ts';
import type { Remote } from './remote.ts';

export interface Pair {
  readonly source: Remote;
  readonly destination: Remote;
  /** The destination may have it under the prefix. It is never mirrored. */
  readonly stateKey: Uint8Array;
  /** Called between two pages. Throws to abort the pass. */
  readonly onProgress: (pass: 'checking' | 'copying' | 'verifying', keys: number) => void;
}

export function isStateKey({ destination, stateKey }: Pair, key: Uint8Array): boolean {
  return (
    destination.prefix.length + key.length === stateKey.length &&
    equalBytes(destination.keyOf(key), stateKey)
  );
}

type VisitRows = (rows: readonly KeyValue[]) => Promise<void> | void;

function sideOf(remote: Remote, revision: () => Revision, visit?: VisitRows): Side {
  return {
    name: remote.name,
    revision: 0,
    read: async (span, limit, keysOnly) => {
      const page = await remote.read(revision(), span, limit, keysOnly);
      if (keysOnly !== true) await visit?.(page.rows);
      return page;
    },
  };
}

const loseTrack = (): Promise<never> =>
  Promise.reject(new LostTrack('the source has compacted the mirrored revision'));

/** Visits the destination's keys. */
export async function visitDestination(pair: Pair, visit: VisitRows): Promise<void> {
  const side = sideOf(
    pair.destination,
    () => 0,
    (rows) => visit(rows.filter(({ key }) => !isStateKey(pair, key))),
  );
  await new Comparison([side], {
    pinAgain: loseTrack,
    onDifference: () => undefined,
    onProgress: ({ keys }) => pair.onProgress('checking', keys),
  }).run(EMPTY_BYTES);
}

/**
 * Writes what differs from the source at `start`, and resolves to the revision that the destination
 * then has. After a compaction it finishes at the current revision, and repeats the pass, which has
 * less to write each time.
 */
export async function copyDifferences(
  pair: Pair,
  start: Revision,
  write: (changes: readonly Change[], revision: Revision) => Promise<void>,
): Promise<Revision> {
  const { source, destination } = pair;
  let revision = start;
  let writing = Promise.resolve();
  const changes: Change[] = [];
  const sides = [sideOf(source, () => revision), sideOf(destination, () => 0)];
  try {
    await new Comparison(sides, {
      aspects: ['value', 'lease'],
      pinAgain: async () => {
        ({ revision } = await source.header());
      },
      onDifference: ({ key, variants }) => {
        const row = variants.find(({ sides }) => sides.includes(source.name))?.row;
        if (!isStateKey(pair, key)) changes.push({ key, row });
      },
      // The next page is read while this one is written.
      onProgress: async ({ keys }) => {
        await writing;
        pair.onProgress('copying', keys);
        writing = write(changes.splice(0), revision);
        writing.catch(() => undefined);
      },
    }).run(EMPTY_BYTES);
  } finally {
    await writing;
  }
  return revision === start ? revision : copyDifferences(pair, revision, write);
}

export interface Verified {
  keys: number;
  differing: number;
  readonly leases: Set<LeaseId>;
}

/** Compares the source at `revision` with the destination. Rejects with LostTrack after a compaction. */
export async function verify(
  pair: Pair,
  revision: Revision,
  onDifference: (difference: KeyDifference) => void,
): Promise<Verified> {
  const { source, destination } = pair;
  const verified: Verified = { keys: 0, differing: 0, leases: new Set() };
  let stateKeys = 0;
  const visit = (rows: readonly KeyValue[]): void => {
    for (const { key, lease } of rows) {
      if (lease !== 0n) verified.leases.add(lease);
      if (isStateKey(pair, key)) stateKeys = 1;
    }
  };
  const sides = [sideOf(source, () => revision, visit), sideOf(destination, () => 0, visit)];
  const { keys } = await new Comparison(sides, {
    aspects: ['value', 'lease'],
    pinAgain: loseTrack,
    onDifference: (difference) => {
      if (isStateKey(pair, difference.key)) return;
      verified.differing++;
      onDifference({ ...difference, key: source.keyOf(difference.key) });
    },
    onProgress: (totals) => pair.onProgress('verifying', totals.keys),
  }).run(EMPTY_BYTES);
  return { ...verified, keys: keys - stateKeys };
}
