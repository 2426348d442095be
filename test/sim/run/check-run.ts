/** Checks what the clients of a run saw against one another and against what really happened. */

import { AlarmAction, AlarmType } from '../../../src/pb/index.ts';
import { ROW_PREFIX } from '../../../src/v2/index.ts';
import { contentOf } from '../../support/restored.ts';
import { checkAuth } from '../check/auth.ts';
import { checkByRevision } from '../check/by-revision.ts';
import { checkBySearch } from '../check/by-search.ts';
import { Compactions, checkCompactions } from '../check/compactions.ts';
import type { Violation } from '../check/history.ts';
import { checkKeyListings, checkLeaseKeys } from '../check/lease-keys.ts';
import { checkLeases } from '../check/leases.ts';
import { checkHolders } from '../check/locks.ts';
import { checkSubscription } from '../check/subscription-check.ts';
import { Timeline } from '../check/timeline.ts';
import { sightingsOf } from '../check/watch-check.ts';
import { LEASE_TTL_MS_MAX } from '../clients/lease-client.ts';
import { isUnrecorded } from '../clients/workload-state.ts';
import { SimulationError } from '../cluster/simulation-error.ts';
import type { Clients } from './clients.ts';
import { CLOCK_RATE_MAX } from './configuration.ts';
import { EXPIRE_MS } from './convergence.ts';
import type { Run } from './run.ts';

/** So many violations of each rule are shown: the first ones say most. */
const SHOWN_MAX = 3;
/** Steps of a search before it is given up, for each key and for the whole store. */
const SEARCH_STEPS_MAX = 200_000;

export async function checkHistories(run: Run, clients: Clients): Promise<void> {
  assertNone([
    ...checkOperations(run, clients),
    ...checkLessees(run, clients),
    ...checkUsers(run, clients),
    ...(await checkContent(run, clients)),
  ]);
}

export function assertNone(violations: readonly Violation[]): void {
  if (violations.length > 0) throw new SimulationError(textOf(violations));
}

function checkOperations(
  { recorder, cluster, figures }: Run,
  { watchers, inspectors, contenders }: Clients,
): Violation[] {
  const operations = recorder.history();
  const timeline = Object.assign(new Timeline(cluster.monitor.revisions), { isUnrecorded });
  const compactions = new Compactions(operations);
  const sightings = watchers.flatMap(({ sessions }) => sessions.flatMap(sightingsOf));
  const { violations, causes } = checkByRevision(operations, timeline, sightings);
  const searched = checkBySearch(operations, { stepsMax: SEARCH_STEPS_MAX, causes });
  const listings = inspectors.flatMap((inspector) => inspector.listings);
  const holders = contenders.flatMap(({ facts }) => facts);
  figures.add('listed keys of leases', listings.flatMap(({ keys }) => keys).length);
  figures.add('holders of locks', holders.length);
  figures.add('undecided searches', searched.undecided.length);
  return [
    ...violations,
    ...checkCompactions(operations, sightings),
    ...watchers.flatMap(({ sessions }) =>
      checkSubscription(sessions, { timeline, compactions }, timeline.last),
    ),
    ...checkLeaseKeys(operations, timeline),
    ...checkKeyListings(listings, timeline),
    ...checkHolders(holders, timeline),
    ...searched.violations,
  ];
}

/** An episode may delay each expiry by its duration. Those of `liveness/` have tighter bounds. */
function checkLessees({ recoveriesMs }: Run, { lessees, requests }: Clients): Violation[] {
  const durationsMs = recoveriesMs.map((ms, at) => ms - (recoveriesMs[at - 1] ?? 0));
  const facts = lessees.flatMap((lessee) => lessee.facts);
  const known = new Set(facts.map(({ lease }) => lease));
  // Apply rejects a revocation while any member has a CORRUPT alarm.
  const corrupt = new Set<bigint>();
  for (const { logged, atMs } of requests) {
    if (logged.kind === 'leaseRevoke' && known.has(logged.request.ID) && corrupt.size === 0)
      facts.push({ lease: logged.request.ID, kind: 'gone', atMs });
    if (logged.kind !== 'alarm' || logged.request.alarm !== AlarmType.CORRUPT) continue;
    if (logged.request.action === AlarmAction.ACTIVATE) corrupt.add(logged.request.memberID);
    if (logged.request.action === AlarmAction.DEACTIVATE) corrupt.delete(logged.request.memberID);
  }
  return checkLeases(facts, {
    earlyMs: LEASE_TTL_MS_MAX * (CLOCK_RATE_MAX - 1),
    lateMs: Math.max(0, ...durationsMs) + EXPIRE_MS,
    renewalsMs: recoveriesMs,
  });
}

function checkUsers(
  { cluster, figures }: Run,
  { users, requests, authStates }: Clients,
): readonly Violation[] {
  const calls = users.flatMap((user) => user.calls);
  const { revisions } = cluster.monitor;
  const { violations, refused } = checkAuth({
    requests,
    revisions,
    calls,
    seen: [...authStates.values()],
  });
  for (const { isAllowed } of calls) figures.add(isAllowed ? 'calls allowed' : 'calls denied', 1);
  figures.add('writes with an old auth revision', refused.stale);
  return violations;
}

/** The acknowledged writes that are in no history. */
async function checkContent(
  { cluster, leader, acknowledged, figures }: Run,
  { v2 }: Clients,
): Promise<Violation[]> {
  const content = await cluster.settled(contentOf(leader.store));
  const nodes = v2?.created.map((path) => `${ROW_PREFIX}node${path}`) ?? [];
  figures.add('acknowledged writes', acknowledged.size);
  figures.add('v2 writes', nodes.length);
  return [
    ...[...acknowledged.keys()].filter((key) => content.get(key) !== acknowledged.get(key)),
    ...nodes.filter((key) => !content.has(key)),
  ].map((key) => ({ rule: 'durable', text: `${key} is lost` }));
}

function textOf(violations: readonly Violation[]): string {
  const shown = [...new Set(violations.map(({ rule }) => rule))]
    .flatMap((name) => violations.filter(({ rule }) => rule === name).slice(0, SHOWN_MAX))
    .map(({ rule, text }) => `${rule}: ${text}`);
  const more = violations.length - shown.length;
  return [...shown, ...(more > 0 ? [`and ${more} more`] : [])].join('\n');
}
