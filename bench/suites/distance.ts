/** `npm run bench -- distance`: three members that are far apart, with clients beside their member. */
import { DistantLinks } from '../distance/distant-links.ts';
import { calls, kubernetes } from '../distance/latency.ts';
import { catchUp, TRANSFER_FLAGS, writers } from '../distance/transfers.ts';
import { chosen, parseSuiteOptions, positive } from '../run/chosen.ts';
import { measureClusters } from '../run/measured-cluster.ts';
import { startServer } from '../run/servers.ts';
import { tableText } from '../run/table.ts';

const SCENARIOS = { calls, kubernetes, writers, catchUp };
const SERVER = { members: 3, tls: false, hasAuth: false, valueBytes: 0 };

const OPTIONS = {
  scenarios: { type: 'string', default: Object.keys(SCENARIOS).join() },
  servers: { type: 'string', default: 'etcd,etcd-ts' },
  'round-trips-ms': { type: 'string', default: '2,40' },
  rounds: { type: 'string', default: '3' },
} as const;

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const names = chosen(values.scenarios, Object.keys(SCENARIOS) as (keyof typeof SCENARIOS)[]);
  const kinds = chosen(values.servers, ['etcd', 'etcd-ts']);
  const rounds = positive(values.rounds);
  for (const roundTripMs of values['round-trips-ms'].split(',').map(positive)) {
    const links = new DistantLinks(roundTripMs);
    try {
      for (const name of names) {
        const flags = name === 'catchUp' ? TRANSFER_FLAGS : [];
        const starts = kinds.map((kind) => () => startServer(kind, { ...SERVER, flags, links }));
        const servers = await measureClusters(starts, rounds, SCENARIOS[name]);
        const figures = Object.keys(servers[0]?.rounds[0] ?? {}).map((title) => ({
          title,
          digits: 1,
          of: (round: Record<string, number>) => round[title],
        }));
        console.log(tableText(`${name}, ${roundTripMs} ms apart`, servers, figures));
      }
    } finally {
      await links.dispose();
    }
  }
}
