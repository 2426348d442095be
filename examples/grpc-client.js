/**
 * A client without an etcd library: @grpc/proto-loader reads `proto/`, and @grpc/grpc-js makes the
 * calls. It shares no code with the server's transport or its generated codecs.
 */
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { credentials, loadPackageDefinition } from '@grpc/grpc-js';
import { load } from '@grpc/proto-loader';

const includeDirs = [fileURLToPath(new URL('../proto', import.meta.url))];
const definition = await load('rpc.proto', {
  includeDirs,
  longs: String,
  enums: String,
  defaults: true,
});
const { KV, Lease, Watch } = loadPackageDefinition(definition).etcdserverpb;

const [endpoint] = (process.env.ETCD_ENDPOINTS ?? '127.0.0.1:2379').split(',');
const [kv, lease, watch] = [KV, Lease, Watch].map(
  (Service) => new Service(endpoint, credentials.createInsecure()),
);
const call = (client, method, request) => promisify(client[method]).call(client, request);

const key = Buffer.from('examples/grpc/greeting');
const { ID, TTL } = await call(lease, 'LeaseGrant', { TTL: 60 });
const { header } = await call(kv, 'Put', { key, value: Buffer.from('hello'), lease: ID });

// Replaces the value only if nobody has changed it since.
const { succeeded } = await call(kv, 'Txn', {
  compare: [{ key, target: 'MOD', result: 'EQUAL', modRevision: header.revision }],
  success: [{ requestPut: { key, value: Buffer.from('hello again'), ignoreLease: true } }],
});
const [stored] = (await call(kv, 'Range', { key })).kvs;
console.log(`swapped: ${succeeded}, version: ${stored.version}, value: ${stored.value}`);
console.log(`has its lease of ${TTL} s: ${stored.lease === ID}`);
await call(lease, 'LeaseRevoke', { ID });

// Replays all three changes from the history.
const stream = watch.Watch().on('error', () => undefined);
stream.write({ createRequest: { key, startRevision: header.revision, prevKv: true } });
for await (const { events } of stream) {
  for (const event of events)
    console.log(`${event.type} "${event.kv.value}", was "${event.prevKv?.value ?? ''}"`);
  if (events.some(({ type }) => type === 'DELETE')) break;
}
stream.cancel();
for (const client of [kv, lease, watch]) client.close();
