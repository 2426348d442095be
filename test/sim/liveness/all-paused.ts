/** All members pause, as on one suspended host. The rule `pause-blamed`: none holds that against another. */
import { fromLatin1 } from '../../../src/base/bytes.ts';
import * as pb from '../../../src/pb/index.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { SimulationError } from '../cluster/simulation-error.ts';
import { call, idOf } from '../planned/episodes.ts';
import { revokeLeases } from '../run/convergence.ts';
import { type Episode, PREDICTABLE } from '../run/episode.ts';
import type { Run } from '../run/run.ts';
import { USUAL_LIMITS } from '../run/traits.ts';
import { HEALTHY_SYNC_MS_MAX, HEALTHY_SYNC_MS_MIN } from './scenarios.ts';

const key = fromLatin1('_paused');
const LEASE = 3_000_000n;
const LEASE_TTL_S = 5;
/** Below and above the timeouts of streams and of requests, and the lease's TTL. */
const PAUSES_MS = [3000, 6000, 13_000, 13_000];

export const ALL_PAUSED: Episode = {
  name: 'all paused',
  load: 'own',
  needs: { ...PREDICTABLE, ...USUAL_LIMITS, electionTicks: [10] },
  run: play,
};

async function play(run: Run): Promise<void> {
  const { cluster, random, options, electionMs } = run;
  const { machines, control } = cluster;
  const problems = new Set<string>();
  const calls: Promise<unknown>[] = [];
  const send = (at: SimMachine): void => {
    for (const sent of [
      call(at, 'KV/Put', pb.PutRequest, { key, lease: LEASE }),
      call(at, 'KV/Range', pb.RangeRequest, { key }),
      call(at, 'Lease/LeaseTimeToLive', pb.LeaseTimeToLiveRequest, { ID: LEASE }),
    ])
      calls.push(sent.catch(({ message }: Error) => problems.add(`${at.name}: ${message}`)));
  };
  for (const { process } of machines)
    process.setSyncLatency(HEALTHY_SYNC_MS_MIN, HEALTHY_SYNC_MS_MAX);
  await run.until(
    'a connection between all members',
    () => !contactsOf(machines).includes(undefined),
  );
  const grant = { ID: LEASE, TTL: LEASE_TTL_S };
  await cluster.settled(
    call(random.pick(machines), 'Lease/LeaseGrant', pb.LeaseGrantRequest, grant),
  );
  const contacts = contactsOf(machines).join();
  const { term } = run.leader.raft;

  machines.forEach(send);
  await cluster.pass(random.upTo(HEALTHY_SYNC_MS_MAX));
  cluster.trace.note('fault: all members pause');
  for (const { host } of machines) host.time.pause();
  for (const machine of machines) machine.host.time.arrive(0, () => send(machine));
  await cluster.pass(random.pick(PAUSES_MS));
  for (const { host } of machines)
    control.after(random.upTo(options.heartbeatIntervalMs), () => host.time.resume());

  const watching = control.every(options.heartbeatIntervalMs / 2, () => {
    for (const { name, process } of machines) {
      if (process.member.health.disk.stall !== undefined) problems.add(`${name} reports a stall`);
      if (process.member.raft.term > term) problems.add(`${name} sees an election`);
    }
  });
  await cluster.pass(electionMs);
  // These puts fail if the lease has expired.
  machines.forEach(send);
  await cluster.settled(Promise.all(calls));
  watching.cancel();
  if (contactsOf(machines).join() !== contacts) problems.add('a stream has timed out');
  if (problems.size > 0) throw new SimulationError(`pause-blamed: ${[...problems].join('; ')}`);
  await revokeLeases(run);
}

/** Since when each member has been connected to each other. */
function contactsOf(machines: readonly SimMachine[]): (number | undefined)[] {
  return machines.flatMap((from) =>
    machines.filter((to) => to !== from).map((to) => from.host.transport?.activeSince(idOf(to))),
  );
}
