/** Who serves what, and where: an instance is listed for as long as it lives. */
import { once } from 'node:events';
import type { Etcd3, Lease, Watcher } from 'etcd3';
import { connect } from './client.ts';

const keyOf = (service: string, instance = ''): string => `services/${service}/${instance}`;

/**
 * Lists an instance. Its lease is kept alive by this process; when that dies, the entry is gone after
 * `ttl` seconds. Revoke the lease to leave at once.
 */
async function register(client: Etcd3, service: string, address: string, ttl = 10): Promise<Lease> {
  const lease = client.lease(ttl);
  // The cluster was out of reach for longer than the lease lasts: be there again.
  lease.on('lost', () => void register(client, service, address, ttl));
  await lease.put(keyOf(service, address)).value(address);
  return lease;
}

/** The addresses of a service now, and `changed` with them after each change until `watcher` is cancelled. */
async function discover(
  client: Etcd3,
  service: string,
  changed: (addresses: readonly string[]) => void,
): Promise<{ readonly addresses: readonly string[]; readonly watcher: Watcher }> {
  const addresses = new Set<string>();
  const prefix = keyOf(service);
  const found = await client.getAll().prefix(prefix).exec();
  for (const { value } of found.kvs) addresses.add(value.toString());
  const watcher = await client
    .watch()
    .prefix(prefix)
    // What happened since the list was read is told, too.
    .startRevision(String(BigInt(found.header.revision) + 1n))
    .create();
  watcher.on('put', ({ value }) => changed([...addresses.add(value.toString())]));
  watcher.on('delete', ({ key }) => {
    addresses.delete(key.toString().slice(prefix.length));
    changed([...addresses]);
  });
  return { addresses: [...addresses], watcher };
}

const client = connect();
const first = await register(client, 'shop', '10.0.0.1:80');
const { addresses, watcher } = await discover(client, 'shop', (addresses) =>
  console.log('changed:', addresses.join()),
);
console.log('now:', addresses.join());
const second = await register(client, 'shop', '10.0.0.2:80');
for (const lease of [first, second]) await Promise.all([once(watcher, 'delete'), lease.revoke()]);
await watcher.cancel();
client.close();
