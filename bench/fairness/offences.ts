/** The ways in which one team misbehaves. Each is one attempt, which is repeated whatever its outcome. */
import { randomBytes, randomUUID } from 'node:crypto';
import {
  AuthService,
  KVService,
  LeaseService,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../src/pb/index.ts';
import type { Session } from '../../src/server/client/session.ts';
import { keysOf, OFFENDER } from './clients.ts';

const { Put, Range } = KVService.methods;
const [SMALL, LARGE] = [randomBytes(4000), randomBytes(500_000)];
/** The keys that the offender has at the start, for its lists and its history. */
export const STORED = { keys: 1000, value: SMALL };

export const OFFENCES = {
  writes: (client) =>
    client.call(Put, { key: Buffer.from(`/${OFFENDER}/${randomUUID()}`), value: SMALL }),
  rewrites: (client) => client.call(Put, { key: Buffer.from(`/${OFFENDER}/large`), value: LARGE }),
  lists: (client) => client.call(Range, keysOf(OFFENDER)),
  leases: (client) => client.call(LeaseService.methods.LeaseGrant, { TTL: 3600 }),
  watchers: (client) =>
    watch(client, { key: Buffer.from(`/${OFFENDER}/idle`) }, (_response, again) => again()),
  history: (client) => {
    let events = 0;
    return watch(client, { ...keysOf(OFFENDER), startRevision: 1 }, (response, _again, end) => {
      if ((events += response.events.length) >= STORED.keys) end();
    });
  },
  logins: (client) =>
    client.call(AuthService.methods.Authenticate, { name: OFFENDER, password: OFFENDER }),
} satisfies Record<string, (client: Session) => Promise<unknown>>;

export type Offence = keyof typeof OFFENCES;

/** Resolves when the stream has ended. `again` creates one more watcher on it. */
function watch(
  client: Session,
  fields: Partial<WatchCreateRequest>,
  onResponse: (response: WatchResponse, again: () => void, end: () => void) => void,
): Promise<unknown> {
  const createRequest = WatchCreateRequest.create(fields);
  const request = WatchRequest.encode(WatchRequest.create({ createRequest }));
  return new Promise((resolve) => {
    const again = (): void => void call.send(request);
    const end = (): void => resolve(call.cancel());
    const call = client.open(WatchService.methods.Watch.path, {
      onMessage: (bytes) => onResponse(WatchResponse.decode(bytes), again, end),
      onEnd: resolve,
    });
    again();
  });
}
