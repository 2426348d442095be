/** Searches the rows of a listing of clients, and keeps them in place from one listing to the next. */
import type { Answered } from '../../api/wire.ts';
import { leaseText, shown } from '../../bytes/text.ts';

export type Listing = Answered<'ListClients'>;

export type Client = Listing['rows'][number] & {
  /** The newest listing does not have it. */
  readonly isGone?: boolean;
};

/** What identifies a row in every listing with this `group`. The other texts of a group can change. */
export function nameOf(client: Client, group: string): string {
  const { id, member, address, user, certificate, agent, protocol } = client;
  const names: Record<string, string> = { user, host: address };
  return (
    names[group] ?? (id || JSON.stringify([member, address, user, certificate, agent, protocol]))
  );
}

/** Whether each word of `search` occurs in the row, ignoring case. */
export function matches(client: Client, search: string): boolean {
  const { id, member, address, user, certificate, agent, protocol, method } = client;
  const text = [id, member, address, user, certificate, agent, protocol, method]
    .concat(
      client.firstWatchers.map(({ key }) => shown(key)),
      client.firstLeases.map(leaseText),
    )
    .join(' ')
    .toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}

/**
 * The rows of `next` in the order of `previous`, followed by the new ones. With `keepsGone`, a row
 * that has left keeps its place too, so that no row moves at all.
 */
export function inPlace(
  previous: readonly Client[],
  next: readonly Client[],
  { group, keepsGone }: { group: string; keepsGone: boolean },
): Client[] {
  const unplaced = new Map(next.map((client) => [nameOf(client, group), client]));
  const placed = previous.flatMap((old) => {
    const name = nameOf(old, group);
    const client = unplaced.get(name);
    unplaced.delete(name);
    return client ?? (keepsGone ? { ...old, isGone: true } : []);
  });
  return [...placed, ...unplaced.values()];
}
