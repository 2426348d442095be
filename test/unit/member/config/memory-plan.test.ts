import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readByteSize } from '../../../../src/member/config/byte-size.ts';
import { cgroupCpus } from '../../../../src/member/config/cgroup-limits.ts';
import { currentShares } from '../../../../src/member/config/memory-plan.ts';
import { type GivenSources, load, loadYaml } from '../../../support/config-sources.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;

async function budgetOf(given: GivenSources) {
  const { budgetBytes, source, indexBytesMax } = (await load(given)).config.memory;
  return [budgetBytes / MIB, source, indexBytesMax / MIB];
}

async function warningsOf(given: GivenSources): Promise<string[]> {
  const { notices } = await load(given);
  return notices.map(({ message }) => message).filter((text) => /memory|MEM/.test(text));
}

const CONTAINER = {
  '/proc/self/cgroup': '0::/\n',
  '/sys/fs/cgroup/memory.max': `${512 * MIB}\n`,
  '/sys/fs/cgroup/memory.high': 'max\n',
};

describe('memory budget', () => {
  it('parses sizes in Go and Kubernetes notation', () => {
    const texts = ['512MiB', '512Mi', '1.5Gi', '2G', '2 GB', '4096', '4096B', '1kib', ' 1Ti\r'];
    const bytes = [512 * MIB, 512 * MIB, 1.5 * GIB, 2e9, 2e9, 4096, 4096, 1024, 1024 * GIB];
    assert.deepEqual(texts.map(readByteSize), bytes);
    for (const text of ['', 'MiB', '-1Gi', '1e9', '1,5Gi', '50%', '1 Gi B', '1iB']) {
      assert.equal(readByteSize(text), undefined, text);
    }
  });

  it('no limit -> a 2 GiB budget, and an unbounded key index', async () => {
    assert.deepEqual(await budgetOf({}), [2048, 'default', Infinity]);
    const files = {
      '/proc/self/cgroup': '4:memory:/\n',
      '/sys/fs/cgroup/memory/memory.limit_in_bytes': '9223372036854771712\n',
    };
    const env = { GOMEMLIMIT: 'off' };
    assert.deepEqual(await budgetOf({ files, env }), [2048, 'default', Infinity]);
  });

  it('a container with cgroup v2 or v1 -> its limit', async () => {
    assert.deepEqual(await budgetOf({ files: CONTAINER }), [512, 'cgroup', 448]);
    // The path is the host's, and the container's own cgroup is mounted at the root.
    const files = {
      '/proc/self/cgroup': '5:cpu,cpuacct:/docker/a\n4:memory:/docker/a\n0::/\n',
      '/sys/fs/cgroup/memory/memory.limit_in_bytes': `${256 * MIB}\n`,
    };
    assert.deepEqual(await budgetOf({ files }), [256, 'cgroup', 192]);
  });

  it('a systemd unit -> the lowest limit of the unit and its slice, for CPUs too', async () => {
    const files: Record<string, string> = {
      '/proc/self/cgroup': '0::/system.slice/etcd.service\n',
      '/sys/fs/cgroup/system.slice/memory.max': `${GIB}\n`,
      '/sys/fs/cgroup/system.slice/cpu.max': '800000 100000\n',
      '/sys/fs/cgroup/system.slice/etcd.service/memory.max': `${4 * GIB}\n`,
      '/sys/fs/cgroup/system.slice/etcd.service/memory.high': `${768 * MIB}\n`,
      '/sys/fs/cgroup/system.slice/etcd.service/cpu.max': '350000 100000\n',
    };
    assert.deepEqual(await budgetOf({ files }), [768, 'cgroup', 960]);
    assert.equal(
      cgroupCpus((path) => files[path] ?? ''),
      3.5,
    );
  });

  it('GOMEMLIMIT applies if it is lower, but does not limit the key index', async () => {
    const env = { GOMEMLIMIT: '300MiB' };
    assert.deepEqual(await budgetOf({ env }), [300, 'GOMEMLIMIT', Infinity]);
    assert.deepEqual(await budgetOf({ env, files: CONTAINER }), [300, 'GOMEMLIMIT', 448]);
    const higher = { env: { GOMEMLIMIT: '1GiB' }, files: CONTAINER };
    assert.deepEqual(await budgetOf(higher), [512, 'cgroup', 448]);
    assert.deepEqual(await warningsOf({ env: { GOMEMLIMIT: 'lots' } }), [
      'ignoring GOMEMLIMIT: not a size such as 512MiB',
    ]);
  });

  it('the flag -> takes precedence, with a warning if the cgroup has less', async () => {
    const given = {
      argv: ['--memory-budget=1Gi'],
      env: { GOMEMLIMIT: '300MiB' },
      files: CONTAINER,
    };
    assert.deepEqual(await budgetOf(given), [1024, 'flag', 960]);
    assert.deepEqual(await warningsOf(given), [
      '--memory-budget is above the memory limit of the cgroup',
    ]);
    for (const value of ['256MiB', String(256 * MIB)]) {
      const { config } = await loadYaml(`memory-budget: ${value}\n`);
      assert.equal(config.memory.budgetBytes, 256 * MIB);
    }
  });

  it('a cgroup limit, unlike the flag, shrinks shares as the key index grows', async () => {
    const sharesOf = async (given: GivenSources, indexMib: number) => {
      const { memory } = (await load(given)).config;
      const { ranges, clientBuffers } = currentShares(memory, indexMib * MIB);
      return [ranges / MIB, clientBuffers / MIB, memory.limitBytes / MIB];
    };
    const argv = ['--memory-budget=512MiB'];
    assert.deepEqual(await sharesOf({ files: CONTAINER }, 0), [48, 128, 512]);
    assert.deepEqual(await sharesOf({ files: CONTAINER }, 192), [24, 64, 512]);
    assert.deepEqual(await sharesOf({ files: CONTAINER }, 440), [8, 32, 512]);
    assert.deepEqual(await sharesOf({ argv }, 256), [64, 256, 612]);
    assert.deepEqual(await sharesOf({ argv, files: CONTAINER }, 256), [64, 256, 512]);
    assert.deepEqual(await sharesOf({}, 4096), [256, 1024, Infinity]);
  });

  it('a flag without a unit, or with an unknown one -> rejected', async () => {
    await assert.rejects(load({ argv: ['--memory-budget=512'] }), /at least 128MiB/);
    await assert.rejects(load({ argv: ['--memory-budget=50%'] }), /a size such as 512MiB/);
  });

  it('shares and threads -> never shrink as the budget grows, and are usable at any size', async () => {
    let previous = (await load({ env: { GOMEMLIMIT: '1' } })).config.memory;
    assert.ok(Object.values(previous.shares).every((bytes) => bytes >= 2 * MIB));
    for (let bytes = 100 * MIB; bytes < 2 ** 41; bytes = Math.floor(bytes * 1.7)) {
      const { memory } = (await load({ env: { GOMEMLIMIT: String(bytes) } })).config;
      for (const [name, share] of Object.entries(memory.shares)) {
        assert.ok(share >= Reflect.get(previous.shares, name), `${name} at ${bytes}`);
      }
      assert.ok(Number.isInteger(Math.log2(memory.shares.sharedRows)));
      assert.equal(memory.connectionThreadsMax, Math.floor(bytes / (256 * MIB)));
      previous = memory;
    }
  });
});
