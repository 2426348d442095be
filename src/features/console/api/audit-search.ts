/** Finds the call that created a revision in this member's audit log, by bisection. */
import { type FileHandle, open } from 'node:fs/promises';
import type { Revision } from '../../../base/ids.ts';

const PROBE_BYTES = 16 * 1024;
/** Read around the offset that bisection finds, since threads log slightly out of order. */
const WINDOW_BYTES = 512 * 1024;

export interface AuditedChange {
  readonly ts: string;
  readonly user?: string;
  readonly remote: string;
  readonly call: string;
}

/**
 * Reads less than 1 MiB of the current file. Undefined if the line is missing or unreadable. The
 * revocation of `lease` also matches: its line has no `changed` field.
 */
export async function auditedChange(
  path: string,
  revision: Revision,
  lease = 0n,
): Promise<AuditedChange | undefined> {
  let file: FileHandle | undefined;
  try {
    file = await open(path);
    let [low, high] = [0, (await file.stat()).size];
    while (high - low > PROBE_BYTES) {
      const middle = Math.floor((low + high) / 2);
      const found = /,"revision":([1-9]\d*),/.exec(await textAt(file, middle, PROBE_BYTES));
      if (found !== null && Number(found[1]) < revision) low = middle;
      else high = middle;
    }
    const text = await textAt(file, Math.max(0, low - WINDOW_BYTES / 4), WINDOW_BYTES);
    const revocation = new RegExp(
      `/LeaseRevoke",.*"request":"ID:${lease} ?","revision":${revision},"code":"OK"`,
    );
    const line = text
      .split('\n')
      .find(
        (one) => one.includes(`,"revision":${revision},"changed":true,`) || revocation.test(one),
      );
    return line === undefined ? undefined : (JSON.parse(line) as AuditedChange);
  } catch {
    return undefined;
  } finally {
    await file?.close();
  }
}

async function textAt(file: FileHandle, position: number, length: number): Promise<string> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
  return buffer.toString('utf8', 0, bytesRead);
}
