// Generated from proto/activity.proto by tools/codegen (npm run generate); do not edit.
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MessageCodec, MethodDescriptor } from '../runtime/codec.ts';
import { Reader } from '../runtime/reader.ts';
import { sharedWriter, type Writer } from '../runtime/writer.ts';

/** etcdts.ListClientsRequest. */
export interface ListClientsRequest {
  /**
   * A column: member, address, user, certificate, agent, protocol, method, age, connections, calls,
   * errors, bytes, watchers, lag or leases. The default is calls.
   */
  sort: string;
  /** Empty for connections, "user" or "host". */
  group: string;
  /** The default is 100, and the maximum 20,000. */
  limit: number;
  /** Only this connection, with up to 1,000 of its watchers and leases. */
  id: string;
  /** Only the clients that have last renewed this lease, at each member. */
  lease: bigint;
  /**
   * Each row names first the watchers and leases whose key or ID in hex contains these words,
   * ignoring case. It leaves out no row. Release 0.12 ignores this field.
   */
  search: string;
}

export const ListClientsRequest: MessageCodec<ListClientsRequest> = {
  typeName: 'etcdts.ListClientsRequest',
  fields: [
    { protoName: 'sort', name: 'sort', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'group', name: 'group', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'limit', name: 'limit', number: 3, kind: 'uint32', presence: 'implicit' },
    { protoName: 'id', name: 'id', number: 4, kind: 'string', presence: 'implicit' },
    { protoName: 'lease', name: 'lease', number: 5, kind: 'int64', presence: 'implicit' },
    { protoName: 'search', name: 'search', number: 6, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ sort: given.sort ?? '', group: given.group ?? '', limit: given.limit ?? 0, id: given.id ?? '', lease: given.lease ?? 0n, search: given.search ?? '' }),
  decode: (bytes) => ListClientsRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newListClientsRequest();
    mergeListClientsRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeListClientsRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeListClientsRequest,
};

export function newListClientsRequest(): ListClientsRequest {
  return { sort: '', group: '', limit: 0, id: '', lease: 0n, search: '' };
}

const ListClientsRequest_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6];

export function mergeListClientsRequest(m: ListClientsRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.sort = r.string();
        break;
      }
      case 18: {
        m.group = r.string();
        break;
      }
      case 24: {
        m.limit = r.uint32();
        break;
      }
      case 34: {
        m.id = r.string();
        break;
      }
      case 40: {
        m.lease = r.int64();
        break;
      }
      case 50: {
        m.search = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, ListClientsRequest_NUMBERS);
    }
  }
}

export function writeListClientsRequest(m: ListClientsRequest, w: Writer): void {
  if (m.search !== '') {
    w.string(m.search);
    w.tag(50);
  }
  if (m.lease !== 0n) {
    w.int64(m.lease);
    w.tag(40);
  }
  if (m.id !== '') {
    w.string(m.id);
    w.tag(34);
  }
  if (m.limit !== 0) {
    w.uint32(m.limit);
    w.tag(24);
  }
  if (m.group !== '') {
    w.string(m.group);
    w.tag(18);
  }
  if (m.sort !== '') {
    w.string(m.sort);
    w.tag(10);
  }
}

/**
 * An open connection, a group of connections, or the closed connections of one client.
 * A text is empty if the connections of a group differ in it.
 * etcdts.ClientRow.
 */
export interface ClientRow {
  /** Only for one open connection. */
  id: string;
  member: string;
  address: string;
  user: string;
  certificate: string;
  agent: string;
  protocol: string;
  /** The method that it has recently called most. */
  method: string;
  ageMs: number;
  openConnections: number;
  /** In the last minute, as are the next three. */
  closedConnections: number;
  callsPerMinute: number;
  errorsPerMinute: number;
  /** Of messages, in both directions. */
  bytesPerMinute: number;
  watchers: number;
  /** Of the watcher that lags most, in revisions. */
  lag: number;
  /** The first few; those that lag come first. */
  firstWatchers: ClientWatcher[];
  leases: number;
  firstLeases: bigint[];
  /** The time since its last renewal, if it has leases. */
  renewedMs: number;
  /** The time that the rates cover: less than a minute for a young connection. */
  periodMs: number;
}

export const ClientRow: MessageCodec<ClientRow> = {
  typeName: 'etcdts.ClientRow',
  fields: [
    { protoName: 'id', name: 'id', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'member', name: 'member', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'address', name: 'address', number: 3, kind: 'string', presence: 'implicit' },
    { protoName: 'user', name: 'user', number: 4, kind: 'string', presence: 'implicit' },
    { protoName: 'certificate', name: 'certificate', number: 5, kind: 'string', presence: 'implicit' },
    { protoName: 'agent', name: 'agent', number: 6, kind: 'string', presence: 'implicit' },
    { protoName: 'protocol', name: 'protocol', number: 7, kind: 'string', presence: 'implicit' },
    { protoName: 'method', name: 'method', number: 8, kind: 'string', presence: 'implicit' },
    { protoName: 'age_ms', name: 'ageMs', number: 9, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'open_connections', name: 'openConnections', number: 10, kind: 'uint32', presence: 'implicit' },
    { protoName: 'closed_connections', name: 'closedConnections', number: 11, kind: 'uint32', presence: 'implicit' },
    { protoName: 'calls_per_minute', name: 'callsPerMinute', number: 12, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'errors_per_minute', name: 'errorsPerMinute', number: 13, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'bytes_per_minute', name: 'bytesPerMinute', number: 14, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'watchers', name: 'watchers', number: 15, kind: 'uint32', presence: 'implicit' },
    { protoName: 'lag', name: 'lag', number: 16, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'first_watchers', name: 'firstWatchers', number: 17, kind: 'message', presence: 'repeated', message: () => ClientWatcher },
    { protoName: 'leases', name: 'leases', number: 18, kind: 'uint32', presence: 'implicit' },
    { protoName: 'first_leases', name: 'firstLeases', number: 19, kind: 'int64', presence: 'repeated' },
    { protoName: 'renewed_ms', name: 'renewedMs', number: 20, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'period_ms', name: 'periodMs', number: 21, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ id: given.id ?? '', member: given.member ?? '', address: given.address ?? '', user: given.user ?? '', certificate: given.certificate ?? '', agent: given.agent ?? '', protocol: given.protocol ?? '', method: given.method ?? '', ageMs: given.ageMs ?? 0, openConnections: given.openConnections ?? 0, closedConnections: given.closedConnections ?? 0, callsPerMinute: given.callsPerMinute ?? 0, errorsPerMinute: given.errorsPerMinute ?? 0, bytesPerMinute: given.bytesPerMinute ?? 0, watchers: given.watchers ?? 0, lag: given.lag ?? 0, firstWatchers: given.firstWatchers ?? [], leases: given.leases ?? 0, firstLeases: given.firstLeases ?? [], renewedMs: given.renewedMs ?? 0, periodMs: given.periodMs ?? 0 }),
  decode: (bytes) => ClientRow.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newClientRow();
    mergeClientRow(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeClientRow(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeClientRow,
};

export function newClientRow(): ClientRow {
  return { id: '', member: '', address: '', user: '', certificate: '', agent: '', protocol: '', method: '', ageMs: 0, openConnections: 0, closedConnections: 0, callsPerMinute: 0, errorsPerMinute: 0, bytesPerMinute: 0, watchers: 0, lag: 0, firstWatchers: [], leases: 0, firstLeases: [], renewedMs: 0, periodMs: 0 };
}

const ClientRow_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21];

export function mergeClientRow(m: ClientRow, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.id = r.string();
        break;
      }
      case 18: {
        m.member = r.string();
        break;
      }
      case 26: {
        m.address = r.string();
        break;
      }
      case 34: {
        m.user = r.string();
        break;
      }
      case 42: {
        m.certificate = r.string();
        break;
      }
      case 50: {
        m.agent = r.string();
        break;
      }
      case 58: {
        m.protocol = r.string();
        break;
      }
      case 66: {
        m.method = r.string();
        break;
      }
      case 72: {
        m.ageMs = r.int64Counter();
        break;
      }
      case 80: {
        m.openConnections = r.uint32();
        break;
      }
      case 88: {
        m.closedConnections = r.uint32();
        break;
      }
      case 96: {
        m.callsPerMinute = r.int64Counter();
        break;
      }
      case 104: {
        m.errorsPerMinute = r.int64Counter();
        break;
      }
      case 112: {
        m.bytesPerMinute = r.int64Counter();
        break;
      }
      case 120: {
        m.watchers = r.uint32();
        break;
      }
      case 128: {
        m.lag = r.int64Counter();
        break;
      }
      case 138: {
        const item = newClientWatcher();
        const outer = r.enter();
        mergeClientWatcher(item, r);
        r.leave(outer);
        m.firstWatchers.push(item);
        break;
      }
      case 144: {
        m.leases = r.uint32();
        break;
      }
      case 152: {
        m.firstLeases.push(r.int64());
        break;
      }
      case 154: {
        const outer = r.enter();
        while (!r.done) m.firstLeases.push(r.int64());
        r.leave(outer);
        break;
      }
      case 160: {
        m.renewedMs = r.int64Counter();
        break;
      }
      case 168: {
        m.periodMs = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, ClientRow_NUMBERS);
    }
  }
}

export function writeClientRow(m: ClientRow, w: Writer): void {
  if (m.periodMs !== 0) {
    w.int64Counter(m.periodMs);
    w.tag(168);
  }
  if (m.renewedMs !== 0) {
    w.int64Counter(m.renewedMs);
    w.tag(160);
  }
  if (m.firstLeases.length !== 0) {
    const mark = w.length;
    for (let i = m.firstLeases.length - 1; i >= 0; i--) {
      w.int64(m.firstLeases[i] as bigint);
    }
    w.delimit(mark);
    w.tag(154);
  }
  if (m.leases !== 0) {
    w.uint32(m.leases);
    w.tag(144);
  }
  for (let i = m.firstWatchers.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeClientWatcher(m.firstWatchers[i] as ClientWatcher, w);
    w.delimit(mark);
    w.tag(138);
  }
  if (m.lag !== 0) {
    w.int64Counter(m.lag);
    w.tag(128);
  }
  if (m.watchers !== 0) {
    w.uint32(m.watchers);
    w.tag(120);
  }
  if (m.bytesPerMinute !== 0) {
    w.int64Counter(m.bytesPerMinute);
    w.tag(112);
  }
  if (m.errorsPerMinute !== 0) {
    w.int64Counter(m.errorsPerMinute);
    w.tag(104);
  }
  if (m.callsPerMinute !== 0) {
    w.int64Counter(m.callsPerMinute);
    w.tag(96);
  }
  if (m.closedConnections !== 0) {
    w.uint32(m.closedConnections);
    w.tag(88);
  }
  if (m.openConnections !== 0) {
    w.uint32(m.openConnections);
    w.tag(80);
  }
  if (m.ageMs !== 0) {
    w.int64Counter(m.ageMs);
    w.tag(72);
  }
  if (m.method !== '') {
    w.string(m.method);
    w.tag(66);
  }
  if (m.protocol !== '') {
    w.string(m.protocol);
    w.tag(58);
  }
  if (m.agent !== '') {
    w.string(m.agent);
    w.tag(50);
  }
  if (m.certificate !== '') {
    w.string(m.certificate);
    w.tag(42);
  }
  if (m.user !== '') {
    w.string(m.user);
    w.tag(34);
  }
  if (m.address !== '') {
    w.string(m.address);
    w.tag(26);
  }
  if (m.member !== '') {
    w.string(m.member);
    w.tag(18);
  }
  if (m.id !== '') {
    w.string(m.id);
    w.tag(10);
  }
}

/** etcdts.ClientWatcher. */
export interface ClientWatcher {
  /** Both are cut off after 128 bytes. */
  key: Uint8Array;
  rangeEnd: Uint8Array;
  /** The revisions that have not been sent to it yet. */
  lag: number;
}

export const ClientWatcher: MessageCodec<ClientWatcher> = {
  typeName: 'etcdts.ClientWatcher',
  fields: [
    { protoName: 'key', name: 'key', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'range_end', name: 'rangeEnd', number: 2, kind: 'bytes', presence: 'implicit' },
    { protoName: 'lag', name: 'lag', number: 3, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ key: given.key ?? EMPTY_BYTES, rangeEnd: given.rangeEnd ?? EMPTY_BYTES, lag: given.lag ?? 0 }),
  decode: (bytes) => ClientWatcher.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newClientWatcher();
    mergeClientWatcher(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeClientWatcher(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeClientWatcher,
};

export function newClientWatcher(): ClientWatcher {
  return { key: EMPTY_BYTES, rangeEnd: EMPTY_BYTES, lag: 0 };
}

const ClientWatcher_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeClientWatcher(m: ClientWatcher, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.key = r.bytes();
        break;
      }
      case 18: {
        m.rangeEnd = r.bytes();
        break;
      }
      case 24: {
        m.lag = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, ClientWatcher_NUMBERS);
    }
  }
}

export function writeClientWatcher(m: ClientWatcher, w: Writer): void {
  if (m.lag !== 0) {
    w.int64Counter(m.lag);
    w.tag(24);
  }
  if (m.rangeEnd.length !== 0) {
    w.bytes(m.rangeEnd);
    w.tag(18);
  }
  if (m.key.length !== 0) {
    w.bytes(m.key);
    w.tag(10);
  }
}

/** etcdts.UnaskedMember. */
export interface UnaskedMember {
  name: string;
  reason: string;
}

export const UnaskedMember: MessageCodec<UnaskedMember> = {
  typeName: 'etcdts.UnaskedMember',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'reason', name: 'reason', number: 2, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ name: given.name ?? '', reason: given.reason ?? '' }),
  decode: (bytes) => UnaskedMember.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newUnaskedMember();
    mergeUnaskedMember(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeUnaskedMember(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeUnaskedMember,
};

export function newUnaskedMember(): UnaskedMember {
  return { name: '', reason: '' };
}

const UnaskedMember_NUMBERS: readonly number[] = [1, 2];

export function mergeUnaskedMember(m: UnaskedMember, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      case 18: {
        m.reason = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, UnaskedMember_NUMBERS);
    }
  }
}

export function writeUnaskedMember(m: UnaskedMember, w: Writer): void {
  if (m.reason !== '') {
    w.string(m.reason);
    w.tag(18);
  }
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/** etcdts.ListClientsResponse. */
export interface ListClientsResponse {
  rows: ClientRow[];
  /** Whether the limit has left rows out. */
  more: boolean;
  notAsked: UnaskedMember[];
}

export const ListClientsResponse: MessageCodec<ListClientsResponse> = {
  typeName: 'etcdts.ListClientsResponse',
  fields: [
    { protoName: 'rows', name: 'rows', number: 1, kind: 'message', presence: 'repeated', message: () => ClientRow },
    { protoName: 'more', name: 'more', number: 2, kind: 'bool', presence: 'implicit' },
    { protoName: 'not_asked', name: 'notAsked', number: 3, kind: 'message', presence: 'repeated', message: () => UnaskedMember },
  ],
  create: (given = {}) => ({ rows: given.rows ?? [], more: given.more ?? false, notAsked: given.notAsked ?? [] }),
  decode: (bytes) => ListClientsResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newListClientsResponse();
    mergeListClientsResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeListClientsResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeListClientsResponse,
};

export function newListClientsResponse(): ListClientsResponse {
  return { rows: [], more: false, notAsked: [] };
}

const ListClientsResponse_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeListClientsResponse(m: ListClientsResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newClientRow();
        const outer = r.enter();
        mergeClientRow(item, r);
        r.leave(outer);
        m.rows.push(item);
        break;
      }
      case 16: {
        m.more = r.bool();
        break;
      }
      case 26: {
        const item = newUnaskedMember();
        const outer = r.enter();
        mergeUnaskedMember(item, r);
        r.leave(outer);
        m.notAsked.push(item);
        break;
      }
      default:
        r.skipUnknown(tag, ListClientsResponse_NUMBERS);
    }
  }
}

export function writeListClientsResponse(m: ListClientsResponse, w: Writer): void {
  for (let i = m.notAsked.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeUnaskedMember(m.notAsked[i] as UnaskedMember, w);
    w.delimit(mark);
    w.tag(26);
  }
  if (m.more) {
    w.bool(m.more);
    w.tag(16);
  }
  for (let i = m.rows.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeClientRow(m.rows[i] as ClientRow, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.CloseClientRequest. */
export interface CloseClientRequest {
  id: string;
}

export const CloseClientRequest: MessageCodec<CloseClientRequest> = {
  typeName: 'etcdts.CloseClientRequest',
  fields: [
    { protoName: 'id', name: 'id', number: 1, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ id: given.id ?? '' }),
  decode: (bytes) => CloseClientRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newCloseClientRequest();
    mergeCloseClientRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeCloseClientRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeCloseClientRequest,
};

export function newCloseClientRequest(): CloseClientRequest {
  return { id: '' };
}

const CloseClientRequest_NUMBERS: readonly number[] = [1];

export function mergeCloseClientRequest(m: CloseClientRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.id = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, CloseClientRequest_NUMBERS);
    }
  }
}

export function writeCloseClientRequest(m: CloseClientRequest, w: Writer): void {
  if (m.id !== '') {
    w.string(m.id);
    w.tag(10);
  }
}

/** etcdts.CloseClientResponse. */
export interface CloseClientResponse {
}

export const CloseClientResponse: MessageCodec<CloseClientResponse> = {
  typeName: 'etcdts.CloseClientResponse',
  fields: [
  ],
  create: () => ({}),
  decode: (bytes) => CloseClientResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newCloseClientResponse();
    mergeCloseClientResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeCloseClientResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeCloseClientResponse,
};

export function newCloseClientResponse(): CloseClientResponse {
  return { };
}

const CloseClientResponse_NUMBERS: readonly number[] = [];

export function mergeCloseClientResponse(_m: CloseClientResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipUnknown(tag, CloseClientResponse_NUMBERS);
    }
  }
}

export function writeCloseClientResponse(_m: CloseClientResponse, _w: Writer): void {
}

/** etcdts.FindAuthorsRequest. */
export interface FindAuthorsRequest {
  /** At most 1,000. */
  revisions: number[];
  /** Also searches by key, for revisions that are compacted. */
  keys: KeySearch | undefined;
}

export const FindAuthorsRequest: MessageCodec<FindAuthorsRequest> = {
  typeName: 'etcdts.FindAuthorsRequest',
  fields: [
    { protoName: 'revisions', name: 'revisions', number: 1, kind: 'int64', presence: 'repeated', counter: true },
    { protoName: 'keys', name: 'keys', number: 2, kind: 'message', presence: 'optional', message: () => KeySearch },
  ],
  create: (given = {}) => ({ revisions: given.revisions ?? [], keys: given.keys }),
  decode: (bytes) => FindAuthorsRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newFindAuthorsRequest();
    mergeFindAuthorsRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeFindAuthorsRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeFindAuthorsRequest,
};

export function newFindAuthorsRequest(): FindAuthorsRequest {
  return { revisions: [], keys: undefined };
}

const FindAuthorsRequest_NUMBERS: readonly number[] = [1, 2];

export function mergeFindAuthorsRequest(m: FindAuthorsRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.revisions.push(r.int64Counter());
        break;
      }
      case 10: {
        const outer = r.enter();
        while (!r.done) m.revisions.push(r.int64Counter());
        r.leave(outer);
        break;
      }
      case 18: {
        if (m.keys === undefined) m.keys = newKeySearch();
        const outer = r.enter();
        mergeKeySearch(m.keys, r);
        r.leave(outer);
        break;
      }
      default:
        r.skipUnknown(tag, FindAuthorsRequest_NUMBERS);
    }
  }
}

export function writeFindAuthorsRequest(m: FindAuthorsRequest, w: Writer): void {
  if (m.keys !== undefined) {
    const mark = w.length;
    writeKeySearch(m.keys, w);
    w.delimit(mark);
    w.tag(18);
  }
  if (m.revisions.length !== 0) {
    const mark = w.length;
    for (let i = m.revisions.length - 1; i >= 0; i--) {
      w.int64Counter(m.revisions[i] as number);
    }
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.KeySearch. */
export interface KeySearch {
  /** As in a RangeRequest. */
  key: Uint8Array;
  rangeEnd: Uint8Array;
  maxRevision: number;
  /** The number of writes, newest first; at most 1,000. */
  limit: number;
}

export const KeySearch: MessageCodec<KeySearch> = {
  typeName: 'etcdts.KeySearch',
  fields: [
    { protoName: 'key', name: 'key', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'range_end', name: 'rangeEnd', number: 2, kind: 'bytes', presence: 'implicit' },
    { protoName: 'max_revision', name: 'maxRevision', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'limit', name: 'limit', number: 4, kind: 'uint32', presence: 'implicit' },
  ],
  create: (given = {}) => ({ key: given.key ?? EMPTY_BYTES, rangeEnd: given.rangeEnd ?? EMPTY_BYTES, maxRevision: given.maxRevision ?? 0, limit: given.limit ?? 0 }),
  decode: (bytes) => KeySearch.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newKeySearch();
    mergeKeySearch(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeKeySearch(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeKeySearch,
};

export function newKeySearch(): KeySearch {
  return { key: EMPTY_BYTES, rangeEnd: EMPTY_BYTES, maxRevision: 0, limit: 0 };
}

const KeySearch_NUMBERS: readonly number[] = [1, 2, 3, 4];

export function mergeKeySearch(m: KeySearch, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.key = r.bytes();
        break;
      }
      case 18: {
        m.rangeEnd = r.bytes();
        break;
      }
      case 24: {
        m.maxRevision = r.int64Counter();
        break;
      }
      case 32: {
        m.limit = r.uint32();
        break;
      }
      default:
        r.skipUnknown(tag, KeySearch_NUMBERS);
    }
  }
}

export function writeKeySearch(m: KeySearch, w: Writer): void {
  if (m.limit !== 0) {
    w.uint32(m.limit);
    w.tag(32);
  }
  if (m.maxRevision !== 0) {
    w.int64Counter(m.maxRevision);
    w.tag(24);
  }
  if (m.rangeEnd.length !== 0) {
    w.bytes(m.rangeEnd);
    w.tag(18);
  }
  if (m.key.length !== 0) {
    w.bytes(m.key);
    w.tag(10);
  }
}

/**
 * A put or delete of a request that has changed keys.
 * etcdts.AuditedWrite.
 */
export interface AuditedWrite {
  change: AuditedChange | undefined;
  key: Uint8Array;
  rangeEnd: Uint8Array;
  isDelete: boolean;
  /** The log does not show whether its branch of a txn ran. */
  isUncertain: boolean;
  /** -1 for a delete, or if the put kept the previous value. */
  valueSize: number;
  lease: bigint;
}

export const AuditedWrite: MessageCodec<AuditedWrite> = {
  typeName: 'etcdts.AuditedWrite',
  fields: [
    { protoName: 'change', name: 'change', number: 1, kind: 'message', presence: 'optional', message: () => AuditedChange },
    { protoName: 'key', name: 'key', number: 2, kind: 'bytes', presence: 'implicit' },
    { protoName: 'range_end', name: 'rangeEnd', number: 3, kind: 'bytes', presence: 'implicit' },
    { protoName: 'is_delete', name: 'isDelete', number: 4, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_uncertain', name: 'isUncertain', number: 5, kind: 'bool', presence: 'implicit' },
    { protoName: 'value_size', name: 'valueSize', number: 6, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'lease', name: 'lease', number: 7, kind: 'int64', presence: 'implicit' },
  ],
  create: (given = {}) => ({ change: given.change, key: given.key ?? EMPTY_BYTES, rangeEnd: given.rangeEnd ?? EMPTY_BYTES, isDelete: given.isDelete ?? false, isUncertain: given.isUncertain ?? false, valueSize: given.valueSize ?? 0, lease: given.lease ?? 0n }),
  decode: (bytes) => AuditedWrite.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newAuditedWrite();
    mergeAuditedWrite(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeAuditedWrite(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeAuditedWrite,
};

export function newAuditedWrite(): AuditedWrite {
  return { change: undefined, key: EMPTY_BYTES, rangeEnd: EMPTY_BYTES, isDelete: false, isUncertain: false, valueSize: 0, lease: 0n };
}

const AuditedWrite_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function mergeAuditedWrite(m: AuditedWrite, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        if (m.change === undefined) m.change = newAuditedChange();
        const outer = r.enter();
        mergeAuditedChange(m.change, r);
        r.leave(outer);
        break;
      }
      case 18: {
        m.key = r.bytes();
        break;
      }
      case 26: {
        m.rangeEnd = r.bytes();
        break;
      }
      case 32: {
        m.isDelete = r.bool();
        break;
      }
      case 40: {
        m.isUncertain = r.bool();
        break;
      }
      case 48: {
        m.valueSize = r.int64Counter();
        break;
      }
      case 56: {
        m.lease = r.int64();
        break;
      }
      default:
        r.skipUnknown(tag, AuditedWrite_NUMBERS);
    }
  }
}

export function writeAuditedWrite(m: AuditedWrite, w: Writer): void {
  if (m.lease !== 0n) {
    w.int64(m.lease);
    w.tag(56);
  }
  if (m.valueSize !== 0) {
    w.int64Counter(m.valueSize);
    w.tag(48);
  }
  if (m.isUncertain) {
    w.bool(m.isUncertain);
    w.tag(40);
  }
  if (m.isDelete) {
    w.bool(m.isDelete);
    w.tag(32);
  }
  if (m.rangeEnd.length !== 0) {
    w.bytes(m.rangeEnd);
    w.tag(26);
  }
  if (m.key.length !== 0) {
    w.bytes(m.key);
    w.tag(18);
  }
  if (m.change !== undefined) {
    const mark = w.length;
    writeAuditedChange(m.change, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.AuditedChange. */
export interface AuditedChange {
  revision: number;
  timeMs: number;
  user: string;
  address: string;
  member: string;
  call: string;
}

export const AuditedChange: MessageCodec<AuditedChange> = {
  typeName: 'etcdts.AuditedChange',
  fields: [
    { protoName: 'revision', name: 'revision', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'time_ms', name: 'timeMs', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'user', name: 'user', number: 3, kind: 'string', presence: 'implicit' },
    { protoName: 'address', name: 'address', number: 4, kind: 'string', presence: 'implicit' },
    { protoName: 'member', name: 'member', number: 5, kind: 'string', presence: 'implicit' },
    { protoName: 'call', name: 'call', number: 6, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ revision: given.revision ?? 0, timeMs: given.timeMs ?? 0, user: given.user ?? '', address: given.address ?? '', member: given.member ?? '', call: given.call ?? '' }),
  decode: (bytes) => AuditedChange.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newAuditedChange();
    mergeAuditedChange(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeAuditedChange(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeAuditedChange,
};

export function newAuditedChange(): AuditedChange {
  return { revision: 0, timeMs: 0, user: '', address: '', member: '', call: '' };
}

const AuditedChange_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6];

export function mergeAuditedChange(m: AuditedChange, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.revision = r.int64Counter();
        break;
      }
      case 16: {
        m.timeMs = r.int64Counter();
        break;
      }
      case 26: {
        m.user = r.string();
        break;
      }
      case 34: {
        m.address = r.string();
        break;
      }
      case 42: {
        m.member = r.string();
        break;
      }
      case 50: {
        m.call = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, AuditedChange_NUMBERS);
    }
  }
}

export function writeAuditedChange(m: AuditedChange, w: Writer): void {
  if (m.call !== '') {
    w.string(m.call);
    w.tag(50);
  }
  if (m.member !== '') {
    w.string(m.member);
    w.tag(42);
  }
  if (m.address !== '') {
    w.string(m.address);
    w.tag(34);
  }
  if (m.user !== '') {
    w.string(m.user);
    w.tag(26);
  }
  if (m.timeMs !== 0) {
    w.int64Counter(m.timeMs);
    w.tag(16);
  }
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(8);
  }
}

/** etcdts.FindAuthorsResponse. */
export interface FindAuthorsResponse {
  /** Only the changes that an audit log has. */
  changes: AuditedChange[];
  /** Members whose audit logs were not searched, or not to their end. */
  notAsked: UnaskedMember[];
  writes: AuditedWrite[];
  /** Whether the request had `keys`. Release 0.12 ignores that field. */
  searchedKeys: boolean;
}

export const FindAuthorsResponse: MessageCodec<FindAuthorsResponse> = {
  typeName: 'etcdts.FindAuthorsResponse',
  fields: [
    { protoName: 'changes', name: 'changes', number: 1, kind: 'message', presence: 'repeated', message: () => AuditedChange },
    { protoName: 'not_asked', name: 'notAsked', number: 2, kind: 'message', presence: 'repeated', message: () => UnaskedMember },
    { protoName: 'writes', name: 'writes', number: 3, kind: 'message', presence: 'repeated', message: () => AuditedWrite },
    { protoName: 'searched_keys', name: 'searchedKeys', number: 4, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ changes: given.changes ?? [], notAsked: given.notAsked ?? [], writes: given.writes ?? [], searchedKeys: given.searchedKeys ?? false }),
  decode: (bytes) => FindAuthorsResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newFindAuthorsResponse();
    mergeFindAuthorsResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeFindAuthorsResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeFindAuthorsResponse,
};

export function newFindAuthorsResponse(): FindAuthorsResponse {
  return { changes: [], notAsked: [], writes: [], searchedKeys: false };
}

const FindAuthorsResponse_NUMBERS: readonly number[] = [1, 2, 3, 4];

export function mergeFindAuthorsResponse(m: FindAuthorsResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newAuditedChange();
        const outer = r.enter();
        mergeAuditedChange(item, r);
        r.leave(outer);
        m.changes.push(item);
        break;
      }
      case 18: {
        const item = newUnaskedMember();
        const outer = r.enter();
        mergeUnaskedMember(item, r);
        r.leave(outer);
        m.notAsked.push(item);
        break;
      }
      case 26: {
        const item = newAuditedWrite();
        const outer = r.enter();
        mergeAuditedWrite(item, r);
        r.leave(outer);
        m.writes.push(item);
        break;
      }
      case 32: {
        m.searchedKeys = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, FindAuthorsResponse_NUMBERS);
    }
  }
}

export function writeFindAuthorsResponse(m: FindAuthorsResponse, w: Writer): void {
  if (m.searchedKeys) {
    w.bool(m.searchedKeys);
    w.tag(32);
  }
  for (let i = m.writes.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeAuditedWrite(m.writes[i] as AuditedWrite, w);
    w.delimit(mark);
    w.tag(26);
  }
  for (let i = m.notAsked.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeUnaskedMember(m.notAsked[i] as UnaskedMember, w);
    w.delimit(mark);
    w.tag(18);
  }
  for (let i = m.changes.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeAuditedChange(m.changes[i] as AuditedChange, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.ListLimitsRequest. */
export interface ListLimitsRequest {
}

export const ListLimitsRequest: MessageCodec<ListLimitsRequest> = {
  typeName: 'etcdts.ListLimitsRequest',
  fields: [
  ],
  create: () => ({}),
  decode: (bytes) => ListLimitsRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newListLimitsRequest();
    mergeListLimitsRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeListLimitsRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeListLimitsRequest,
};

export function newListLimitsRequest(): ListLimitsRequest {
  return { };
}

const ListLimitsRequest_NUMBERS: readonly number[] = [];

export function mergeListLimitsRequest(_m: ListLimitsRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipUnknown(tag, ListLimitsRequest_NUMBERS);
    }
  }
}

export function writeListLimitsRequest(_m: ListLimitsRequest, _w: Writer): void {
}

/**
 * A user without the root role gets only the rules that can apply to it, or whose prefix it may read.
 * etcdts.ListLimitsResponse.
 */
export interface ListLimitsResponse {
  /** A rule that the members define in different ways has a row for each. */
  rows: LimitRow[];
  /** Whether a member that was asked lacks one of the rows. */
  rulesDiffer: boolean;
  notAsked: UnaskedMember[];
}

export const ListLimitsResponse: MessageCodec<ListLimitsResponse> = {
  typeName: 'etcdts.ListLimitsResponse',
  fields: [
    { protoName: 'rows', name: 'rows', number: 1, kind: 'message', presence: 'repeated', message: () => LimitRow },
    { protoName: 'rules_differ', name: 'rulesDiffer', number: 2, kind: 'bool', presence: 'implicit' },
    { protoName: 'not_asked', name: 'notAsked', number: 3, kind: 'message', presence: 'repeated', message: () => UnaskedMember },
  ],
  create: (given = {}) => ({ rows: given.rows ?? [], rulesDiffer: given.rulesDiffer ?? false, notAsked: given.notAsked ?? [] }),
  decode: (bytes) => ListLimitsResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newListLimitsResponse();
    mergeListLimitsResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeListLimitsResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeListLimitsResponse,
};

export function newListLimitsResponse(): ListLimitsResponse {
  return { rows: [], rulesDiffer: false, notAsked: [] };
}

const ListLimitsResponse_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeListLimitsResponse(m: ListLimitsResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newLimitRow();
        const outer = r.enter();
        mergeLimitRow(item, r);
        r.leave(outer);
        m.rows.push(item);
        break;
      }
      case 16: {
        m.rulesDiffer = r.bool();
        break;
      }
      case 26: {
        const item = newUnaskedMember();
        const outer = r.enter();
        mergeUnaskedMember(item, r);
        r.leave(outer);
        m.notAsked.push(item);
        break;
      }
      default:
        r.skipUnknown(tag, ListLimitsResponse_NUMBERS);
    }
  }
}

export function writeListLimitsResponse(m: ListLimitsResponse, w: Writer): void {
  for (let i = m.notAsked.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeUnaskedMember(m.notAsked[i] as UnaskedMember, w);
    w.delimit(mark);
    w.tag(26);
  }
  if (m.rulesDiffer) {
    w.bool(m.rulesDiffer);
    w.tag(16);
  }
  for (let i = m.rows.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeLimitRow(m.rows[i] as LimitRow, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/**
 * A rule of --limits-file.
 * etcdts.LimitRow.
 */
export interface LimitRow {
  name: string;
  /** Those that it has of user, common-name, prefix, applies-to and "mode: report". */
  settings: LimitSetting[];
  measures: LimitMeasure[];
  /** The part of the use of max-bytes that a compaction can remove. */
  historyBytes: number;
  /** While a member counts the prefix, its use of max-bytes and max-keys is too low. */
  isCounting: boolean;
  /** Summed over the members, since each started. "mode: report" counts in `reported`. */
  rejected: number;
  reported: number;
  /** Both counts are 0, because the caller may not see them. */
  hidesRejections: boolean;
  /** The members that have this rule. */
  members: LimitAtMember[];
  /** Whether its user and common-name select the caller. Not set for the root role. */
  selectsCaller: boolean;
}

export const LimitRow: MessageCodec<LimitRow> = {
  typeName: 'etcdts.LimitRow',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'settings', name: 'settings', number: 2, kind: 'message', presence: 'repeated', message: () => LimitSetting },
    { protoName: 'measures', name: 'measures', number: 3, kind: 'message', presence: 'repeated', message: () => LimitMeasure },
    { protoName: 'history_bytes', name: 'historyBytes', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'is_counting', name: 'isCounting', number: 5, kind: 'bool', presence: 'implicit' },
    { protoName: 'rejected', name: 'rejected', number: 6, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'reported', name: 'reported', number: 7, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'hides_rejections', name: 'hidesRejections', number: 8, kind: 'bool', presence: 'implicit' },
    { protoName: 'members', name: 'members', number: 9, kind: 'message', presence: 'repeated', message: () => LimitAtMember },
    { protoName: 'selects_caller', name: 'selectsCaller', number: 10, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ name: given.name ?? '', settings: given.settings ?? [], measures: given.measures ?? [], historyBytes: given.historyBytes ?? 0, isCounting: given.isCounting ?? false, rejected: given.rejected ?? 0, reported: given.reported ?? 0, hidesRejections: given.hidesRejections ?? false, members: given.members ?? [], selectsCaller: given.selectsCaller ?? false }),
  decode: (bytes) => LimitRow.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newLimitRow();
    mergeLimitRow(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeLimitRow(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeLimitRow,
};

export function newLimitRow(): LimitRow {
  return { name: '', settings: [], measures: [], historyBytes: 0, isCounting: false, rejected: 0, reported: 0, hidesRejections: false, members: [], selectsCaller: false };
}

const LimitRow_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

export function mergeLimitRow(m: LimitRow, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      case 18: {
        const item = newLimitSetting();
        const outer = r.enter();
        mergeLimitSetting(item, r);
        r.leave(outer);
        m.settings.push(item);
        break;
      }
      case 26: {
        const item = newLimitMeasure();
        const outer = r.enter();
        mergeLimitMeasure(item, r);
        r.leave(outer);
        m.measures.push(item);
        break;
      }
      case 32: {
        m.historyBytes = r.int64Counter();
        break;
      }
      case 40: {
        m.isCounting = r.bool();
        break;
      }
      case 48: {
        m.rejected = r.int64Counter();
        break;
      }
      case 56: {
        m.reported = r.int64Counter();
        break;
      }
      case 64: {
        m.hidesRejections = r.bool();
        break;
      }
      case 74: {
        const item = newLimitAtMember();
        const outer = r.enter();
        mergeLimitAtMember(item, r);
        r.leave(outer);
        m.members.push(item);
        break;
      }
      case 80: {
        m.selectsCaller = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, LimitRow_NUMBERS);
    }
  }
}

export function writeLimitRow(m: LimitRow, w: Writer): void {
  if (m.selectsCaller) {
    w.bool(m.selectsCaller);
    w.tag(80);
  }
  for (let i = m.members.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeLimitAtMember(m.members[i] as LimitAtMember, w);
    w.delimit(mark);
    w.tag(74);
  }
  if (m.hidesRejections) {
    w.bool(m.hidesRejections);
    w.tag(64);
  }
  if (m.reported !== 0) {
    w.int64Counter(m.reported);
    w.tag(56);
  }
  if (m.rejected !== 0) {
    w.int64Counter(m.rejected);
    w.tag(48);
  }
  if (m.isCounting) {
    w.bool(m.isCounting);
    w.tag(40);
  }
  if (m.historyBytes !== 0) {
    w.int64Counter(m.historyBytes);
    w.tag(32);
  }
  for (let i = m.measures.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeLimitMeasure(m.measures[i] as LimitMeasure, w);
    w.delimit(mark);
    w.tag(26);
  }
  for (let i = m.settings.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeLimitSetting(m.settings[i] as LimitSetting, w);
    w.delimit(mark);
    w.tag(18);
  }
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/** etcdts.LimitSetting. */
export interface LimitSetting {
  key: string;
  value: string;
}

export const LimitSetting: MessageCodec<LimitSetting> = {
  typeName: 'etcdts.LimitSetting',
  fields: [
    { protoName: 'key', name: 'key', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'value', name: 'value', number: 2, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ key: given.key ?? '', value: given.value ?? '' }),
  decode: (bytes) => LimitSetting.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newLimitSetting();
    mergeLimitSetting(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeLimitSetting(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeLimitSetting,
};

export function newLimitSetting(): LimitSetting {
  return { key: '', value: '' };
}

const LimitSetting_NUMBERS: readonly number[] = [1, 2];

export function mergeLimitSetting(m: LimitSetting, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.key = r.string();
        break;
      }
      case 18: {
        m.value = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, LimitSetting_NUMBERS);
    }
  }
}

export function writeLimitSetting(m: LimitSetting, w: Writer): void {
  if (m.value !== '') {
    w.string(m.value);
    w.tag(18);
  }
  if (m.key !== '') {
    w.string(m.key);
    w.tag(10);
  }
}

/**
 * Amounts are decimal numbers, since a rate can be a fraction.
 * etcdts.LimitMeasure.
 */
export interface LimitMeasure {
  /** As in the file, such as max-bytes or requests-per-second. */
  name: string;
  limit: string;
  /**
   * The highest at any member; empty if the caller may not see it. A rate is the average of ten seconds.
   * Of a rule with "*", the root role gets the highest use of any caller, and other users their own.
   */
  used: string;
}

export const LimitMeasure: MessageCodec<LimitMeasure> = {
  typeName: 'etcdts.LimitMeasure',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'limit', name: 'limit', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'used', name: 'used', number: 3, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ name: given.name ?? '', limit: given.limit ?? '', used: given.used ?? '' }),
  decode: (bytes) => LimitMeasure.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newLimitMeasure();
    mergeLimitMeasure(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeLimitMeasure(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeLimitMeasure,
};

export function newLimitMeasure(): LimitMeasure {
  return { name: '', limit: '', used: '' };
}

const LimitMeasure_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeLimitMeasure(m: LimitMeasure, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      case 18: {
        m.limit = r.string();
        break;
      }
      case 26: {
        m.used = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, LimitMeasure_NUMBERS);
    }
  }
}

export function writeLimitMeasure(m: LimitMeasure, w: Writer): void {
  if (m.used !== '') {
    w.string(m.used);
    w.tag(26);
  }
  if (m.limit !== '') {
    w.string(m.limit);
    w.tag(18);
  }
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/** etcdts.LimitAtMember. */
export interface LimitAtMember {
  name: string;
  /** For each of the row's measures. */
  used: string[];
  rejected: number;
  reported: number;
}

export const LimitAtMember: MessageCodec<LimitAtMember> = {
  typeName: 'etcdts.LimitAtMember',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'used', name: 'used', number: 2, kind: 'string', presence: 'repeated' },
    { protoName: 'rejected', name: 'rejected', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'reported', name: 'reported', number: 4, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ name: given.name ?? '', used: given.used ?? [], rejected: given.rejected ?? 0, reported: given.reported ?? 0 }),
  decode: (bytes) => LimitAtMember.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newLimitAtMember();
    mergeLimitAtMember(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeLimitAtMember(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeLimitAtMember,
};

export function newLimitAtMember(): LimitAtMember {
  return { name: '', used: [], rejected: 0, reported: 0 };
}

const LimitAtMember_NUMBERS: readonly number[] = [1, 2, 3, 4];

export function mergeLimitAtMember(m: LimitAtMember, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      case 18: {
        m.used.push(r.string());
        break;
      }
      case 24: {
        m.rejected = r.int64Counter();
        break;
      }
      case 32: {
        m.reported = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, LimitAtMember_NUMBERS);
    }
  }
}

export function writeLimitAtMember(m: LimitAtMember, w: Writer): void {
  if (m.reported !== 0) {
    w.int64Counter(m.reported);
    w.tag(32);
  }
  if (m.rejected !== 0) {
    w.int64Counter(m.rejected);
    w.tag(24);
  }
  for (let i = m.used.length - 1; i >= 0; i--) {
    w.string(m.used[i] as string);
    w.tag(18);
  }
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/**
 * What a member asks its peers for ListLimits.
 * etcdts.LimitViewer.
 */
export interface LimitViewer {
  user: string;
  commonName: string;
  isRoot: boolean;
}

export const LimitViewer: MessageCodec<LimitViewer> = {
  typeName: 'etcdts.LimitViewer',
  fields: [
    { protoName: 'user', name: 'user', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'common_name', name: 'commonName', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'is_root', name: 'isRoot', number: 3, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ user: given.user ?? '', commonName: given.commonName ?? '', isRoot: given.isRoot ?? false }),
  decode: (bytes) => LimitViewer.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newLimitViewer();
    mergeLimitViewer(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeLimitViewer(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeLimitViewer,
};

export function newLimitViewer(): LimitViewer {
  return { user: '', commonName: '', isRoot: false };
}

const LimitViewer_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeLimitViewer(m: LimitViewer, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.user = r.string();
        break;
      }
      case 18: {
        m.commonName = r.string();
        break;
      }
      case 24: {
        m.isRoot = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, LimitViewer_NUMBERS);
    }
  }
}

export function writeLimitViewer(m: LimitViewer, w: Writer): void {
  if (m.isRoot) {
    w.bool(m.isRoot);
    w.tag(24);
  }
  if (m.commonName !== '') {
    w.string(m.commonName);
    w.tag(18);
  }
  if (m.user !== '') {
    w.string(m.user);
    w.tag(10);
  }
}

/** etcdts.WhoAmIRequest. */
export interface WhoAmIRequest {
}

export const WhoAmIRequest: MessageCodec<WhoAmIRequest> = {
  typeName: 'etcdts.WhoAmIRequest',
  fields: [
  ],
  create: () => ({}),
  decode: (bytes) => WhoAmIRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newWhoAmIRequest();
    mergeWhoAmIRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeWhoAmIRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeWhoAmIRequest,
};

export function newWhoAmIRequest(): WhoAmIRequest {
  return { };
}

const WhoAmIRequest_NUMBERS: readonly number[] = [];

export function mergeWhoAmIRequest(_m: WhoAmIRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipUnknown(tag, WhoAmIRequest_NUMBERS);
    }
  }
}

export function writeWhoAmIRequest(_m: WhoAmIRequest, _w: Writer): void {
}

/** etcdts.WhoAmIResponse. */
export interface WhoAmIResponse {
  /** The user of the call's token or certificate. Empty while auth is disabled. */
  user: string;
}

export const WhoAmIResponse: MessageCodec<WhoAmIResponse> = {
  typeName: 'etcdts.WhoAmIResponse',
  fields: [
    { protoName: 'user', name: 'user', number: 1, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ user: given.user ?? '' }),
  decode: (bytes) => WhoAmIResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newWhoAmIResponse();
    mergeWhoAmIResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeWhoAmIResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeWhoAmIResponse,
};

export function newWhoAmIResponse(): WhoAmIResponse {
  return { user: '' };
}

const WhoAmIResponse_NUMBERS: readonly number[] = [1];

export function mergeWhoAmIResponse(m: WhoAmIResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.user = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, WhoAmIResponse_NUMBERS);
    }
  }
}

export function writeWhoAmIResponse(m: WhoAmIResponse, w: Writer): void {
  if (m.user !== '') {
    w.string(m.user);
    w.tag(10);
  }
}

/** Service etcdts.Activity. */
export const ActivityService: {
  readonly typeName: string;
  readonly methods: {
    readonly ListClients: MethodDescriptor<ListClientsRequest, ListClientsResponse>;
    readonly CloseClient: MethodDescriptor<CloseClientRequest, CloseClientResponse>;
    readonly FindAuthors: MethodDescriptor<FindAuthorsRequest, FindAuthorsResponse>;
    readonly ListLimits: MethodDescriptor<ListLimitsRequest, ListLimitsResponse>;
    readonly WhoAmI: MethodDescriptor<WhoAmIRequest, WhoAmIResponse>;
  };
} = {
  typeName: 'etcdts.Activity',
  methods: {
    ListClients: { name: 'ListClients', path: '/etcdts.Activity/ListClients', request: ListClientsRequest, response: ListClientsResponse, requestStream: false, responseStream: false },
    CloseClient: { name: 'CloseClient', path: '/etcdts.Activity/CloseClient', request: CloseClientRequest, response: CloseClientResponse, requestStream: false, responseStream: false },
    FindAuthors: { name: 'FindAuthors', path: '/etcdts.Activity/FindAuthors', request: FindAuthorsRequest, response: FindAuthorsResponse, requestStream: false, responseStream: false },
    ListLimits: { name: 'ListLimits', path: '/etcdts.Activity/ListLimits', request: ListLimitsRequest, response: ListLimitsResponse, requestStream: false, responseStream: false },
    WhoAmI: { name: 'WhoAmI', path: '/etcdts.Activity/WhoAmI', request: WhoAmIRequest, response: WhoAmIResponse, requestStream: false, responseStream: false },
  },
};
