import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MirroredLeases } from '../../../../src/etcdutl/mirror/mirrored-leases.ts';

it('leases that have ended at a busy source -> are revoked once their deletes are mirrored, without pauses', async () => {
  const [live, granted] = [new Set([1n, 2n, 3n]), new Set<bigint>()];
  let revision = 10;
  const source = {
    call: async (_: unknown, { ID }: { ID: bigint }) => ({
      grantedTTL: live.has(ID) ? 60 : 0,
      header: { revision: ++revision },
    }),
  };
  const destination = {
    call: async ({ path }: { path: string }, { ID }: { ID: bigint }) => {
      if (path.endsWith('LeaseGrant')) granted.add(ID);
      if (path.endsWith('LeaseRevoke')) granted.delete(ID);
      return { TTL: 60, keys: [] };
    },
  };
  const ports = { clock: { monotonicMs: () => 0 } };
  const leases = new MirroredLeases(source as never, destination as never, ports as never);
  const pausesOfSweep = async (): Promise<number> =>
    (await Array.fromAsync(leases.sweep(() => revision - 1))).length;
  await leases.grant([...live]);
  live.delete(1n);
  live.delete(3n);
  const pauses = [await pausesOfSweep()];
  assert.deepEqual([...granted], [1n, 2n, 3n]);
  pauses.push(await pausesOfSweep());
  assert.deepEqual([...granted], [2n]);
  assert.deepEqual(pauses, [1, 1]);
});
