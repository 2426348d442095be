/**
 * Checks each row of the `key` bucket, alone and against the history of its key. Stricter than
 * startup: each version of a key must follow the previous one. No revision may be missing above the
 * compact revision; up to it, compaction leaves at most one row per key.
 */
import { InvariantError } from '../../../base/assert.ts';
import type { Revision } from '../../../base/ids.ts';
import { utf8Text } from '../../../base/utf8.ts';
import type { DatabaseSource } from '../../../member/state-transfer/backend-source.ts';
import {
  KeyIndex,
  NO_SLOT,
  type RevisionKey,
  readRevisionKey,
  revisionTooHigh,
} from '../../../mvcc/index.ts';
import { KeyValue } from '../../../pb/index.ts';
import type { Findings } from './findings.ts';

/** Revision of an empty store; the first write gets the next one. */
const REVISION_EMPTY = 1;
/** Keys in findings are truncated to this length. */
const SHOWN_BYTES = 64;

export interface HistoryFacts {
  /** Revision of the last row; 1 when there is none. */
  readonly revision: Revision;
  readonly rows: number;
  readonly liveKeys: number;
}

export interface HistoryPorts {
  readonly findings: Findings;
  readonly yieldTurn: () => Promise<void>;
  readonly onProgress: (rows: number) => void;
}

/**
 * Scans the whole bucket and records faults in `findings`. `compactRevision` is that of the last
 * compaction, scheduled or finished; undefined if there was none.
 */
export async function checkHistory(
  source: DatabaseSource,
  compactRevision: Revision | undefined,
  { findings, yieldTurn, onProgress }: HistoryPorts,
): Promise<HistoryFacts> {
  const history = new HistoryCheck(compactRevision ?? 0, findings);
  for await (const rows of source.rows('key')) {
    for (const { key, value } of rows) history.add(key, value);
    onProgress(history.rows);
    await yieldTurn();
  }
  history.finish();
  const { revision, rows, liveKeys } = history;
  return { revision, rows, liveKeys };
}

class HistoryCheck {
  rows = 0;
  revision: Revision = REVISION_EMPTY;
  readonly #compactRevision: Revision;
  readonly #findings: Findings;
  readonly #index = new KeyIndex();

  constructor(compactRevision: Revision, findings: Findings) {
    this.#compactRevision = compactRevision;
    this.#findings = findings;
  }

  get liveKeys(): number {
    return this.#index.liveKeys;
  }

  /** Checks one more row. Rows come in the order of their keys. */
  add(key: Uint8Array, value: Uint8Array): void {
    this.rows++;
    let at: RevisionKey;
    try {
      at = readRevisionKey(key);
    } catch {
      const tooHigh = key.length === 17 || key.length === 18 ? revisionTooHigh(key) : undefined;
      this.#findings.add(
        `key/${key.toHex()}`,
        tooHigh ?? `invalid revision key of ${key.length} bytes`,
      );
      return;
    }
    this.#advanceTo(at.main);
    const kv = this.#decode(at, value);
    if (kv !== undefined) this.#record(at, kv);
  }

  finish(): void {
    try {
      this.#index.checkInvariants();
    } catch (error) {
      if (!(error instanceof InvariantError)) throw error;
      this.#findings.add('key', `the key index is inconsistent: ${error.message}`);
    }
  }

  /** Checks for a gap before `main`: every revision above the compact revision must have a row. */
  #advanceTo(main: Revision): void {
    const next = Math.max(this.revision, this.#compactRevision) + 1;
    if (main > next) {
      const missing =
        main - 1 === next ? `revision ${next} is` : `revisions ${next} to ${main - 1} are`;
      this.#findings.add('key', `${missing} missing before revision ${main}`);
    }
    this.revision = main;
  }

  #decode(at: RevisionKey, value: Uint8Array): KeyValue | undefined {
    try {
      return KeyValue.decode(value);
    } catch (error) {
      const cause = error instanceof Error ? error.message : String(error);
      this.#findings.add(nameOf(at), `failed to decode the KeyValue: ${cause}`);
      return undefined;
    }
  }

  #record(at: RevisionKey, kv: KeyValue): void {
    const { main, tombstone } = at;
    // `snapshot restore --bump-revision` leaves a row without a key, which only raises the
    // revision.
    if (kv.key.length === 0 && kv.modRevision === 0) return;
    const fault = tombstone ? this.#tombstoneFault(at, kv) : this.#putFault(at, kv);
    if (fault !== undefined) this.#findings.add(nameOf(at), `${fault} (key ${shown(kv.key)})`);
    const { createRevision: createMain, version } = kv;
    this.#index.restore(kv.key, { main, sub: at.sub, tombstone, createMain, version });
  }

  #tombstoneFault({ main }: RevisionKey, kv: KeyValue): string | undefined {
    if (kv.modRevision !== 0 || kv.createRevision !== 0 || kv.version !== 0 || kv.value.length > 0)
      return 'the tombstone has a value, version or revision';
    if (main <= this.#compactRevision || this.#isLive(kv.key)) return undefined;
    return 'tombstone for a key that does not exist';
  }

  #putFault({ main }: RevisionKey, kv: KeyValue): string | undefined {
    const { modRevision, createRevision, version } = kv;
    if (modRevision !== main)
      return `mod_revision ${modRevision} does not match the revision at which it is stored`;
    if (createRevision < 1 || createRevision > main || version < 1)
      return `invalid version ${version} or create_revision ${createRevision}`;
    if (main <= this.#compactRevision) return undefined;
    const slot = this.#index.find(kv.key);
    const isNew = slot === NO_SLOT || !this.#index.isLive(slot);
    const expected = isNew
      ? { createRevision: main, version: 1 }
      : { createRevision: this.#index.createMain(slot), version: this.#index.version(slot) + 1 };
    if (createRevision === expected.createRevision && version === expected.version)
      return undefined;
    const what = `version ${version}, create_revision ${createRevision}`;
    return `found ${what}; expected version ${expected.version}, create_revision ${expected.createRevision}`;
  }

  #isLive(key: Uint8Array): boolean {
    const slot = this.#index.find(key);
    return slot !== NO_SLOT && this.#index.isLive(slot);
  }
}

function nameOf({ main, sub }: RevisionKey): string {
  return `key/${main}_${sub}`;
}

/** A key as findings show it: in quotes when it is UTF-8 text, otherwise in hex. */
export function shown(key: Uint8Array): string {
  const part = key.subarray(0, SHOWN_BYTES);
  const text = utf8Text(part);
  const more = key.length > part.length ? '…' : '';
  return text === undefined ? `0x${part.toHex()}${more}` : `${JSON.stringify(text)}${more}`;
}
