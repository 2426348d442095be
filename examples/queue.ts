/** Jobs for several workers: each is taken by one of them, the oldest first. */
import type { Etcd3 } from 'etcd3';
import { connect } from './client.ts';

const QUEUE = 'queue/';

async function enqueue(client: Etcd3, job: string): Promise<void> {
  // The name only has to be new; the order is that in which the cluster got them.
  await client.put(`${QUEUE}${crypto.randomUUID()}`).value(job);
}

/** The next job; undefined when there is none. */
async function take(client: Etcd3): Promise<string | undefined> {
  for (;;) {
    const oldest = await client.getAll().prefix(QUEUE).sort('Create', 'Ascend').limit(1).exec();
    const job = oldest.kvs[0];
    if (job === undefined) return undefined;
    // The worker that deletes the key owns the job. If another worker was faster, try the next job.
    const taken = await client
      .if(job.key, 'Mod', '==', Number(job.mod_revision))
      .then(client.delete().key(job.key))
      .commit();
    if (taken.succeeded) return job.value.toString();
  }
}

const client = connect();
for (const job of ['wash', 'dry', 'fold', 'iron']) await enqueue(client, job);
const worker = async (): Promise<string[]> => {
  const done: string[] = [];
  for (let job = await take(client); job !== undefined; job = await take(client)) done.push(job);
  return done;
};
console.log('alone:', await take(client));
const [left, right] = await Promise.all([worker(), worker()]);
console.log('together:', [...left, ...right].sort().join());
client.close();
