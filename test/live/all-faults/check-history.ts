/** Gives the history of real clients to the simulator's checkers. */
import assert from 'node:assert/strict';
import { checkByRevision } from '../../sim/check/by-revision.ts';
import { checkBySearch } from '../../sim/check/by-search.ts';
import { Compactions, checkCompactions } from '../../sim/check/compactions.ts';
import type { Change, Operation, Violation } from '../../sim/check/history.ts';
import { checkLeaseKeys, expiryFacts } from '../../sim/check/lease-keys.ts';
import { checkLeases } from '../../sim/check/leases.ts';
import { partsOf } from '../../sim/check/request-effect.ts';
import { includes } from '../../sim/check/span.ts';
import { checkSubscription } from '../../sim/check/subscription-check.ts';
import { Timeline } from '../../sim/check/timeline.ts';
import { sightingsOf } from '../../sim/check/watch-check.ts';
import type { Subscription, WatchEvent } from '../../sim/check/watch-history.ts';
import { HOT } from './load.ts';
import type { Recording } from './recording.ts';

/** All processes share one clock. A busy machine can delay an expiry by any time. */
const LEASE_BOUNDS = { earlyMs: 10, lateMs: Infinity, renewalsMs: [] };
const VIOLATIONS_SHOWN = 5;
const VIOLATION_CHARACTERS_MAX = 1500;

export interface CheckOptions {
  /** A subscription to all keys that has received every revision. */
  readonly witness: Subscription;
  readonly subscriptions: readonly Subscription[];
  /** Every subscription must have reached this revision. */
  readonly watchedRevision: number;
  readonly checksLeaseTimes: boolean;
  /** Whether the watches ran at etcd; see `WatchTruth`. */
  readonly readsPreviousLate: boolean;
}

export interface Verified {
  /** Only those with a successful response. */
  readonly operations: number;
  readonly revisions: number;
  readonly watchEvents: number;
  readonly expiries: number;
  /** Searches that reached their step limit. The check by revision covers their operations too. */
  readonly undecided: number;
  readonly checkMs: number;
}

export function checkHistory(recording: Recording, options: CheckOptions): Verified {
  const startMs = performance.now();
  const operations = recording.recorder.history();
  const subscriptions = [options.witness, ...options.subscriptions];
  const timeline = timelineOf(options.witness);
  const sightings = subscriptions.flat().flatMap(sightingsOf);
  const { violations, causes } = checkByRevision(operations, timeline, sightings);
  const truth = {
    timeline,
    compactions: new Compactions(operations),
    readsPreviousLate: options.readsPreviousLate,
  };
  const expiries = expiryFacts(causes, (revision) => recording.seenMs[revision] ?? Infinity);
  const leaseFacts = options.checksLeaseTimes ? [...recording.leaseFacts, ...expiries] : [];
  assertNone([
    ...violations,
    ...checkCompactions(operations, sightings),
    ...subscriptions.flatMap((one) => checkSubscription(one, truth, options.watchedRevision)),
    ...checkLeaseKeys(operations, timeline),
    ...checkLeases(leaseFacts, LEASE_BOUNDS),
  ]);
  // The search copies its state at each write, which only a few keys allow.
  const hot = operations.filter(isHot);
  const searched = checkBySearch(hot, { stepsMax: 50_000 + 3 * hot.length, causes });
  assertNone(searched.violations);
  return {
    operations: operations.filter(({ outcome }) => outcome.kind === 'answered').length,
    revisions: timeline.revisions.length,
    watchEvents: subscriptions.reduce((sum, one) => sum + eventsOf(one).length, 0),
    expiries: expiries.length,
    undecided: searched.undecided.length,
    checkMs: Math.round(performance.now() - startMs),
  };
}

/**
 * The witness is not trusted: each revision must follow from the one before, have a cause among the
 * operations, and agree with every response.
 */
function timelineOf(witness: Subscription): Timeline {
  const revisions: { revision: number; changes: Change[] }[] = [];
  for (const event of eventsOf(witness)) {
    const last = revisions.at(-1);
    if (last?.revision === event.revision) last.changes.push(event);
    else revisions.push({ revision: event.revision, changes: [event] });
  }
  return new Timeline(revisions);
}

function eventsOf(subscription: Subscription): WatchEvent[] {
  return subscription.flatMap(({ responses }) =>
    responses.flatMap((response) => (response.kind === 'events' ? response.events : [])),
  );
}

function isHot({ request }: Operation): boolean {
  return partsOf(request).some((part) =>
    includes(HOT, part.kind === 'put' ? part.key : part.span.from),
  );
}

function assertNone(violations: readonly Violation[]): void {
  const lines = violations
    .slice(0, VIOLATIONS_SHOWN)
    .map(({ rule, text }) => `${rule}: ${text.slice(0, VIOLATION_CHARACTERS_MAX)}`);
  assert.ok(violations.length === 0, `${violations.length} violations; ${lines.join('\n')}`);
}
