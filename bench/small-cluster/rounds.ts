/** Runs the clusters of several servers side by side, and prints their results. */
import { tableText } from '../run/table.ts';
import { type ClusterOptions, SmallCluster } from './cluster.ts';

/** `list` has the servers, separated by commas. Each round starts new clusters. */
export async function printRounds(
  list: string,
  rounds: number,
  options: ClusterOptions,
  measure: (clusters: readonly SmallCluster[]) => Promise<void>,
): Promise<void> {
  const servers = list
    .split(',')
    .map((server) => ({ server, version: undefined, rounds: [] as SmallCluster['results'][] }));
  for (let round = 0; round < rounds; round++) {
    const clusters = servers.map(({ server }) => new SmallCluster(server, options));
    try {
      for (const cluster of clusters) await cluster.start();
      await measure(clusters);
      clusters.forEach(({ results }, at) => servers[at]?.rounds.push(results));
    } finally {
      await Promise.all(clusters.map((cluster) => cluster.dispose()));
    }
  }
  const figures = [...(servers[0]?.rounds[0]?.keys() ?? [])].map((title) => ({
    title,
    digits: 2,
    of: (round: SmallCluster['results']) => round.get(title),
  }));
  console.log(tableText('lower is better', servers, figures));
}
