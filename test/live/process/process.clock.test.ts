// run: alone, with threads

/** How long a member takes to stop. This measures wall-clock time, so it needs the machine to itself. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { encodeRequest, grpcClient, openStream } from '../../support/clients/grpc-client.ts';
import { SteadyWriters } from '../../support/clients/steady-writers.ts';
import { MemberProcess } from '../../support/processes.ts';

const WATCH = '/etcdserverpb.Watch/Watch';

describe('time to stop', () => {
  it('SIGTERM under load with an open watch -> exits within 5 s', async (t) => {
    const member = await MemberProcess.start({ kind: 'etcd-ts' });
    t.after(() => member.dispose());
    const client = grpcClient(member.endpoint);
    t.after(() => client.close());
    const watch = openStream(client, WATCH).on('error', () => undefined);
    watch.write(encodeRequest(WATCH, { createRequest: { key: 'k', rangeEnd: 'l' } }));
    await once(watch, 'data');
    const writers = new SteadyWriters([client], 'k');
    await writers.untilResumed(performance.now());
    const startMs = performance.now();
    await member.stop();
    const stopMs = performance.now() - startMs;
    await writers.stop();
    assert.ok(stopMs < 5000, `${stopMs} ms`);
  });
});
