/** Settings that change while a program runs. */
import { once } from 'node:events';
import type { Etcd3, Watcher } from 'etcd3';
import { connect } from './client.ts';

/** Settings below a prefix, up to date until `watcher` is cancelled; `changed` gets what is new. */
async function follow(
  client: Etcd3,
  prefix: string,
  changed: (name: string, value: string | undefined) => void,
): Promise<{ readonly settings: ReadonlyMap<string, string>; readonly watcher: Watcher }> {
  const settings = new Map<string, string>();
  const nameOf = (key: Buffer): string => key.toString().slice(prefix.length);
  const { kvs, header } = await client.getAll().prefix(prefix).exec();
  for (const { key, value } of kvs) settings.set(nameOf(key), value.toString());
  // From the revision after the one that was read: no change is missed between the two, or seen twice.
  const watcher = await client
    .watch()
    .prefix(prefix)
    .startRevision(String(BigInt(header.revision) + 1n))
    .create();
  watcher.on('put', ({ key, value }) => {
    settings.set(nameOf(key), value.toString());
    changed(nameOf(key), value.toString());
  });
  watcher.on('delete', ({ key }) => {
    settings.delete(nameOf(key));
    changed(nameOf(key), undefined);
  });
  return { settings, watcher };
}

const client = connect();
await client.put('settings/colour').value('red');
const { settings, watcher } = await follow(client, 'settings/', (name, value) =>
  console.log(`${name} is now ${value ?? 'not set'}`),
);
console.log('colour is', settings.get('colour'));
await client.put('settings/colour').value('green');
await Promise.all([once(watcher, 'delete'), client.delete().key('settings/colour')]);
await watcher.cancel();
client.close();
