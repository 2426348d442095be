// run: with and without threads

/** More values than memory: the budget holds under load and after a restart, which reads only keys. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Metadata } from '@grpc/grpc-js';
import { memoryMib } from '../../support/clients/bystander.ts';
import { call, type Fields, grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { untilLogged } from '../../support/member-log.ts';
import { MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const BUDGET_MIB = 256;
const KEYS = 3000;
const VALUE_BYTES = 100_000;

const keyOf = (number: number): Buffer => Buffer.from(`/key/${10_000 + number}`);

describe('memory budget', () => {
  it('300 MB of values in 256 MiB -> served, restarted from key files, and scrubbed', async (t) => {
    const flags = [`--memory-budget=${BUDGET_MIB}MiB`, '--scrub-interval=1s', '--unsafe-no-fsync'];
    const member = await MemberProcess.start({ kind: 'etcd-ts', flags });
    const client = grpcClient(member.endpoint);
    t.after(() => client.close());
    t.after(() => member.dispose());
    const assertWithinBudget = (when: string): void => {
      const mib = memoryMib(member);
      assert.ok(mib < BUDGET_MIB, `${mib} MiB ${when}`);
    };
    const source = randomBytes(VALUE_BYTES + KEYS);
    const valueOf = (number: number): Buffer => source.subarray(number, number + VALUE_BYTES);
    const get = async (number: number): Promise<unknown> => {
      const { kvs } = await call(
        client,
        '/etcdserverpb.KV/Range',
        { key: keyOf(number) },
        new Metadata({ waitForReady: true }),
      );
      return (kvs as Fields[])[0]?.['value'];
    };

    for (let first = 0; first < KEYS; first += 10) {
      const numbers = Array.from({ length: 10 }, (_, at) => first + at);
      await KV.txn(
        client,
        numbers.map((number) => ({ key: keyOf(number), value: valueOf(number) })),
      );
      assertWithinBudget(`after ${first} puts`);
    }
    const metrics = await (await fetch(`http://${member.endpoint}/metrics`)).text();
    assert.match(metrics, /^etcd_ts_memory_share_bytes\{consumer="value_cache"\} 4\.?194304/m);
    assert.match(metrics, /^etcd_ts_memory_used_bytes\{consumer="key_index"\} [1-9]/m);
    assert.match(metrics, /^etcd_ts_memory_used_bytes\{consumer="client_buffers"\} \d/m);
    assert.match(metrics, /^etcd_ts_memory_used_bytes\{consumer="watch_backlogs"\} 0$/m);

    const folder = join(member.dataDir, 'member/kv/1');
    await until('key files are written', () => existsSync(join(folder, '4.keys')));
    await member.kill();
    // The value of key 0 gets corrupt. A start that read values would fail.
    const rows = readFileSync(join(folder, '1.rows'));
    writeFileSync(join(folder, '1.rows'), rows.fill(0, 5000, 5100));
    await member.restart();
    assertWithinBudget('after the restart');
    await untilLogged(member, /scrub failed to read stored data.*1\.rows/);
    for (let number = 1; number < KEYS; number += 37) {
      assert.deepEqual(await get(number), valueOf(number));
    }
    assertWithinBudget('after reads');

    await member.kill();
    await assert.rejects(member.restart(), /rows in 1\.rows, offset 0 are corrupt/);
  });
});
