/** `npm run bench:small-cluster`: what a small cluster costs. All servers run at once, and take short turns. */
import { parseArgs } from 'node:util';
import { chosen, positive } from './run/chosen.ts';
import { tableText } from './run/table.ts';
import { SmallCluster } from './small-cluster/cluster.ts';
import { measureRound, SCENARIOS } from './small-cluster/scenarios.ts';

const { values } = parseArgs({
  options: {
    servers: { type: 'string', default: 'etcd,etcd-ts' },
    scenarios: { type: 'string', default: 'callers,light,idle,many' },
    members: { type: 'string', default: '3' },
    keys: { type: 'string', default: '5000' },
    'value-bytes': { type: 'string', default: '1000' },
    rate: { type: 'string', default: '20' },
    seconds: { type: 'string', default: '30' },
    rounds: { type: 'string', default: '3' },
    'sync-delay': { type: 'string', default: '0' },
    tls: { type: 'boolean', default: false },
  },
});

const options = {
  scenarios: chosen(values.scenarios, SCENARIOS),
  members: positive(values.members),
  keys: positive(values.keys),
  valueBytes: positive(values['value-bytes']),
  rate: positive(values.rate),
  seconds: positive(values.seconds),
  syncDelayMs: Number(values['sync-delay']),
  hasTls: values.tls,
};
const servers = values.servers
  .split(',')
  .map((server) => ({ server, version: undefined, rounds: [] as Map<string, number>[] }));
for (let round = 0; round < positive(values.rounds); round++) {
  const clusters = servers.map(({ server }) => new SmallCluster(server, options));
  try {
    for (const cluster of clusters) await cluster.start();
    await measureRound(clusters, options);
    clusters.forEach(({ results }, at) => servers[at]?.rounds.push(results));
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.dispose()));
  }
}
const figures = [...(servers[0]?.rounds[0]?.keys() ?? [])].map((title) => ({
  title,
  digits: 2,
  of: (round: Map<string, number>) => round.get(title),
}));
console.log(tableText('lower is better', servers, figures));
