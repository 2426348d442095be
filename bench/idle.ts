/** `npm run bench:idle`: the CPU time of three idle members, all up and with one down. */
import { parseArgs } from 'node:util';
import { measureIdle, startIdleCluster } from './idle/idle-cluster.ts';
import { chosen, positive } from './run/chosen.ts';
import { separateRounds } from './run/interleaved-rounds.ts';
import { tableText } from './run/table.ts';

const { values } = parseArgs({
  options: {
    servers: { type: 'string', default: 'etcd,etcd-ts' },
    'peer-tls': { type: 'boolean', default: false },
    'warm-up-ms': { type: 'string', default: '30000' },
    'window-ms': { type: 'string', default: '30000' },
    rounds: { type: 'string', default: '3' },
  },
});

const options = {
  warmUpMs: positive(values['warm-up-ms']),
  windowMs: positive(values['window-ms']),
};
const starts = chosen(values.servers, ['etcd', 'etcd-ts']).map(
  (kind) => () => startIdleCluster(kind, values['peer-tls']),
);
const servers = await separateRounds(starts, {
  rounds: positive(values.rounds),
  measure: (server) => measureIdle(server, options),
});
const figures = [...(servers[0]?.rounds[0]?.keys() ?? [])].map((title) => ({
  title,
  digits: 2,
  of: (round: Map<string, number>) => round.get(title),
}));
console.log(tableText(`% of one CPU${values['peer-tls'] ? ', peer TLS' : ''}`, servers, figures));
