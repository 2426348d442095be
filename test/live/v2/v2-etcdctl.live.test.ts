/** etcdctl with `ETCDCTL_API=2` prints the same output as was recorded against etcd. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';
import { V2_ETCDCTL, V2_ETCDCTL_SKIP, V2_ETCDCTL_TIMEOUTS } from '../../support/v2/etcdctl.ts';
import { Aliases, type Step, transcript } from '../../support/v2/transcript.ts';

const FLAGS = ['--enable-v2'];
const COMMAND_TIMEOUT_MS = 60_000;
/** Clusters that are younger refuse changes of their members. */
const SETTLING_MS = 6000;

interface Printed {
  readonly command: string;
  readonly stdout: string;
  readonly stderr: string;
  readonly exit: number | null;
}

interface Side {
  readonly member: MemberProcess;
  readonly aliases: Aliases;
  /** The other members of its cluster. */
  readonly peers?: readonly MemberProcess[];
}

/** etcdctl asks any member of the cluster, and a follower applies a change a little later. */
function untilMemberListsAgree({ member, peers = [] }: Side): Promise<unknown> {
  const listOf = async ({ endpoint }: MemberProcess): Promise<string> =>
    (await fetch(`http://${endpoint}/v2/members`)).text();
  return until('all members list the same members', async () => {
    const lists = await Promise.all([member, ...peers].map(listOf));
    return new Set(lists).size === 1;
  });
}

async function watchersOf({ endpoint }: MemberProcess): Promise<number> {
  const answer = await fetch(`http://${endpoint}/v2/stats/store`);
  return ((await answer.json()) as { watchers: number }).watchers;
}

/** Runs a command by the shell, as it is written down. */
async function runStep(step: Step, side: Side): Promise<Printed> {
  const { member, aliases } = side;
  // The member may not have heard yet that the client of the last watch has gone.
  if (step.meanwhile.length > 0)
    await until('no watcher is left', async () => (await watchersOf(member)) === 0);
  const env = {
    ...process.env,
    PATH: `${dirname(V2_ETCDCTL ?? '')}:${process.env['PATH']}`,
    ETCDCTL_API: '2',
    ETCDCTL_ENDPOINTS: `http://${member.endpoint}`,
  };
  const line = aliases
    .here(step.command)
    .replace('etcdctl ', `etcdctl ${V2_ETCDCTL_TIMEOUTS.join(' ')} `);
  // The interrupt is for etcdctl, not for a shell around it.
  const child = spawn('sh', ['-c', line.startsWith('etcdctl') ? `exec ${line}` : line], { env });
  const printed = { stdout: '', stderr: '' };
  child.stdout.on('data', (text: Buffer) => (printed.stdout += String(text)));
  child.stderr.on('data', (text: Buffer) => (printed.stderr += String(text)));
  const closed = once(child, 'close', { signal: AbortSignal.timeout(COMMAND_TIMEOUT_MS) });
  child.stdin.end(step.stdin);
  if (step.meanwhile.length > 0) {
    await until('etcdctl watches', async () => (await watchersOf(member)) > 0);
    for (const command of step.meanwhile) {
      const write = { command, meanwhile: [], isInterrupted: false, stdin: '' };
      await runStep({ ...write, stdout: '', stderr: '', exit: 0 }, side);
    }
  }
  if (step.isInterrupted) {
    await until('all output', () => printed.stdout.length >= step.stdout.length);
    child.kill('SIGINT');
  }
  const [exit] = (await closed) as [number | null];
  return { command: step.command, ...printed, exit };
}

/**
 * What is left to compare: seconds have passed, maps of Go come in any order, and etcdctl 3.5 ends with
 * another status when its arguments are wrong.
 */
function comparable({ command, stdout, stderr, exit }: Printed): Printed {
  const inOrder = (line: string): string =>
    line.startsWith('ETCD_INITIAL_CLUSTER=')
      ? (line.match(/m\d=[^,"]+/g) ?? []).sort().join()
      : line;
  const lines = stdout
    .replace(/TTL: 5\d$/gm, 'TTL: 60')
    .split('\n')
    .map(inOrder);
  const isList = command.startsWith('etcdctl member list') || command.includes('cluster-health');
  const text = (isList ? lines.sort() : lines).join('\n');
  return { command, stdout: text, stderr, exit: exit === 128 ? 1 : exit };
}

async function differences(steps: readonly Step[], side: Side): Promise<object[]> {
  const found: object[] = [];
  for (const step of steps) {
    const { command, stdout, stderr, exit } = step;
    const wanted = comparable({ command, stdout, stderr, exit });
    if (side.peers !== undefined) await untilMemberListsAgree(side);
    const printed = await runStep(step, side);
    const id = /^Added member named m4 with ID ([\da-f]+)/.exec(printed.stdout)?.[1];
    if (id !== undefined) {
      side.aliases.add(id, ADDED_ID);
      // Within the same second the same URL makes the same id, which is refused in other words.
      await sleep(1100);
    }
    const [out, err] = [printed.stdout, printed.stderr].map((text) => side.aliases.there(text));
    const got = comparable({ ...printed, stdout: out ?? '', stderr: err ?? '' });
    if (JSON.stringify(wanted) !== JSON.stringify(got)) found.push({ wanted, got });
  }
  return found;
}

/** Ids and addresses that are written down. */
const SOLE = { id: '98414d79c990ff0f', client: '127.0.0.1:32079', peer: '127.0.0.1:32080' };
const THREE = [
  { id: 'a7f3507b19ba7acc', client: '127.0.0.1:32201', peer: '127.0.0.1:32211' },
  { id: '615881e220d28cb4', client: '127.0.0.1:32202', peer: '127.0.0.1:32212' },
  { id: 'd3d7e4ee35871559', client: '127.0.0.1:32203', peer: '127.0.0.1:32213' },
];
const ADDED_ID = 'd3ade6ac3a395961';

async function addAliases(
  aliases: Aliases,
  member: MemberProcess,
  there: typeof SOLE,
): Promise<void> {
  const answer = await fetch(`http://${member.endpoint}/v2/members`);
  const { members } = (await answer.json()) as { members: { id: string; peerURLs: string[] }[] };
  const about = members.find(({ peerURLs }) => peerURLs[0] === member.peerUrl);
  aliases.add(about?.id ?? assert.fail('it is a member'), there.id);
  aliases.add(member.endpoint, there.client);
  aliases.add(member.peerUrl.slice('http://'.length), there.peer);
}

const SECTIONS = transcript();
const stepsOf = (...headings: string[]): Step[] =>
  headings.flatMap((heading) => SECTIONS.get(heading) ?? assert.fail(heading));

async function besideSole(steps: readonly Step[], flags: readonly string[]): Promise<object[]> {
  const member = await MemberProcess.start({ kind: 'etcd-ts', name: 'a', flags });
  try {
    const aliases = new Aliases();
    if (flags.length > 0) await addAliases(aliases, member, SOLE);
    return await differences(steps, { member, aliases });
  } finally {
    await member.dispose();
  }
}

describe('etcdctl with ETCDCTL_API=2', {
  skip: [liveSkipReason('etcdctl'), V2_ETCDCTL_SKIP].find(Boolean) ?? false,
}, () => {
  it('keys, directories, watches, users and permissions: same output as etcd', async () => {
    const headings = [
      'Keys',
      'Create',
      'Directories',
      'Remove',
      'Watch (the writes come from another client)',
      'Users, roles, auth',
      'Cluster, one member',
    ];
    // The member of the transcript fails at these; below they are as one of 3.4 answered them.
    const steps = stepsOf(...headings).filter(
      ({ command }) => !/updatedir|--version/.test(command),
    );
    assert.equal(steps.length, 122);
    assert.deepEqual(await besideSole(steps, FLAGS), []);
  });

  it("updatedir changes a directory's TTL: same output as etcd 3.4", async () => {
    const steps = stepsOf('updatedir against the server of 3.4.23, where it works');
    assert.equal(steps.length, 4);
    assert.deepEqual(await besideSole(steps, FLAGS), []);
  });

  it('without --enable-v2: the same errors as etcd', async () => {
    const steps = stepsOf('Against a server without --enable-v2');
    assert.equal(steps.length, 5);
    assert.deepEqual(await besideSole(steps, []), []);
  });

  it('members are listed, added, changed and removed, in a cluster of three', async () => {
    const cluster = await LiveCluster.start(3, { flags: [...FLAGS, STABLE_LEADER] });
    try {
      const leader = await cluster.leader();
      const members = [leader, ...cluster.members.filter((member) => member !== leader)];
      const aliases = new Aliases();
      // Where etcdctl points to for help.
      aliases.add('blob/main', 'blob/master');
      for (const [at, member] of members.entries()) {
        await addAliases(aliases, member, THREE[at] ?? SOLE);
        aliases.add(`m${cluster.members.indexOf(member)}`, `m${at + 1}`);
      }
      await sleep(SETTLING_MS);
      const steps = stepsOf('Cluster, three members (m1, m2, m3)');
      assert.equal(steps.length, 13);
      const peers = members.slice(1);
      assert.deepEqual(await differences(steps, { member: leader, aliases, peers }), []);
    } finally {
      await cluster.dispose();
    }
  });
});
