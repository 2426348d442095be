import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import { parseOptions } from '../../../../bench/run/options.ts';
import { isRealSize, WORKLOADS } from '../../../../bench/workloads/index.ts';

const refuses = (...argv: string[]): void => {
  assert.throws(
    () => parseOptions(argv),
    (error) => error instanceof BenchError && error.code === 'BENCH_OPTIONS',
    argv.join(' '),
  );
};

describe('parseOptions', () => {
  it('defaults to the single-member workloads, etcd before etcd-ts, and at least 100,000 requests', () => {
    const options = parseOptions([]);
    const names = WORKLOADS.filter((workload) => !isRealSize(workload))
      .map(({ name }) => name)
      .filter((name) => name !== 'all-endpoints');
    assert.deepEqual(options.workloads, names);
    assert.deepEqual(options.servers, ['etcd', 'etcd-ts']);
    assert.ok(options.keys >= 100_000 && options.total >= 100_000 && options.rounds >= 3);
  });

  it('parses explicit flags into their options', () => {
    const argv = '--workloads range,put --servers trivial --conns 1 --streams=2 --value-size 1024';
    const options = parseOptions([...argv.split(' '), '--endpoint', 'h:1', '--pid', '7', '--pin']);
    assert.deepEqual(options.workloads, ['range', 'put']);
    assert.deepEqual(options.servers, ['trivial']);
    assert.equal(options.clients, 2);
    assert.equal(options.valueBytes, 1024);
    assert.deepEqual(options.endpoint, { host: 'h', port: 1 });
    assert.equal(options.pid, 7);
    assert.equal(options.pin, true);
  });

  it('--endpoint excludes no-op, and snapshot unless --pid is given', () => {
    const names = (...argv: string[]): readonly string[] =>
      parseOptions(['--endpoint', 'h:1', ...argv]).workloads;
    const some = names();
    assert.ok(some.includes('put') && !some.includes('no-op'));
    const more = names('--pid', '7');
    assert.ok(!more.includes('no-op'));
    assert.ok(more.includes('snapshot') && !some.includes('snapshot'));
    assert.ok(!more.includes('restart'), 'it is not ours to stop');
    refuses('--endpoint', 'h:1', '--workloads', 'put,no-op');
  });

  it('the client count is --clients, or else --conns times --streams', () => {
    assert.equal(parseOptions(['--conns', '7', '--streams', '3']).clients, 21);
    assert.equal(parseOptions(['--conns', '7', '--clients', '3']).clients, 3);
  });

  it('--tls, --auth and --endpoint exclude the workloads that do not support them', () => {
    const { workloads } = parseOptions(['--tls']);
    assert.ok(workloads.includes('put') && !workloads.includes('no-op'));
    refuses('--tls', '--workloads', 'no-op');
    refuses('--tls', '--proxy', '--workloads', 'all-endpoints');
    refuses('--tls', '--endpoint', 'h:1');
    refuses('--auth', '--endpoint', 'h:1');
    refuses('--auth', '--workloads', 'snapshot');
    refuses('--workloads', 'login', '--endpoint', 'h:1');
    refuses('--workloads', 'kubernetes', '--endpoint', 'h:1');
  });

  it('splits --server-flags into separate arguments', () => {
    assert.deepEqual(parseOptions([]).serverFlags, []);
    const { serverFlags } = parseOptions(['--server-flags=--quota-backend-bytes=1  --pre-vote']);
    assert.deepEqual(serverFlags, ['--quota-backend-bytes=1', '--pre-vote']);
  });

  it('--members excludes the workloads and servers of a single process', () => {
    const three = parseOptions(['--members', '3']).workloads;
    assert.ok(three.includes('put') && three.includes('compaction'));
    assert.ok(!three.includes('no-op') && !three.includes('restart'));
    refuses('--members', '3', '--workloads', 'restart');
    for (const one of [['--pin'], ['--endpoint', 'h:1'], ['--servers', 'trivial']]) {
      refuses('--members', '3', ...one);
    }
  });

  it('--to takes a list of roles, and requires a cluster and a workload that can target one member', () => {
    const options = parseOptions(['--members', '3', '--to', 'leader,all']);
    assert.deepEqual(options.to, ['leader', 'all']);
    assert.ok(options.workloads.includes('put') && !options.workloads.includes('compaction'));
    refuses('--to', 'leader');
    refuses('--members', '3', '--to', 'nobody');
    refuses('--members', '3', '--to', 'leader', '--workloads', 'compaction');
  });

  it('--nodes -> selects the Kubernetes model, unless workloads are named', () => {
    const { workloads, nodes } = parseOptions(['--nodes', '30000']);
    assert.deepEqual([workloads, nodes], [['kubernetes-model'], 30_000]);
    assert.deepEqual(parseOptions(['--nodes', '9', '--workloads', 'put']).workloads, ['put']);
    assert.equal(parseOptions(['--workloads', 'kubernetes-model']).nodes, 5000);
  });

  it('real-size workloads -> only on servers that the benchmark starts and may restart', () => {
    const conflicts = [
      '--endpoint h:1',
      '--pin',
      '--auth',
      '--servers trivial',
      '--members 3 --to leader',
    ];
    for (const { name } of WORKLOADS.filter(isRealSize)) {
      assert.deepEqual(parseOptions(['--workloads', name, '--tls']).workloads, [name]);
      for (const conflict of conflicts) refuses('--workloads', name, ...conflict.split(' '));
    }
    refuses('--nodes', '5000', '--pin');
    refuses('--workloads', 'member-maintenance', '--members', '3');
  });

  it('invalid scales and durations -> BENCH_OPTIONS', () => {
    refuses('--nodes', '0');
    refuses('--nodes', '1.5');
    refuses('--data-scale', '0');
    refuses('--rate-scale', 'half');
    refuses('--object-size', '7');
    refuses('--compaction-interval-ms', '0');
    refuses('--duration-ms', '0');
    // Less than one write per second.
    refuses('--nodes', '1');
    refuses('--workloads', 'cluster-maintenance', '--rate-scale', '0.001');
    // The leases of the events would expire.
    refuses('--nodes', '5000', '--duration-ms', '3600000');
    refuses('--nodes', '5000', '--compaction-interval-ms', '1800000');
  });

  it('rejects invalid values and conflicting flags with BENCH_OPTIONS', () => {
    refuses('--workloads', 'put,nothing');
    refuses('--servers', 'zookeeper');
    refuses('--transports', 'http/3');
    refuses('--unknown');
    refuses('--total', 'many');
    refuses('--rounds', '0');
    refuses('--members', '0');
    refuses('--snapshot-ms', '0');
    refuses('--key-size', '8');
    refuses('--keys', '99');
    refuses('--watchers', '100001');
    refuses('--clients', '100001');
    refuses('--range-keys', '100001');
    refuses('--endpoint', 'nowhere');
    refuses('--endpoint', 'h:1', '--first', '1');
    refuses('--first', 'few');
    refuses('--pid', '7');
  });
});
