/**
 * Where we answer otherwise than a real etcd, with the lines of etcd that it is about, and everything a
 * comparison rewrites before it compares. Any other difference fails. `DIFFERENCES.md` says
 * what bounds each of them, or which clients were checked.
 *
 * Rewritten for etcdctl: lease ids (`run-script.ts`, withoutIds), remaining seconds and order of the keys of
 * a lease, the duration that `endpoint health` prints, and ids of members that were added, with the order
 * that follows from them (`etcdctl-script.ts`, `membership.live.test.ts`); in etcdctl's own log lines the
 * time, its own address and a pointer (`run-script.ts`, withoutClientNoise).
 *
 * Rewritten for raw gRPC calls: lease ids that the member chose, remaining seconds, order of the keys
 * of a lease (`grpc-calls/lease.ts`); sizes of the backend, and the raft index once alarms were looked
 * at and double spaces in `Status.errors`, which some builds of 3.7 print (`grpc-calls/member.ts`);
 * the reason why bytes are no message, and the order in which watchers of
 * one stream get the events of one revision (`run-grpc-script.ts`). Steps that 3.5 must not get, since
 * it dies or goes another way, say so where they are (`only36`).
 *
 * Random scripts (`random-script.ts`) ignore the leases of a `keys_only` range beside 3.7, which omits
 * them by mistake. Beside 3.5 and 3.6 they leave out a change of 3.7: a put that keeps its value misses
 * its lease before its key. AuthStatus, which 3.7 tells
 * everybody, is compared for root alone there (`auth-differential.live.test.ts`).
 *
 * Ranges that are sorted have at most 12 rows: etcd's sort is stable only up to there.
 */
import { etcdLine } from '../../support/processes.ts';
import type { StepOutput } from './run-script.ts';

export type OracleLine = '3.5' | '3.6' | '3.7';

const ALL_LINES: readonly OracleLine[] = ['3.5', '3.6', '3.7'];
const BEFORE_37: readonly OracleLine[] = ['3.5', '3.6'];

interface KnownDifference {
  readonly why: string;
  readonly command: RegExp;
  readonly etcd: RegExp;
  readonly ours: RegExp;
}

const KNOWN: readonly KnownDifference[] = [
  {
    why: '3.5 makes a voter of a learner whose URLs are changed',
    command: /^member list$/,
    etcd: /^ID, unstarted, , http:\/\/127\.0\.0\.1:4, , false$/m,
    ours: /^ID, unstarted, , http:\/\/127\.0\.0\.1:4, , true$/m,
  },
];

/** Whether `mine` differs from real 3.5's output just as this table says it must. */
export function expectedDifference(step: StepOutput, mine: string): boolean {
  if (etcdLine() !== '3.5') return false;
  return KNOWN.some(
    (known) =>
      known.command.test(step.command) && known.etcd.test(step.output) && known.ours.test(mine),
  );
}

/** One value in the answers to some steps that differs, exactly so. */
export interface KnownGrpcDifference {
  readonly why: string;
  readonly lines: readonly OracleLine[];
  readonly step: RegExp;
  /** A field of the answer, or `code` or `text` of a failure. */
  readonly at: string;
  /** The values; a pattern where they depend on the run. */
  readonly etcd: unknown;
  readonly ours: unknown;
  /** Some releases of those lines do not show it. */
  readonly dependsOnPatch?: boolean;
}

const SINCE_36 = 'Status says more since 3.6';

export const KNOWN_GRPC: readonly KnownGrpcDifference[] = [
  ...(
    [
      ['dbSizeQuota', '0', '2147483648'],
      ['downgradeInfo', null, { enabled: false, targetVersion: '' }],
    ] as const
  ).map(([field, etcd, ours]) => ({
    why: SINCE_36,
    lines: ['3.5'] as const,
    step: /^Maintenance\/Status /,
    at: field,
    etcd,
    ours,
  })),
  ...(
    [
      ['code', /^(undefined|3)$/, 13],
      ['text', /key is not provided/, /error unmarshalling request/],
    ] as const
  ).map(([at, etcd, ours]) => ({
    why: 'a field of the wrong wire type: 3.7 leaves it out, we refuse the request as 3.5 and 3.6 do',
    lines: ['3.7'] as const,
    step: /^KV\/(Range|Txn) \d+ bytes /,
    at,
    etcd,
    ours,
  })),
  {
    why: 'errors end without a space since 3.7',
    lines: BEFORE_37,
    step: /^Maintenance\/Status /,
    at: 'errors',
    etcd: /alarm:[A-Z]+ $/,
    ours: /alarm:[A-Z]+$/,
  },
  {
    why: 'who it is',
    lines: BEFORE_37,
    step: /^Maintenance\/Status /,
    at: 'version',
    etcd: /^3\.[56]\.\d+$/,
    ours: '3.7.5',
  },
  {
    why: 'another patch release',
    lines: ['3.7'],
    step: /^Maintenance\/Status /,
    at: 'version',
    etcd: /^3\.7\.\d+$/,
    ours: '3.7.5',
    dependsOnPatch: true,
  },
  {
    why: 'who it is',
    lines: BEFORE_37,
    step: /^Maintenance\/Status /,
    at: 'storageVersion',
    etcd: /^(3\.6\.0)?$/,
    ours: '3.7.0',
  },
  {
    why: 'HashKV tells the revision since 3.6',
    lines: ['3.5'],
    step: /^Maintenance\/HashKV /,
    at: 'hashRevision',
    etcd: '0',
    ours: /^-?\d+$/,
  },
  {
    why: 'Hash takes in the versions of the cluster and of its storage',
    lines: BEFORE_37,
    step: /^Maintenance\/Hash /,
    at: 'hash',
    etcd: /^\d+$/,
    ours: /^\d+$/,
  },
  {
    why: 'a group that ends with the number of another: 3.7 refuses it as we do, 3.6 only counts',
    lines: BEFORE_37,
    step: /^Lease\/LeaseTimeToLive 6 bytes d308ac021001$/,
    at: 'code',
    etcd: undefined,
    ours: 13,
  },
];

/** How the answer to some HTTP calls differs: patterns of status and body. */
export interface KnownHttpDifference {
  readonly why: string;
  readonly lines: readonly OracleLine[];
  readonly step: RegExp;
  readonly etcd: RegExp;
  readonly ours: RegExp;
}

const NOT_THE_SAME_TWICE = 'it is another one each time';
const FIRST_REQUEST =
  'etcd drops a first request that it cannot read, and its client waits; we say what is wrong';

export const KNOWN_HTTP: readonly KnownHttpDifference[] = [
  {
    why: NOT_THE_SAME_TWICE,
    lines: ALL_LINES,
    step: /member\/add /,
    etcd: /^200 .*"member":{"ID":"\d+",/,
    ours: /^200 .*"member":{"ID":"\d+",/,
  },
  {
    why: NOT_THE_SAME_TWICE,
    lines: ALL_LINES,
    step: /lock\/lock {}/,
    etcd: /^200 .*"key":"[\w+/]+=*"}\]$/,
    ours: /^200 .*"key":"[\w+/]+=*"}\]$/,
  },
  {
    why: 'the backends are not the same',
    lines: ALL_LINES,
    step: /maintenance\/(?:status|snapshot|hash) /,
    etcd: /^200 .*"(?:dbSize|blob|hash)":/,
    ours: /^200 .*"(?:dbSize|blob|hash)":/,
  },
  {
    why: 'HashKV tells the revision since 3.6',
    lines: ['3.5'],
    step: /hashkv/,
    etcd: /"compact_revision":"3"}\]$/,
    ours: /"compact_revision":"3","hash_revision":"\d+"}\]$/,
  },
  {
    why: 'etcd 3.5 can only go on with a downgrade that began',
    lines: ['3.5'],
    step: /downgrade {"action":"CANCEL"}/,
    etcd: /^400 .*no inflight downgrade job/,
    ours: /^200 .*"version":"3\.7"/,
  },
  {
    why: 'who it is',
    lines: ['3.6'],
    step: /downgrade {"action":"CANCEL"}/,
    etcd: /^200 .*"version":"3\.6"/,
    ours: /^200 .*"version":"3\.7"/,
  },
  {
    why: 'unknown sort options are refused since 3.6',
    lines: ['3.5'],
    step: /"sort_order":17/,
    etcd: /^200 /,
    ours: /^400 .*invalid sort option/,
  },
  {
    why: 'Go misses the characters that half a surrogate pair lacks, where text follows it',
    lines: ALL_LINES,
    step: /ud800/,
    etcd: /^400 .*proto: unexpected EOF/,
    ours: /^400 .*invalid escape code in string/,
  },
  {
    why: FIRST_REQUEST,
    lines: ALL_LINES,
    step: /\/v3\/watch /,
    etcd: /^0 "no answer"$/,
    ours: /^400 .*"code":3/,
  },
  {
    why: FIRST_REQUEST,
    lines: ALL_LINES,
    step: /keepalive/,
    etcd: /^200 \[\]$/,
    ours: /^400 .*"code":3/,
  },
];
