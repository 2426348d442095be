/** How much history auto-compaction keeps: `--auto-compaction-mode` and `-retention`. */
import { ConfigError } from './errors.ts';
import { nanosecondsToMs, quoted, readDuration } from './go-values.ts';
import { choiceHint } from './value-hints.ts';

/** The history to keep: a period of time, or a number of revisions. */
export type CompactionRetention =
  | { readonly mode: 'periodic'; readonly periodMs: number }
  | { readonly mode: 'revision'; readonly revisions: number };

/** A number without a unit: hours or revisions, depending on the mode. */
const PLAIN_COUNT = /^\+?\d+$/;
const COUNT_MAX = 2n ** 63n - 1n;
const HOUR_MS = 3_600_000;
const RETENTION_HINT =
  'expected a number of hours or a duration such as 30m or 72h; in revision mode, a number of revisions';

/**
 * Parses the two flags; undefined if auto-compaction is disabled. Throws CONFIG_INVALID with etcd's
 * messages. Also rejects a negative duration, with which etcd would compact in a busy loop.
 */
export function autoCompactionRetention(
  mode: string,
  retention: string,
): CompactionRetention | undefined {
  if (mode !== 'periodic' && mode !== 'revision') {
    const message =
      mode === ''
        ? 'undefined auto-compaction-mode'
        : `unknown auto-compaction-mode ${quoted(mode)}`;
    throw invalid(message).withHint(choiceHint(['periodic', 'revision'], mode));
  }
  const count = retention === '' ? 0 : countOf(retention);
  const nanoseconds = count === undefined ? durationOf(retention) : 0n;
  if (nanoseconds < 0n) throw invalid('--auto-compaction-retention must not be negative');
  if (mode === 'revision') {
    // etcd quirk: in this mode, a duration's nanoseconds are used as the number of revisions.
    const revisions = count ?? Number(nanoseconds);
    return revisions === 0 ? undefined : { mode, revisions };
  }
  const periodMs = count === undefined ? nanosecondsToMs(nanoseconds) : count * HOUR_MS;
  return periodMs === 0 ? undefined : { mode, periodMs };
}

/** The count in `retention`; undefined for other text, which may be a duration. */
function countOf(retention: string): number | undefined {
  if (!PLAIN_COUNT.test(retention)) return undefined;
  const count = BigInt(retention.replace('+', ''));
  return count <= COUNT_MAX ? Number(count) : undefined;
}

function durationOf(retention: string): bigint {
  try {
    return readDuration(retention);
  } catch (error) {
    const reason = error instanceof ConfigError ? error.message : retention;
    throw invalid(`error parsing CompactionRetention: ${reason}`).withHint(RETENTION_HINT);
  }
}

function invalid(message: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', message);
}
