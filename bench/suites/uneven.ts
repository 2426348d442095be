/** `npm run bench -- uneven`: the CPU time of uneven requests, at 1 and 10 times their size. All servers run at once, and take short turns. */
import type { LiveCluster } from '../../test/support/live-cluster.ts';
import { chosen, parseSuiteOptions, positive } from '../run/chosen.ts';
import { launchCluster } from '../run/launch-cluster.ts';
import { tableText } from '../run/table.ts';
import { auth, leases, locks, singleWatchers, watches } from '../uneven/coordination.ts';
import { hotKey, randomKeys, skewedValues } from '../uneven/keys.ts';
import { keysOf200, keysOf8000 } from '../uneven/long-keys.ts';
import { Trial } from '../uneven/trial.ts';
import { Turns } from '../uneven/turns.ts';

const SCENARIOS = {
  randomKeys,
  skewedValues,
  hotKey,
  keysOf200,
  keysOf8000,
  leases,
  watches,
  singleWatchers,
  locks,
  auth,
};
type Scenario = keyof typeof SCENARIOS;

const FLAGS = ['--bcrypt-cost=4', '--quota-backend-bytes=8589934592'];
const TITLE_WIDTH = 50;

const OPTIONS = {
  scenarios: { type: 'string', default: Object.keys(SCENARIOS).join() },
  servers: { type: 'string', default: 'etcd,etcd-ts' },
  scales: { type: 'string', default: '1,10' },
  members: { type: 'string', default: '1' },
  rounds: { type: 'string', default: '1' },
} as const;

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const servers = values.servers.split(',');
  const scales = chosen(values.scales, ['1', '10', '100']);
  const members = positive(values.members);
  const count = positive(values.rounds);
  for (const name of chosen(values.scenarios, Object.keys(SCENARIOS) as Scenario[])) {
    for (const scale of scales) {
      const rounds: Trial['results'][][] = [];
      while (rounds.length < count)
        rounds.push(
          await runRound(servers, members, (trial) => SCENARIOS[name](trial, Number(scale))),
        );
      const columns = servers.map((server, at) => ({
        server,
        version: undefined,
        rounds: rounds.flatMap((round) => round[at] ?? []),
      }));
      const figures = [...(rounds[0]?.[0]?.keys() ?? [])].map((step) => ({
        title: step.padEnd(TITLE_WIDTH),
        digits: 0,
        of: (results: Trial['results']) => results.get(step),
      }));
      const title = `${name} at ${scale}x: CPU time in ms`.padEnd(TITLE_WIDTH);
      console.log(`${tableText(title, columns, figures)}\n`);
    }
  }
}

/** Runs a scenario on a new cluster of each server. Calls go to a follower, if there is one. */
async function runRound(
  servers: readonly string[],
  members: number,
  scenario: (trial: Trial) => Promise<void>,
): Promise<Trial['results'][]> {
  const turns = new Turns(servers.length);
  const clusters: LiveCluster[] = [];
  const trials: Trial[] = [];
  try {
    for (const [server = '', ...flags] of servers.map((text) => text.split(' '))) {
      const cluster = await launchCluster(server, { members, flags: [...FLAGS, ...flags] });
      clusters.push(cluster);
      const leader = await cluster.leader();
      const target = cluster.members.find((member) => member !== leader) ?? leader;
      trials.push(
        new Trial(
          target,
          cluster.members.map(({ pid }) => pid),
          turns,
        ),
      );
    }
    await Promise.all(trials.map(scenario));
    return trials.map(({ results }) => results);
  } finally {
    for (const trial of trials) trial.close();
    await Promise.all(clusters.map((cluster) => cluster.dispose()));
  }
}
