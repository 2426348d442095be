import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cgroupPools } from '../../../../../src/member/config/cgroup-limits.ts';
import { type MemoryPlan, planMemory } from '../../../../../src/member/config/memory-plan.ts';
import {
  CacheSizer,
  cacheLimitOf,
  HOLD_CHECKS,
} from '../../../../../src/member/runtime/tasks/cache-sizer.ts';
import { ValueCache } from '../../../../../src/mvcc/index.ts';
import { reservationPools } from '../../../../../src/server/platform/memory/reservable-memory.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;

function planOf({ flagMib = 0, cgroupMib = Infinity, goMemLimit = '' } = {}): MemoryPlan {
  const cgroup = { maxBytes: cgroupMib * MIB, highBytes: Infinity };
  return planMemory({ flagBytes: flagMib * MIB, cgroup, goMemLimit }).plan;
}

/** The sizes in MiB at which the caches of members with endless data settle. Each has `otherMib` besides. */
function settledMib(
  plan: MemoryPlan,
  { members = 1, otherMib = 100, machineMib = 65_536, files = {} } = {},
): number[] {
  const caches = Array.from({ length: members }, () => 0);
  const read = (path: string): string => (files as Record<string, string>)[path] ?? '';
  for (let check = 0; check < 200; check++) {
    for (const [at, cacheBytes] of caches.entries()) {
      const processBytes = otherMib * MIB + cacheBytes;
      const usedBytes = caches.reduce((sum, bytes) => sum + bytes + otherMib * MIB, 0);
      const machine = { sizeBytes: machineMib * MIB, freeBytes: machineMib * MIB - usedBytes };
      const pools = [...cgroupPools(read, usedBytes), ...reservationPools(read)];
      const limitBytes = cacheLimitOf(plan, { processBytes, machine, pools }, cacheBytes);
      caches[at] = Math.max(limitBytes, plan.shares.valueCache);
    }
  }
  return caches.map((bytes) => Math.round(bytes / MIB));
}

describe('NODE-I47 the limit of the value cache', () => {
  it('no limit -> an eighth of the machine', () => {
    assert.deepEqual(settledMib(planOf(), { machineMib: 24_576 }), [3072]);
  });

  it('a limit, GOMEMLIMIT or a budget -> a part of it, and only the share once the rest needs half', () => {
    for (const plan of [
      planOf({ cgroupMib: 1024 }),
      planOf({ goMemLimit: '1GiB' }),
      planOf({ flagMib: 1024 }),
    ]) {
      const sizes = [100, 300, 450].flatMap((otherMib) => settledMib(plan, { otherMib }));
      assert.deepEqual(sizes, [237, 104, 16]);
    }
    assert.deepEqual(settledMib(planOf({ cgroupMib: 256 }), { otherMib: 64 }), [4]);
  });

  it('a limit that is only inferred -> it counts, unless a budget is set', () => {
    const files = {
      '/sys/fs/cgroup/memory.peak': String(256 * MIB),
      '/sys/fs/cgroup/memory.stat': 'pgscan_direct 1\n',
    };
    assert.deepEqual(settledMib(planOf(), { files }), [32]);
    assert.deepEqual(settledMib(planOf({ flagMib: 1024 }), { files }), [237]);
  });

  it('a budget above the machine or the cgroup -> those count', () => {
    const plan = planOf({ flagMib: 2048 });
    const files = { '/sys/fs/cgroup/memory.max': `${256 * MIB}\n` };
    assert.deepEqual(
      [settledMib(plan, { machineMib: 256 }), settledMib(plan, { files })],
      [[32], [32]],
    );
  });

  it('many members share a machine or a cgroup -> equal caches, and an eighth stays free', () => {
    const files = { '/sys/fs/cgroup/memory.max': `${4 * GIB}\n` };
    for (const members of [3, 9, 20]) {
      for (const sizes of [
        settledMib(planOf(), { members, machineMib: 4096 }),
        settledMib(planOf({ cgroupMib: 4096 }), { members, files }),
      ]) {
        assert.equal(new Set(sizes).size, 1);
        assert.ok(members * (100 + Number(sizes[0])) < (7 / 8) * 4096, `${members} of ${sizes[0]}`);
      }
    }
  });

  it('ulimit -v -> the cache leaves the address space of threads that may still start', () => {
    const sizeAt = (gib: number) => {
      const files = {
        '/proc/self/limits': `Max address space ${gib * GIB} unlimited bytes\n`,
        '/proc/self/status': `VmSize: ${2 * 2 ** 20} kB\n`,
      };
      return Number(settledMib(planOf(), { files })[0]);
    };
    assert.equal(sizeAt(6), 32);
    assert.ok(sizeAt(12) > 1024);
  });

  it('the memory of the process cannot be read -> nothing is spare', () => {
    const machine = { sizeBytes: 64 * GIB, freeBytes: 64 * GIB };
    for (const plan of [planOf(), planOf({ flagMib: 4096 })])
      assert.equal(
        cacheLimitOf(plan, { processBytes: Infinity, machine, pools: [] }, GIB),
        -Infinity,
      );
  });
});

describe('the pools of cgroups', () => {
  const poolsOf = (files: Record<string, string>) =>
    cgroupPools((path) => files[path] ?? '', 10).map((pool) => [pool.sizeBytes, pool.freeBytes]);

  it('v2 -> each ancestor with a limit, without its page cache', () => {
    const pools = poolsOf({
      '/proc/self/cgroup': '0::/a/b/c\n',
      '/sys/fs/cgroup/a/memory.max': '5000\n',
      '/sys/fs/cgroup/a/memory.stat': 'anon 3000\nfile 1900\nshmem 500\nanon_thp 7\n',
      '/sys/fs/cgroup/a/b/memory.max': 'max\n',
      '/sys/fs/cgroup/a/b/c/memory.max': '900\n',
      '/sys/fs/cgroup/a/b/c/memory.high': '800\n',
    });
    assert.deepEqual(pools, [
      [5000, 1500],
      [800, 790],
    ]);
  });

  it('v2 in a container without a limit -> its peak, once the kernel has reclaimed from it', () => {
    const container = (scanned: number) => ({
      '/proc/self/cgroup': '0::/\n',
      '/sys/fs/cgroup/memory.max': 'max\n',
      '/sys/fs/cgroup/memory.peak': '900\n',
      '/sys/fs/cgroup/memory.stat': `anon 300\npgscan_kswapd 5\npgscan_direct ${scanned}\n`,
    });
    assert.deepEqual(poolsOf(container(5)), []);
    assert.deepEqual(poolsOf(container(6)), [[900, 600]]);
    assert.deepEqual(poolsOf({ ...container(6), '/sys/fs/cgroup/memory.peak': '' }), []);
  });

  it('the same before Linux 5.19 -> its current size, after any reclaim', () => {
    const container = (scanned: number) => ({
      '/proc/self/cgroup': '0::/\n',
      '/sys/fs/cgroup/memory.max': 'max\n',
      '/sys/fs/cgroup/memory.current': '800\n',
      '/sys/fs/cgroup/memory.stat': `anon 300\npgscan ${scanned}\n`,
    });
    assert.deepEqual([poolsOf(container(0)), poolsOf(container(1))], [[], [[800, 500]]]);
  });

  it('v1 in a container -> also the limit of an ancestor that is not mounted', () => {
    const pools = poolsOf({
      '/proc/self/cgroup': '4:memory:/task/container\n',
      '/sys/fs/cgroup/memory/memory.limit_in_bytes': '9223372036854771712\n',
      '/sys/fs/cgroup/memory/memory.stat': 'rss 1\nhierarchical_memory_limit 700\ntotal_rss 200\n',
    });
    assert.deepEqual(pools, [[700, 500]]);
  });
});

describe('CacheSizer', () => {
  const VALUE = new Uint8Array(1000);

  /** A full cache under a limit of 1 GiB. */
  function sizing() {
    const plan = planOf({ cgroupMib: 1024 });
    const cache = new ValueCache({ bytesMax: plan.shares.valueCache });
    const state = { otherBytes: 100 * MIB, releases: 0 };
    const runs: (() => unknown)[] = [];
    const deferred: (() => void)[] = [];
    const logger = new RecordingLogger();
    const machine = { sizeBytes: 64 * GIB, freeBytes: 64 * GIB };
    new CacheSizer(plan, {
      member: { store: { cache } },
      host: {
        measure: () => ({ processBytes: state.otherBytes + cache.bytesUsed, machine, pools: [] }),
        release: async () => {
          state.releases++;
        },
      },
      periodic: { isStopped: false, atFixedRate: (task) => void runs.push(() => task.run()) },
      scheduler: { defer: (task) => void deferred.push(task) },
      logger,
    }).start();
    const check = (count = 1): number => {
      for (let left = count; left > 0; left--) {
        for (const run of runs) run();
        while (deferred.length > 0) deferred.shift()?.();
      }
      return Math.round(cache.bytesMax / MIB);
    };
    assert.equal(check(), 248);
    for (let slot = 0; slot < 200_000; slot++) cache.offer(slot, VALUE);
    assert.equal(check(), 237);
    return { cache, state, check, logger };
  }

  it('the rest of the member grows -> the cache shrinks at once, is released, and grows again later', () => {
    const { cache, state, check } = sizing();
    state.otherBytes = 600 * MIB;
    assert.equal(check(), 16);
    assert.ok(cache.bytesUsed <= 16 * MIB);
    state.otherBytes = 100 * MIB;
    assert.deepEqual([check(HOLD_CHECKS), check(HOLD_CHECKS)], [16, 237]);
    assert.ok(state.releases >= 1 && state.releases <= 2, `${state.releases} releases`);
  });

  it('most keys are deleted -> their memory is released without a further write', () => {
    const { cache, state, check } = sizing();
    for (let slot = 0; slot < 200_000; slot++) if (slot % 10 !== 0) cache.remove(slot);
    check(30);
    assert.ok(cache.bytesUsed < 1.4 * 20_000 * VALUE.length && state.releases > 0);
  });

  it('an allocation has failed -> one warning, and the cache makes room for the rest of the member', () => {
    const { cache, check, logger } = sizing();
    cache.failedAllocations++;
    assert.deepEqual([check(5), logger.lines.length], [16, 1]);
  });
});
