/**
 * Binds the verdict in `provenance.json` to the backend that it is about (DIVERGE-I4). The mark is
 * a row of bucket `own`, which no snapshot or export contains. So if etcd or an earlier version
 * replaces the backend without updating `provenance.json`, the missing mark shows that.
 */
import { Bucket } from '../../../base/ports/backend.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import type { StateData } from '../state/state-data.ts';
import type { Findings } from './findings.ts';
import type { Provenance } from './provenance.ts';

const MARK_KEY = utf8Bytes('outvoted');

/** Resolves when the mark is durable. */
export function writeVerdictMark({ buffer }: StateData): Promise<void> {
  buffer.put(Bucket.own, MARK_KEY, Uint8Array.of(1));
  return buffer.flush();
}

/**
 * The findings with which a member starts. If the mark is missing, the backend was replaced, but
 * its content may be the same. The verdict then becomes a tie, which KV hashes decide.
 */
export function storedFindings({ record, findings }: Provenance, { backend }: StateData): Findings {
  const isReplaced =
    findings.outvotedBy.length > 0 &&
    record.hasVerdictMark === true &&
    backend.getSync(Bucket.own, MARK_KEY) === undefined;
  return isReplaced ? { outvotedBy: [], undecided: findings.outvotedBy } : findings;
}
