/** Episodes in which clients rotate over all members, as etcd's Go client does, through one fault. */
import { defined } from '../../../src/base/assert.ts';
import { writeAsRoot } from '../clients/write-as-root.ts';
import { SimulationError } from '../cluster/simulation-error.ts';
import { revokeLeases } from '../run/convergence.ts';
import type { Episode } from '../run/episode.ts';
import { PREDICTABLE } from '../run/episode.ts';
import type { Run } from '../run/run.ts';
import type { Choices } from '../run/traits.ts';
import { USUAL_LIMITS } from '../run/traits.ts';
import { checkExactlyOnce, checkUnnoticed } from './check-redirection.ts';
import { FAULTS, type Fault, type Setting } from './faults.ts';
import { CALL_TIMEOUT_MS, LEASE_TTL_S, Workload } from './workload.ts';

const FAULT_MS = 7000;
/** Watch streams of the client that has only the sick member. */
const STRANDED_WATCHES = 20;
/** Attempts of that client during the fault: a dozen for each of three trials, and as many for its put. */
const STRANDED_ATTEMPTS_MAX = 80;
/** Without a quorum: attempts per call of the client with all endpoints. */
const ATTEMPTS_PER_CALL_MAX = 15;

const needs: Choices = {
  ...PREDICTABLE,
  ...USUAL_LIMITS,
  electionTicks: [10],
  preVote: [true],
  legacy: [false],
  redirectClients: [true],
  fastLeaseKeepAlive: [true],
  // With the smaller limit, a member gets as far ahead of a hung disk as it may.
  backendBatchLimit: [100, 10_000],
};

export const REDIRECT_EPISODES = Object.entries(FAULTS).map(
  ([name, fault]): Episode => ({
    name: `all endpoints, ${name}`,
    load: 'own',
    needs,
    run: (run) => play(run, fault),
  }),
);

async function play(run: Run, fault: Fault): Promise<void> {
  const { cluster, random, figures } = run;
  const electionsMs: number[] = [];
  run.listeners.add({ elected: () => electionsMs.push(cluster.time.nowMs) });
  const setting = prepare(run);
  const { sick, leader } = setting;
  const workload = new Workload(run);
  const first = leader.process.member.store.currentRevision + 1;
  const client = await startClients(workload, run, first);
  const stranded = workload.connect([sick.host]);
  const strandedWorkload = new Workload(run);
  for (let count = 0; count < STRANDED_WATCHES; count++) strandedWorkload.watch(stranded, first);
  const load = client.host.time.every(random.pick([25, 50, 100]), () => {
    const kinds = random.chance(500) ? (['put', 'get'] as const) : (['get', 'put'] as const);
    for (const kind of kinds) workload.calls.push(workload.send(client, kind));
  });
  await cluster.pass(500 + random.upTo(500));

  cluster.trace.note(`fault: ${sick.name} is sick, ${leader.name} leads`);
  const faultMs = cluster.time.nowMs;
  const end = fault.inject(setting);
  await cluster.pass(FAULT_MS - CALL_TIMEOUT_MS);
  const patient = workload.send(stranded, 'put', 4 * CALL_TIMEOUT_MS);
  await cluster.pass(CALL_TIMEOUT_MS);
  const found = checkRestraint(fault, setting, workload);
  if (stranded.attempts > STRANDED_WATCHES + STRANDED_ATTEMPTS_MAX)
    found.push(`storm: ${stranded.attempts} attempts of a client with one endpoint`);
  end();
  await cluster.pass(2000);
  load.cancel();
  await cluster.pass(CALL_TIMEOUT_MS);

  const last = Math.max(
    ...cluster.machines.map(({ process }) => process.member.store.currentRevision),
  );
  const electionMs = electionsMs.find((ms) => ms > faultMs);
  const outcome = patient.outcome ?? 'deadline';
  if (
    typeof outcome === 'object' &&
    'message' in outcome &&
    outcome.message.includes('no connection')
  )
    found.push('stranded: a client with one endpoint ran out of attempts');
  found.push(
    ...checkExactlyOnce(workload, [...workload.calls, patient], first, last),
    ...checkExactlyOnce(strandedWorkload, [], first, last),
    ...checkUnnoticed(workload, { kind: fault.kind, faultMs, electionMs }),
  );
  if (found.length > 0)
    throw new SimulationError(`the fault at ${faultMs}: ${found.slice(0, 4).join('\n')}`);
  for (const { process } of cluster.machines)
    figures.add('redirected calls', process.member.redirection.redirectedCalls);
  await revokeLeases(run);
}

function prepare({ cluster, random }: Run): Setting {
  for (const { process } of cluster.machines) {
    process.setSyncLatency(1, 5);
    process.member.redirection.redirectedCalls = 0;
  }
  const leader = defined(cluster.leaders[0], 'a member leads');
  const sick = random.chance(400)
    ? leader
    : random.pick(cluster.machines.filter((other) => other !== leader));
  return { cluster, leader, sick, cutKind: random.pick(['silent', 'silent', 'refused'] as const) };
}

/** Gives each member a watch and a keep-alive stream. Returns the client for the calls, which has a watch too. */
async function startClients(workload: Workload, { cluster, state, leader }: Run, revision: number) {
  const { hosts } = cluster;
  for (const at of hosts.keys()) {
    const grant = { ID: state.freshLease(), TTL: LEASE_TTL_S };
    await cluster.settled(writeAsRoot(leader, 'leaseGrant', grant));
    workload.watch(workload.connect(hosts, at), revision);
    workload.keepAlive(workload.connect(hosts, at), grant.ID);
  }
  const client = workload.connect(hosts);
  for (const _ of hosts) workload.watch(client, revision);
  return client;
}

function checkRestraint(
  { kind }: Fault,
  { cluster }: Setting,
  { clients, calls }: Workload,
): string[] {
  const attempts = Math.max(...clients.map((client) => client.attempts));
  if (kind === 'no quorum' && attempts > ATTEMPTS_PER_CALL_MAX * calls.length)
    return [`storm: ${attempts} attempts for ${calls.length} calls`];
  return cluster.machines
    .filter(({ process }) => kind === 'no better' && process.member.redirection.redirectedCalls > 0)
    .map(({ name }) => `needless-redirection: by ${name}`);
}
