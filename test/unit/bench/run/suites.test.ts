import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseSuiteOptions } from '../../../../bench/run/chosen.ts';
import { splitSuite } from '../../../../bench/run/suite-names.ts';

describe('splitSuite', () => {
  it('takes the first argument as the suite, unless it is an option', () => {
    assert.deepEqual(splitSuite(['usage', '--keys', '1']), {
      suite: 'usage',
      args: ['--keys', '1'],
    });
    assert.deepEqual(splitSuite(['--workloads', 'put']), {
      suite: 'workloads',
      args: ['--workloads', 'put'],
    });
    assert.deepEqual(splitSuite([]), { suite: 'workloads', args: [] });
  });

  it('rejects an unknown suite, and lists the known ones', () => {
    assert.throws(() => splitSuite(['put']), {
      code: 'BENCH_OPTIONS',
      message: /no suite put; .*small-cluster/,
    });
  });
});

describe('parseSuiteOptions', () => {
  const options = {
    rounds: { type: 'string', default: '3' },
    tls: { type: 'boolean', default: false },
  } as const;

  it('fills in the defaults', () => {
    assert.deepEqual({ ...parseSuiteOptions(['--tls'], options) }, { rounds: '3', tls: true });
  });

  it('rejects an unknown option, and lists the known ones', () => {
    assert.throws(() => parseSuiteOptions(['--help'], options), {
      code: 'BENCH_OPTIONS',
      message: /--help.*--rounds \(3\), --tls \(false\)$/,
    });
  });
});
