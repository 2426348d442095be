import type { MemberProcess } from './processes.ts';
import { until } from './until.ts';

/**
 * Waits until a new single-member cluster has set its cluster and storage versions. That happens
 * after it begins to serve, and takes a raft entry, which would shift the indexes in responses.
 */
export async function untilVersionIsSet({ endpoint }: MemberProcess): Promise<void> {
  await until('the cluster version is set', async () => {
    const response = await fetch(`http://${endpoint}/version`);
    const versions = (await response.json()) as Record<string, string>;
    const expected = versions['etcdserver']?.replace(/\d+$/, '0');
    // etcd 3.5 has no storage version.
    return versions['etcdcluster'] === expected && (versions['storage'] ?? expected) === expected;
  });
}
