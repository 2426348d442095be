/**
 * Finds the calls that created some revisions in a member's audit log and its rotated files. Revisions
 * rise through the files, so each is looked for in one file by bisection. A compressed file is read once.
 * Where they do not rise, as after a restore, a new file begins with a line `rewound`.
 * A search by key reads whole files, newest first, until it has enough writes.
 */
import { createReadStream } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { compareBytes, latin1, matchLength } from '../../../base/bytes.ts';
import type { Revision } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import { AuditedChange, type AuditedWrite, type KeySearch } from '../../../pb/index.ts';
import { isCompressedLog, retainedLogs } from '../../../server/platform/logging/rotating-file.ts';
import { type LoggedCall, loggedWrites } from '../logged-writes.ts';

const PROBE_BYTES = 16 * 1024;
/** Read around the offset that bisection finds, since threads log slightly out of order. */
const WINDOW_BYTES = 512 * 1024;
/** By how many revisions lines can be out of order. */
const OVERLAP = 2000;
/** A client's text cannot contain these, since its quotes are escaped. */
const REVISION = /,"revision":([1-9]\d*),/;
const CHANGE = /,"revision":(\d+),"changed":true/g;
const REWOUND = /^\{"ts":"[^"]*","event":"rewound","revision":(\d+),/m;

interface Line extends LoggedCall {
  readonly ts: string;
  readonly user?: string;
  readonly 'common-name'?: string;
  readonly remote: string;
}

export class AuditSearch {
  readonly found: AuditedChange[] = [];
  /** Newest first. */
  writes: AuditedWrite[] = [];
  readonly #wanted: Set<Revision>;
  readonly #signal: AbortSignal;
  /** Older files have no valid line above this revision. */
  #highest: Revision = Infinity;

  constructor(revisions: readonly Revision[], signal: AbortSignal) {
    this.#wanted = new Set(revisions);
    this.#signal = signal;
  }

  /** Rejects if a file cannot be read, or when the signal aborts; `found` is then incomplete. */
  async run(path: string): Promise<void> {
    for (const file of await searchableLogs(path)) {
      if (this.#wanted.size === 0) return;
      await this.#searchFile(file).catch(ifRotated);
      for (const revision of this.#wanted)
        if (revision > this.#highest) this.#wanted.delete(revision);
    }
  }

  /** Fills `writes`. Rejects as {@link run} does. */
  async runByKey(path: string, search: KeySearch): Promise<void> {
    this.#highest = search.maxRevision;
    for (const file of await searchableLogs(path)) {
      const oldest = this.writes[search.limit - 1]?.change?.revision ?? 0;
      if (oldest >= this.#highest) return;
      await this.#searchFileByKey(file, search).catch(ifRotated);
    }
  }

  async #searchFileByKey(path: string, search: KeySearch): Promise<void> {
    const highest = this.#highest;
    const hint = hintOf(search);
    let first: Revision | undefined;
    for await (const text of this.#wholeLines(path)) {
      first ??= this.#begin(text);
      if ((first ?? 0) - OVERLAP > highest) return;
      const found = linesWith(hint, text)
        .flatMap((line) => writesIn(line, highest, search))
        .toArray();
      if (found.length > 0) this.writes = newestWrites([...found, ...this.writes], search.limit);
    }
  }

  async #searchFile(path: string): Promise<void> {
    let first: Revision | undefined;
    const here = (): Revision[] =>
      [...this.#wanted].filter((revision) => revision >= (first ?? 0) - OVERLAP);
    for await (const text of this.#wholeLines(path)) {
      first ??= this.#begin(text);
      this.#scan(text);
      if (first !== undefined && (!isCompressedLog(path) || here().length === 0)) break;
    }
    if (first === undefined || isCompressedLog(path)) return;
    const file = await open(path);
    try {
      for (const revision of here())
        if (this.#wanted.has(revision)) await this.#bisect(file, revision);
    } finally {
      await file.close();
    }
  }

  /** Returns the first revision in `text`, which is the first of its file. */
  #begin(text: string): Revision | undefined {
    const found = REVISION.exec(text);
    if (found === null) return undefined;
    const first = Number(found[1]);
    this.#highest = Math.min(this.#highest, REWOUND.test(text) ? first : first + OVERLAP);
    return first;
  }

  async *#wholeLines(path: string): AsyncIterable<string> {
    const file = createReadStream(path, { signal: this.#signal });
    const input: Readable = isCompressedLog(path)
      ? pipeline(file, createGunzip({ chunkSize: WINDOW_BYTES / 2 }), () => undefined)
      : file;
    let rest = '';
    for await (const chunk of input.setEncoding('utf8') as AsyncIterable<string>) {
      const end = chunk.lastIndexOf('\n') + 1;
      if (end > 0) yield rest + chunk.slice(0, end);
      rest = ((end > 0 ? '' : rest) + chunk.slice(end)).slice(0, WINDOW_BYTES);
    }
  }

  async #bisect(file: FileHandle, revision: Revision): Promise<void> {
    let [low, high] = [0, (await file.stat()).size];
    // The offset of a line with this revision or a higher one, which `high` may be far below.
    let reached = high;
    while (high - low > PROBE_BYTES) {
      const middle = Math.floor((low + high) / 2);
      const next = await this.#nextRevision(file, middle, high);
      if (next !== undefined && next.revision < revision) low = next.offset;
      else [high, reached] = [middle, next?.offset ?? reached];
    }
    for (const offset of [low, reached])
      if (this.#wanted.has(revision))
        this.#scan(
          (await bytesAt(file, Math.max(0, offset - WINDOW_BYTES / 4), WINDOW_BYTES)).toString(),
        );
  }

  /** Denials and renewals have no revision, and can fill any part of a file. */
  async #nextRevision(file: FileHandle, from: number, end: number) {
    for (let at = from, length = PROBE_BYTES; at < end; at += length, length = WINDOW_BYTES) {
      this.#signal.throwIfAborted();
      const found = REVISION.exec((await bytesAt(file, at, length + 64)).toString('latin1'));
      if (found !== null) return { revision: Number(found[1]), offset: at + found.index };
    }
    return undefined;
  }

  #scan(text: string): void {
    for (const { 1: digits, index } of text.matchAll(CHANGE)) {
      const revision = Number(digits);
      if (!this.#wanted.has(revision)) continue;
      const line = parsed(text.slice(text.lastIndexOf('\n', index) + 1, text.indexOf('\n', index)));
      if (line === undefined) continue;
      this.#wanted.delete(revision);
      this.found.push(changeOf(line, revision));
    }
  }
}

export function newestWrites(writes: readonly AuditedWrite[], limit: number): AuditedWrite[] {
  return writes
    .toSorted((a, b) => (b.change?.revision ?? 0) - (a.change?.revision ?? 0))
    .slice(0, limit);
}

function changeOf(line: Line, revision: Revision): AuditedChange {
  const { ts, user = line['common-name'] ?? '', remote: address, call } = line;
  return AuditedChange.create({ revision, timeMs: Date.parse(ts) || 0, user, address, call });
}

/**
 * Matches every line that can name one of `keys`, so that the others need not be parsed: it has a
 * range, or a key that begins as they all do. Of that beginning, it takes what the log does not escape.
 */
function hintOf({ key, rangeEnd }: Keys): RegExp {
  const last = rangeEnd.length === 0 ? key : rangeEnd;
  const shared = matchLength(key, 0, last, 0, Math.min(key.length, last.length));
  const [plain = ''] = /^[\w/.:-]*/.exec(latin1(key.subarray(0, shared))) ?? [];
  return new RegExp(`key:\\\\"${RegExp.escape(plain)}|range_end:`, 'g');
}

/** `text` ends with a line feed. */
function* linesWith(pattern: RegExp, text: string): Generator<string> {
  pattern.lastIndex = 0;
  for (let found = pattern.exec(text); found !== null; found = pattern.exec(text)) {
    pattern.lastIndex = text.indexOf('\n', found.index);
    yield text.slice(text.lastIndexOf('\n', found.index) + 1, pattern.lastIndex);
  }
}

/** The writes of one line that name any of `keys`, unless its revision is above `highest`. */
function writesIn(text: string, highest: Revision, keys: Keys): AuditedWrite[] {
  const [change] = text.matchAll(CHANGE);
  const revision = Number(change?.[1] ?? Infinity);
  const line = revision <= highest ? parsed(text) : undefined;
  if (line === undefined) return [];
  return loggedWrites(line)
    .filter((write) => isBelowEnd(write.key, keys) && isBelowEnd(keys.key, write))
    .map((write) => ({ ...write, change: changeOf(line, revision) }));
}

type Keys = Pick<KeySearch, 'key' | 'rangeEnd'>;

function isBelowEnd(start: Uint8Array, { key, rangeEnd }: Keys): boolean {
  if (rangeEnd.length === 0) return compareBytes(start, key) <= 0;
  return (rangeEnd.length === 1 && rangeEnd[0] === 0) || compareBytes(start, rangeEnd) < 0;
}

/**
 * The line with which a new file must begin if the log ends with a revision above `current`. Its earlier
 * lines above that revision then belong to data that no longer exists.
 */
export async function rewoundLine(path: string, current: Revision): Promise<string | undefined> {
  const file = (await stat(path)).isFile() ? await open(path) : undefined;
  if (file === undefined) return undefined;
  try {
    const tail = await bytesAt(
      file,
      Math.max(0, (await file.stat()).size - WINDOW_BYTES),
      WINDOW_BYTES,
    );
    const last = [...tail.toString('latin1').matchAll(new RegExp(REVISION, 'g'))].at(-1);
    const previous = Number(last?.[1] ?? 0);
    const fields = { ts: new Date().toISOString(), event: 'rewound', revision: current, previous };
    return previous > current ? `${JSON.stringify(fields)}\n` : undefined;
  } finally {
    await file.close();
  }
}

/** Reading a pipe would take the lines from its reader. */
async function searchableLogs(path: string): Promise<string[]> {
  const isOther = await stat(path).then((found) => !found.isFile(), ifRotated);
  if (isOther === true)
    throw new RpcError('FailedPrecondition', 'its audit log is not a regular file');
  return retainedLogs(path);
}

/** Undefined for a line that a full disk or the window has cut off. */
function parsed(line: string): Line | undefined {
  try {
    return JSON.parse(line) as Line;
  } catch {
    return undefined;
  }
}

/** Rotation may remove a file after it was listed. */
function ifRotated(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  return undefined;
}

async function bytesAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
}
