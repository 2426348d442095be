// run: alone, with threads
/** Counts the timers and HTTP requests of real members. A slow host only lowers these counts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { call } from '../../support/clients/grpc-client.ts';
import { clusterWith, page } from '../../support/self-healing.ts';
import { until } from '../../support/until.ts';

const PROBE = fileURLToPath(new URL('wake-up-probe.cjs', import.meta.url));
/** In 5 s: 50 ticks, and the read timeouts of four streams. The rest is for rare tasks. */
const TIMERS_MAX = 65;

it('members send no HTTP request, and run their periodic tasks from the tick, when idle and between puts', async (t) => {
  process.env['NODE_OPTIONS'] = `--require ${JSON.stringify(PROBE)}`;
  const cluster = await clusterWith(t, 3);
  const leader = await cluster.leader();
  const periods = () => cluster.members.map(({ log }) => log.match(/(?<=wake-ups )\{.*?\}/g) ?? []);
  const nextPeriod = async (): Promise<Record<string, number>[]> => {
    const before = periods();
    await until('a period', () =>
      periods().every(({ length }, at) => length > (before[at]?.length ?? 0)),
    );
    return periods().map((each) => JSON.parse(each.at(-1) ?? ''));
  };
  const put = () => call(cluster.client(leader), '/etcdserverpb.KV/Put', { key: Buffer.from('k') });
  await put();
  await page(leader, '/metrics');
  // The timers of the start expire.
  await nextPeriod();
  await nextPeriod();
  for (const puts of [0, 20]) {
    const period = nextPeriod();
    for (let count = 0; count < puts; count++) await put();
    for (const counts of await period) {
      t.diagnostic(JSON.stringify(counts));
      assert.equal(counts['http'], undefined);
      assert.ok((counts['Timeout'] ?? Infinity) <= TIMERS_MAX, JSON.stringify(counts));
    }
  }
});
