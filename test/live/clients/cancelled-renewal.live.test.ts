// run: with threads

/** A client that gives up must not count as a server error, on which operators alert. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeRequest, openStream } from '../../support/clients/grpc-client.ts';
import { grant, renew } from '../../support/core/lease/live-leases.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';

it('a renewal is cancelled while a follower forwards it -> counted as Canceled, not Unavailable', async (t) => {
  const cluster = await LiveCluster.start(2, { flags: [STABLE_LEADER] });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const follower = cluster.members.find((member) => member !== leader) ?? assert.fail();
  const client = cluster.client(follower);
  const ids = await grant(client, 1, 600);
  const count = async (series: string): Promise<number> => {
    const page = await (await fetch(`http://${follower.endpoint}/metrics`)).text();
    return Number(
      new RegExp(`^grpc_server_${series}.*"LeaseKeepAlive".* (\\d+)$`, 'm').exec(page)?.[1],
    );
  };
  const handled = (code: string) => count(`handled_total.grpc_code="${code}"`);

  leader.signal('SIGSTOP');
  try {
    const stream = openStream(client, KEEP_ALIVE).on('error', () => undefined);
    stream.write(encodeRequest(KEEP_ALIVE, { ID: ids[0] }));
    await until('the renewal has arrived', async () => (await count('msg_received_total')) === 1);
    stream.cancel();
    await until('the stream counts as cancelled', async () => (await handled('Canceled')) === 1);
  } finally {
    leader.signal('SIGCONT');
  }
  assert.deepEqual(await renew(client, ids), [600]);
  await until('the second stream is counted', async () => (await handled('OK')) === 1);
  assert.deepEqual([await handled('Unavailable'), await count('msg_sent_total')], [0, 1]);
});
