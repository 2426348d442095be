/**
 * Finds the calls that created some revisions in a member's audit log and its rotated files. Revisions
 * rise through the files, so each is looked for in one file by bisection. A compressed file is read once.
 */
import { createReadStream } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { Revision } from '../../../base/ids.ts';
import { AuditedChange, type KeyChange } from '../../../pb/index.ts';
import { isCompressedLog, retainedLogs } from '../../../server/platform/logging/rotating-file.ts';
import { leaseText } from '../../../server/request-log/audit-log.ts';

const PROBE_BYTES = 16 * 1024;
/** Read around the offset that bisection finds, since threads log slightly out of order. */
const WINDOW_BYTES = 512 * 1024;
/** By how many revisions lines can be out of order. */
const OVERLAP = 2000;
/** A client's text cannot contain this, since its quotes are escaped. */
const REVISION = /,"revision":([1-9]\d*),/;
const CHANGE = /,"revision":(\d+),(?:"changed":true|"lease":"([0-9a-f]+)")/g;

interface Line {
  readonly ts: string;
  readonly user?: string;
  readonly 'common-name'?: string;
  readonly remote: string;
  readonly call: string;
}

export class AuditSearch {
  readonly found: AuditedChange[] = [];
  readonly #wanted: Map<Revision, KeyChange>;
  readonly #signal: AbortSignal;

  constructor(changes: readonly KeyChange[], signal: AbortSignal) {
    this.#wanted = new Map(changes.map((change) => [change.revision, change]));
    this.#signal = signal;
  }

  /** Rejects if a file cannot be read, or when the signal aborts; `found` is then incomplete. */
  async run(path: string): Promise<void> {
    // The first revision of the next newer file that has any.
    let end = Infinity;
    for (const file of await retainedLogs(path)) {
      if (this.#wanted.size === 0) return;
      const first = await this.#searchFile(file, end).catch(ifRotated);
      end = first ?? end;
      // A revision may be in the file before the one that begins with it.
      for (const revision of this.#wanted.keys())
        if (revision > end + OVERLAP) this.#wanted.delete(revision);
    }
  }

  /** Resolves to the file's first revision. */
  async #searchFile(path: string, end: Revision): Promise<Revision | undefined> {
    let first: Revision | undefined;
    const here = (): Revision[] =>
      [...this.#wanted.keys()].filter(
        (revision) => revision >= (first ?? 0) - OVERLAP && revision <= end + OVERLAP,
      );
    for await (const text of this.#wholeLines(path)) {
      first ??= revisionIn(text);
      if (first === undefined) continue;
      this.#scan(text);
      if (!isCompressedLog(path) || here().length === 0) break;
    }
    if (first === undefined || isCompressedLog(path)) return first;
    const file = await open(path);
    try {
      for (const revision of here())
        if (this.#wanted.has(revision)) await this.#bisect(file, revision);
    } finally {
      await file.close();
    }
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
    this.#signal.throwIfAborted();
    let [low, high] = [0, (await file.stat()).size];
    while (high - low > PROBE_BYTES) {
      const middle = Math.floor((low + high) / 2);
      const text = await textAt(file, middle, PROBE_BYTES);
      // Failed calls have no revision, and can fill a probe.
      const found = revisionIn(text) ?? revisionIn(await textAt(file, middle, WINDOW_BYTES));
      if (found !== undefined && found < revision) low = middle;
      else high = middle;
    }
    this.#scan(await textAt(file, Math.max(0, low - WINDOW_BYTES / 4), WINDOW_BYTES));
  }

  /** The line of a revocation has no `changed`, so it is recognized by the lease that the key had. */
  #scan(text: string): void {
    for (const { 1: revision, 2: lease, index } of text.matchAll(CHANGE)) {
      const change = this.#wanted.get(Number(revision));
      if (change === undefined || (lease !== undefined && lease !== leaseText(change.lease)))
        continue;
      const line = parsed(text.slice(text.lastIndexOf('\n', index) + 1, text.indexOf('\n', index)));
      if (line === undefined || (lease !== undefined && !line.call.endsWith('/LeaseRevoke')))
        continue;
      this.#wanted.delete(change.revision);
      const { ts, user = line['common-name'] ?? '', remote: address, call } = line;
      this.found.push(
        AuditedChange.create({
          revision: change.revision,
          timeMs: Date.parse(ts) || 0,
          user,
          address,
          call,
        }),
      );
    }
  }
}

function revisionIn(text: string): Revision | undefined {
  const found = REVISION.exec(text);
  return found === null ? undefined : Number(found[1]);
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

async function textAt(file: FileHandle, position: number, length: number): Promise<string> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
  return buffer.toString('utf8', 0, bytesRead);
}
