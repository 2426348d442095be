/** `npm run bench:existing-values`: loads on more values than fit in etcd-ts's cache. */
import { parseArgs } from 'node:util';
import { measureLoads, type Results, SCENARIOS } from './existing-values/loads.ts';
import { chosen, positive } from './run/chosen.ts';
import { measureClusters } from './run/measured-cluster.ts';
import { startServer } from './run/servers.ts';
import { tableText } from './run/table.ts';

const SERVER = { members: 3, flags: [], tls: false, hasAuth: false, valueBytes: 0 };

const { values } = parseArgs({
  options: {
    scenarios: { type: 'string', default: SCENARIOS.join() },
    servers: { type: 'string', default: 'etcd,etcd-ts' },
    keys: { type: 'string', default: '40000' },
    'value-bytes': { type: 'string', default: '2500' },
    'warm-up-ms': { type: 'string', default: '1000' },
    'window-ms': { type: 'string', default: '3000' },
    rounds: { type: 'string', default: '3' },
  },
});

const options = {
  scenarios: chosen(values.scenarios, SCENARIOS),
  keys: positive(values.keys),
  valueBytes: positive(values['value-bytes']),
  warmUpMs: positive(values['warm-up-ms']),
  windowMs: positive(values['window-ms']),
};
const starts = chosen(values.servers, ['etcd', 'etcd-ts']).map(
  (kind) => () => startServer(kind, SERVER),
);
const servers = await measureClusters(starts, positive(values.rounds), (cluster) =>
  measureLoads(cluster, options),
);
const titles = [...(servers[0]?.rounds[0]?.keys() ?? [])];
const figures = titles.map((title) => ({
  title,
  digits: title.endsWith('ms') ? 1 : 0,
  of: (round: Results) => round.get(title)?.value,
}));
console.log(tableText(`${options.keys} values of ${options.valueBytes} bytes`, servers, figures));
for (const { server, rounds } of servers) {
  const failures = titles.flatMap((title) => {
    const failed = rounds.reduce((sum, round) => sum + (round.get(title)?.failed ?? 0), 0);
    return failed === 0 ? [] : [`\n  ${failed} in "${title}"`];
  });
  console.log(`${server}, failed calls and missing events:${failures.join('') || ' none'}`);
}
