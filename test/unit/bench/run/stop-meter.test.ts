import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { StopMeter } from '../../../../bench/run/stop-meter.ts';

/** Cumulative, as Prometheus has them. */
function metrics(loop: string | undefined, counts: readonly number[]): string {
  const ends = ['0.001', '0.016', '0.032', '+Inf'];
  const name = 'etcd_disk_wal_fsync_duration_seconds_bucket';
  const buckets = counts.map((count, at) => `${name}{le="${ends[at]}"} ${count}`);
  return [...(loop === undefined ? [] : [`nodejs_eventloop_lag_max_seconds ${loop}`]), ...buckets]
    .map((line) => `${line}\n`)
    .join('');
}

describe('StopMeter', () => {
  let text = '';
  const server = createServer((_request, response) => response.end(text));
  before(() => new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve)));
  after(() => void server.close());
  const meter = () => {
    const { port } = server.address() as AddressInfo;
    return new StopMeter({ host: '127.0.0.1', port });
  };

  it('reports the longest event loop delay and fsync since the previous poll', async () => {
    const stops = meter();
    text = metrics('0.5', [100, 103, 104, 104]);
    await stops.look();
    text = metrics('0.0355', [150, 155, 156, 156]);
    assert.deepEqual(await stops.look(), { loopMs: 25.5, syncMs: 16 });
    text = metrics('0.0099', [151, 156, 157, 158]);
    assert.deepEqual(await stops.look(), { loopMs: 0, syncMs: Infinity });
    assert.deepEqual(await stops.look(), { loopMs: 0, syncMs: undefined });
  });

  it('reports undefined if a metric is missing or the server is unreachable', async () => {
    text = metrics(undefined, [1, 1, 1, 1]);
    assert.deepEqual(await meter().look(), { loopMs: undefined, syncMs: 1 });
    text = 'not here';
    const nothing = { loopMs: undefined, syncMs: undefined };
    assert.deepEqual(await meter().look(), nothing);
    assert.deepEqual(await new StopMeter({ host: '127.0.0.1', port: 1 }).look(), nothing);
  });
});
