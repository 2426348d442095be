import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { load } from '../../../support/config-sources.ts';

const ON = '--enable-distributed-tracing';

describe('tracing config', () => {
  it('tracing is off by default, and its flags are then not validated', async () => {
    const argv = ['--distributed-tracing-sampling-rate=-1'];
    assert.equal((await load({ argv })).config.tracing, undefined);
    assert.deepEqual((await load({ argv: [ON] })).config.tracing, {
      address: 'localhost:4317',
      serviceName: 'etcd',
      instanceId: '',
      samplingRate: 0,
    });
  });

  it("a sampling rate outside 0 to 1,000,000 -> etcd's error", async () => {
    for (const [rate, why] of [
      [-1, 'positive'],
      [1_000_001, 'less than 1000000'],
    ]) {
      await assert.rejects(load({ argv: [ON, `--distributed-tracing-sampling-rate=${rate}`] }), {
        code: 'CONFIG_INVALID',
        message: `distributed tracing configurition is not valid: (tracing sampling rate must be ${why})`,
      });
    }
  });
});
