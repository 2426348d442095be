// Generated from proto/console.proto by tools/codegen (npm run generate); do not edit.
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MessageCodec, MethodDescriptor } from '../runtime/codec.ts';
import { Reader } from '../runtime/reader.ts';
import { sharedWriter, type Writer } from '../runtime/writer.ts';
import { UsageReport, UsageRequest } from './usage.ts';

/** etcdts.Nothing. */
export interface Nothing {
}

export const Nothing: MessageCodec<Nothing> = {
  typeName: 'etcdts.Nothing',
  fields: [
  ],
  create: () => ({}),
  decode: (bytes) => Nothing.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newNothing();
    mergeNothing(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeNothing(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeNothing,
};

export function newNothing(): Nothing {
  return { };
}

const Nothing_NUMBERS: readonly number[] = [];

export function mergeNothing(_m: Nothing, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipUnknown(tag, Nothing_NUMBERS);
    }
  }
}

export function writeNothing(_m: Nothing, _w: Writer): void {
}

/**
 * The keys in [start, end). An empty end is unbounded.
 * etcdts.Stretch.
 */
export interface Stretch {
  start: Uint8Array;
  end: Uint8Array;
}

export const Stretch: MessageCodec<Stretch> = {
  typeName: 'etcdts.Stretch',
  fields: [
    { protoName: 'start', name: 'start', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'end', name: 'end', number: 2, kind: 'bytes', presence: 'implicit' },
  ],
  create: (given = {}) => ({ start: given.start ?? EMPTY_BYTES, end: given.end ?? EMPTY_BYTES }),
  decode: (bytes) => Stretch.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newStretch();
    mergeStretch(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeStretch(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeStretch,
};

export function newStretch(): Stretch {
  return { start: EMPTY_BYTES, end: EMPTY_BYTES };
}

const Stretch_NUMBERS: readonly number[] = [1, 2];

export function mergeStretch(m: Stretch, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.start = r.bytes();
        break;
      }
      case 18: {
        m.end = r.bytes();
        break;
      }
      default:
        r.skipUnknown(tag, Stretch_NUMBERS);
    }
  }
}

export function writeStretch(m: Stretch, w: Writer): void {
  if (m.end.length !== 0) {
    w.bytes(m.end);
    w.tag(18);
  }
  if (m.start.length !== 0) {
    w.bytes(m.start);
    w.tag(10);
  }
}

/** etcdts.SessionResponse. */
export interface SessionResponse {
  label: string;
  isReadOnly: boolean;
  /** The caller may neither access data nor log in. */
  isClosed: boolean;
  isAuthEnabled: boolean;
  /** The remaining fields are set only if is_in is true. */
  isIn: boolean;
  user: string;
  roles: string[];
  isRoot: boolean;
  readable: Stretch[];
  writable: Stretch[];
  /** These four are set before login, which requires a leader and a voter. They identify no member. */
  hasLeader: boolean;
  member: bigint;
  revision: number;
  compactRevision: number;
  nowMs: number;
  retentionMs: number;
  txnOpsMax: number;
  requestBytesMax: number;
  voters: number;
  connectedVoters: number;
  memberName: string;
  cluster: bigint;
  /** This member's advertised client URLs. */
  clientUrls: string[];
  isLearner: boolean;
  hasNospaceAlarm: boolean;
  maySnapshot: boolean;
  /** The earliest time that RevisionAt can resolve; 0 for none. */
  timesSinceMs: number;
}

export const SessionResponse: MessageCodec<SessionResponse> = {
  typeName: 'etcdts.SessionResponse',
  fields: [
    { protoName: 'label', name: 'label', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'is_read_only', name: 'isReadOnly', number: 2, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_closed', name: 'isClosed', number: 3, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_auth_enabled', name: 'isAuthEnabled', number: 4, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_in', name: 'isIn', number: 5, kind: 'bool', presence: 'implicit' },
    { protoName: 'user', name: 'user', number: 6, kind: 'string', presence: 'implicit' },
    { protoName: 'roles', name: 'roles', number: 7, kind: 'string', presence: 'repeated' },
    { protoName: 'is_root', name: 'isRoot', number: 8, kind: 'bool', presence: 'implicit' },
    { protoName: 'readable', name: 'readable', number: 9, kind: 'message', presence: 'repeated', message: () => Stretch },
    { protoName: 'writable', name: 'writable', number: 10, kind: 'message', presence: 'repeated', message: () => Stretch },
    { protoName: 'has_leader', name: 'hasLeader', number: 11, kind: 'bool', presence: 'implicit' },
    { protoName: 'member', name: 'member', number: 12, kind: 'uint64', presence: 'implicit' },
    { protoName: 'revision', name: 'revision', number: 13, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'compact_revision', name: 'compactRevision', number: 14, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'now_ms', name: 'nowMs', number: 15, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'retention_ms', name: 'retentionMs', number: 16, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'txn_ops_max', name: 'txnOpsMax', number: 17, kind: 'uint32', presence: 'implicit' },
    { protoName: 'request_bytes_max', name: 'requestBytesMax', number: 18, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'voters', name: 'voters', number: 19, kind: 'uint32', presence: 'implicit' },
    { protoName: 'connected_voters', name: 'connectedVoters', number: 20, kind: 'uint32', presence: 'implicit' },
    { protoName: 'member_name', name: 'memberName', number: 21, kind: 'string', presence: 'implicit' },
    { protoName: 'cluster', name: 'cluster', number: 22, kind: 'uint64', presence: 'implicit' },
    { protoName: 'client_urls', name: 'clientUrls', number: 23, kind: 'string', presence: 'repeated' },
    { protoName: 'is_learner', name: 'isLearner', number: 24, kind: 'bool', presence: 'implicit' },
    { protoName: 'has_nospace_alarm', name: 'hasNospaceAlarm', number: 25, kind: 'bool', presence: 'implicit' },
    { protoName: 'may_snapshot', name: 'maySnapshot', number: 26, kind: 'bool', presence: 'implicit' },
    { protoName: 'times_since_ms', name: 'timesSinceMs', number: 27, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ label: given.label ?? '', isReadOnly: given.isReadOnly ?? false, isClosed: given.isClosed ?? false, isAuthEnabled: given.isAuthEnabled ?? false, isIn: given.isIn ?? false, user: given.user ?? '', roles: given.roles ?? [], isRoot: given.isRoot ?? false, readable: given.readable ?? [], writable: given.writable ?? [], hasLeader: given.hasLeader ?? false, member: given.member ?? 0n, revision: given.revision ?? 0, compactRevision: given.compactRevision ?? 0, nowMs: given.nowMs ?? 0, retentionMs: given.retentionMs ?? 0, txnOpsMax: given.txnOpsMax ?? 0, requestBytesMax: given.requestBytesMax ?? 0, voters: given.voters ?? 0, connectedVoters: given.connectedVoters ?? 0, memberName: given.memberName ?? '', cluster: given.cluster ?? 0n, clientUrls: given.clientUrls ?? [], isLearner: given.isLearner ?? false, hasNospaceAlarm: given.hasNospaceAlarm ?? false, maySnapshot: given.maySnapshot ?? false, timesSinceMs: given.timesSinceMs ?? 0 }),
  decode: (bytes) => SessionResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSessionResponse();
    mergeSessionResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSessionResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSessionResponse,
};

export function newSessionResponse(): SessionResponse {
  return { label: '', isReadOnly: false, isClosed: false, isAuthEnabled: false, isIn: false, user: '', roles: [], isRoot: false, readable: [], writable: [], hasLeader: false, member: 0n, revision: 0, compactRevision: 0, nowMs: 0, retentionMs: 0, txnOpsMax: 0, requestBytesMax: 0, voters: 0, connectedVoters: 0, memberName: '', cluster: 0n, clientUrls: [], isLearner: false, hasNospaceAlarm: false, maySnapshot: false, timesSinceMs: 0 };
}

const SessionResponse_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27];

export function mergeSessionResponse(m: SessionResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.label = r.string();
        break;
      }
      case 16: {
        m.isReadOnly = r.bool();
        break;
      }
      case 24: {
        m.isClosed = r.bool();
        break;
      }
      case 32: {
        m.isAuthEnabled = r.bool();
        break;
      }
      case 40: {
        m.isIn = r.bool();
        break;
      }
      case 50: {
        m.user = r.string();
        break;
      }
      case 58: {
        m.roles.push(r.string());
        break;
      }
      case 64: {
        m.isRoot = r.bool();
        break;
      }
      case 74: {
        const item = newStretch();
        const outer = r.enter();
        mergeStretch(item, r);
        r.leave(outer);
        m.readable.push(item);
        break;
      }
      case 82: {
        const item = newStretch();
        const outer = r.enter();
        mergeStretch(item, r);
        r.leave(outer);
        m.writable.push(item);
        break;
      }
      case 88: {
        m.hasLeader = r.bool();
        break;
      }
      case 96: {
        m.member = r.uint64();
        break;
      }
      case 104: {
        m.revision = r.int64Counter();
        break;
      }
      case 112: {
        m.compactRevision = r.int64Counter();
        break;
      }
      case 120: {
        m.nowMs = r.int64Counter();
        break;
      }
      case 128: {
        m.retentionMs = r.int64Counter();
        break;
      }
      case 136: {
        m.txnOpsMax = r.uint32();
        break;
      }
      case 144: {
        m.requestBytesMax = r.int64Counter();
        break;
      }
      case 152: {
        m.voters = r.uint32();
        break;
      }
      case 160: {
        m.connectedVoters = r.uint32();
        break;
      }
      case 170: {
        m.memberName = r.string();
        break;
      }
      case 176: {
        m.cluster = r.uint64();
        break;
      }
      case 186: {
        m.clientUrls.push(r.string());
        break;
      }
      case 192: {
        m.isLearner = r.bool();
        break;
      }
      case 200: {
        m.hasNospaceAlarm = r.bool();
        break;
      }
      case 208: {
        m.maySnapshot = r.bool();
        break;
      }
      case 216: {
        m.timesSinceMs = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, SessionResponse_NUMBERS);
    }
  }
}

export function writeSessionResponse(m: SessionResponse, w: Writer): void {
  if (m.timesSinceMs !== 0) {
    w.int64Counter(m.timesSinceMs);
    w.tag(216);
  }
  if (m.maySnapshot) {
    w.bool(m.maySnapshot);
    w.tag(208);
  }
  if (m.hasNospaceAlarm) {
    w.bool(m.hasNospaceAlarm);
    w.tag(200);
  }
  if (m.isLearner) {
    w.bool(m.isLearner);
    w.tag(192);
  }
  for (let i = m.clientUrls.length - 1; i >= 0; i--) {
    w.string(m.clientUrls[i] as string);
    w.tag(186);
  }
  if (m.cluster !== 0n) {
    w.uint64(m.cluster);
    w.tag(176);
  }
  if (m.memberName !== '') {
    w.string(m.memberName);
    w.tag(170);
  }
  if (m.connectedVoters !== 0) {
    w.uint32(m.connectedVoters);
    w.tag(160);
  }
  if (m.voters !== 0) {
    w.uint32(m.voters);
    w.tag(152);
  }
  if (m.requestBytesMax !== 0) {
    w.int64Counter(m.requestBytesMax);
    w.tag(144);
  }
  if (m.txnOpsMax !== 0) {
    w.uint32(m.txnOpsMax);
    w.tag(136);
  }
  if (m.retentionMs !== 0) {
    w.int64Counter(m.retentionMs);
    w.tag(128);
  }
  if (m.nowMs !== 0) {
    w.int64Counter(m.nowMs);
    w.tag(120);
  }
  if (m.compactRevision !== 0) {
    w.int64Counter(m.compactRevision);
    w.tag(112);
  }
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(104);
  }
  if (m.member !== 0n) {
    w.uint64(m.member);
    w.tag(96);
  }
  if (m.hasLeader) {
    w.bool(m.hasLeader);
    w.tag(88);
  }
  for (let i = m.writable.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeStretch(m.writable[i] as Stretch, w);
    w.delimit(mark);
    w.tag(82);
  }
  for (let i = m.readable.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeStretch(m.readable[i] as Stretch, w);
    w.delimit(mark);
    w.tag(74);
  }
  if (m.isRoot) {
    w.bool(m.isRoot);
    w.tag(64);
  }
  for (let i = m.roles.length - 1; i >= 0; i--) {
    w.string(m.roles[i] as string);
    w.tag(58);
  }
  if (m.user !== '') {
    w.string(m.user);
    w.tag(50);
  }
  if (m.isIn) {
    w.bool(m.isIn);
    w.tag(40);
  }
  if (m.isAuthEnabled) {
    w.bool(m.isAuthEnabled);
    w.tag(32);
  }
  if (m.isClosed) {
    w.bool(m.isClosed);
    w.tag(24);
  }
  if (m.isReadOnly) {
    w.bool(m.isReadOnly);
    w.tag(16);
  }
  if (m.label !== '') {
    w.string(m.label);
    w.tag(10);
  }
}

/** etcdts.ChildrenRequest. */
export interface ChildrenRequest {
  prefix: Uint8Array;
  separator: Uint8Array;
  from: Uint8Array;
}

export const ChildrenRequest: MessageCodec<ChildrenRequest> = {
  typeName: 'etcdts.ChildrenRequest',
  fields: [
    { protoName: 'prefix', name: 'prefix', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'separator', name: 'separator', number: 2, kind: 'bytes', presence: 'implicit' },
    { protoName: 'from', name: 'from', number: 3, kind: 'bytes', presence: 'implicit' },
  ],
  create: (given = {}) => ({ prefix: given.prefix ?? EMPTY_BYTES, separator: given.separator ?? EMPTY_BYTES, from: given.from ?? EMPTY_BYTES }),
  decode: (bytes) => ChildrenRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newChildrenRequest();
    mergeChildrenRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeChildrenRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeChildrenRequest,
};

export function newChildrenRequest(): ChildrenRequest {
  return { prefix: EMPTY_BYTES, separator: EMPTY_BYTES, from: EMPTY_BYTES };
}

const ChildrenRequest_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeChildrenRequest(m: ChildrenRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.prefix = r.bytes();
        break;
      }
      case 18: {
        m.separator = r.bytes();
        break;
      }
      case 26: {
        m.from = r.bytes();
        break;
      }
      default:
        r.skipUnknown(tag, ChildrenRequest_NUMBERS);
    }
  }
}

export function writeChildrenRequest(m: ChildrenRequest, w: Writer): void {
  if (m.from.length !== 0) {
    w.bytes(m.from);
    w.tag(26);
  }
  if (m.separator.length !== 0) {
    w.bytes(m.separator);
    w.tag(18);
  }
  if (m.prefix.length !== 0) {
    w.bytes(m.prefix);
    w.tag(10);
  }
}

/** etcdts.Folder. */
export interface Folder {
  prefix: Uint8Array;
  keys: number;
}

export const Folder: MessageCodec<Folder> = {
  typeName: 'etcdts.Folder',
  fields: [
    { protoName: 'prefix', name: 'prefix', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'keys', name: 'keys', number: 2, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ prefix: given.prefix ?? EMPTY_BYTES, keys: given.keys ?? 0 }),
  decode: (bytes) => Folder.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newFolder();
    mergeFolder(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeFolder(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeFolder,
};

export function newFolder(): Folder {
  return { prefix: EMPTY_BYTES, keys: 0 };
}

const Folder_NUMBERS: readonly number[] = [1, 2];

export function mergeFolder(m: Folder, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.prefix = r.bytes();
        break;
      }
      case 16: {
        m.keys = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, Folder_NUMBERS);
    }
  }
}

export function writeFolder(m: Folder, w: Writer): void {
  if (m.keys !== 0) {
    w.int64Counter(m.keys);
    w.tag(16);
  }
  if (m.prefix.length !== 0) {
    w.bytes(m.prefix);
    w.tag(10);
  }
}

/** etcdts.ChildrenResponse. */
export interface ChildrenResponse {
  folders: Folder[];
  /** The key to continue from; empty at the end. */
  next: Uint8Array;
}

export const ChildrenResponse: MessageCodec<ChildrenResponse> = {
  typeName: 'etcdts.ChildrenResponse',
  fields: [
    { protoName: 'folders', name: 'folders', number: 1, kind: 'message', presence: 'repeated', message: () => Folder },
    { protoName: 'next', name: 'next', number: 2, kind: 'bytes', presence: 'implicit' },
  ],
  create: (given = {}) => ({ folders: given.folders ?? [], next: given.next ?? EMPTY_BYTES }),
  decode: (bytes) => ChildrenResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newChildrenResponse();
    mergeChildrenResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeChildrenResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeChildrenResponse,
};

export function newChildrenResponse(): ChildrenResponse {
  return { folders: [], next: EMPTY_BYTES };
}

const ChildrenResponse_NUMBERS: readonly number[] = [1, 2];

export function mergeChildrenResponse(m: ChildrenResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newFolder();
        const outer = r.enter();
        mergeFolder(item, r);
        r.leave(outer);
        m.folders.push(item);
        break;
      }
      case 18: {
        m.next = r.bytes();
        break;
      }
      default:
        r.skipUnknown(tag, ChildrenResponse_NUMBERS);
    }
  }
}

export function writeChildrenResponse(m: ChildrenResponse, w: Writer): void {
  if (m.next.length !== 0) {
    w.bytes(m.next);
    w.tag(18);
  }
  for (let i = m.folders.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeFolder(m.folders[i] as Folder, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.PageRequest. */
export interface PageRequest {
  prefix: Uint8Array;
  /** Relative to the position of `from`, if that is given; may be negative then. */
  position: number;
  from: Uint8Array;
}

export const PageRequest: MessageCodec<PageRequest> = {
  typeName: 'etcdts.PageRequest',
  fields: [
    { protoName: 'prefix', name: 'prefix', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'position', name: 'position', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'from', name: 'from', number: 3, kind: 'bytes', presence: 'implicit' },
  ],
  create: (given = {}) => ({ prefix: given.prefix ?? EMPTY_BYTES, position: given.position ?? 0, from: given.from ?? EMPTY_BYTES }),
  decode: (bytes) => PageRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newPageRequest();
    mergePageRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writePageRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writePageRequest,
};

export function newPageRequest(): PageRequest {
  return { prefix: EMPTY_BYTES, position: 0, from: EMPTY_BYTES };
}

const PageRequest_NUMBERS: readonly number[] = [1, 2, 3];

export function mergePageRequest(m: PageRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.prefix = r.bytes();
        break;
      }
      case 16: {
        m.position = r.int64Counter();
        break;
      }
      case 26: {
        m.from = r.bytes();
        break;
      }
      default:
        r.skipUnknown(tag, PageRequest_NUMBERS);
    }
  }
}

export function writePageRequest(m: PageRequest, w: Writer): void {
  if (m.from.length !== 0) {
    w.bytes(m.from);
    w.tag(26);
  }
  if (m.position !== 0) {
    w.int64Counter(m.position);
    w.tag(16);
  }
  if (m.prefix.length !== 0) {
    w.bytes(m.prefix);
    w.tag(10);
  }
}

/** etcdts.KeyRow. */
export interface KeyRow {
  key: Uint8Array;
  revision: number;
  /** -1, and no lease, for a value that is not in memory. */
  size: number;
  lease: bigint;
}

export const KeyRow: MessageCodec<KeyRow> = {
  typeName: 'etcdts.KeyRow',
  fields: [
    { protoName: 'key', name: 'key', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'revision', name: 'revision', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'size', name: 'size', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'lease', name: 'lease', number: 4, kind: 'int64', presence: 'implicit' },
  ],
  create: (given = {}) => ({ key: given.key ?? EMPTY_BYTES, revision: given.revision ?? 0, size: given.size ?? 0, lease: given.lease ?? 0n }),
  decode: (bytes) => KeyRow.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newKeyRow();
    mergeKeyRow(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeKeyRow(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeKeyRow,
};

export function newKeyRow(): KeyRow {
  return { key: EMPTY_BYTES, revision: 0, size: 0, lease: 0n };
}

const KeyRow_NUMBERS: readonly number[] = [1, 2, 3, 4];

export function mergeKeyRow(m: KeyRow, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.key = r.bytes();
        break;
      }
      case 16: {
        m.revision = r.int64Counter();
        break;
      }
      case 24: {
        m.size = r.int64Counter();
        break;
      }
      case 32: {
        m.lease = r.int64();
        break;
      }
      default:
        r.skipUnknown(tag, KeyRow_NUMBERS);
    }
  }
}

export function writeKeyRow(m: KeyRow, w: Writer): void {
  if (m.lease !== 0n) {
    w.int64(m.lease);
    w.tag(32);
  }
  if (m.size !== 0) {
    w.int64Counter(m.size);
    w.tag(24);
  }
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(16);
  }
  if (m.key.length !== 0) {
    w.bytes(m.key);
    w.tag(10);
  }
}

/** etcdts.PageResponse. */
export interface PageResponse {
  rows: KeyRow[];
  position: number;
  total: number;
  fromPosition: number;
  revision: number;
}

export const PageResponse: MessageCodec<PageResponse> = {
  typeName: 'etcdts.PageResponse',
  fields: [
    { protoName: 'rows', name: 'rows', number: 1, kind: 'message', presence: 'repeated', message: () => KeyRow },
    { protoName: 'position', name: 'position', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'total', name: 'total', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'from_position', name: 'fromPosition', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'revision', name: 'revision', number: 5, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ rows: given.rows ?? [], position: given.position ?? 0, total: given.total ?? 0, fromPosition: given.fromPosition ?? 0, revision: given.revision ?? 0 }),
  decode: (bytes) => PageResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newPageResponse();
    mergePageResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writePageResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writePageResponse,
};

export function newPageResponse(): PageResponse {
  return { rows: [], position: 0, total: 0, fromPosition: 0, revision: 0 };
}

const PageResponse_NUMBERS: readonly number[] = [1, 2, 3, 4, 5];

export function mergePageResponse(m: PageResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newKeyRow();
        const outer = r.enter();
        mergeKeyRow(item, r);
        r.leave(outer);
        m.rows.push(item);
        break;
      }
      case 16: {
        m.position = r.int64Counter();
        break;
      }
      case 24: {
        m.total = r.int64Counter();
        break;
      }
      case 32: {
        m.fromPosition = r.int64Counter();
        break;
      }
      case 40: {
        m.revision = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, PageResponse_NUMBERS);
    }
  }
}

export function writePageResponse(m: PageResponse, w: Writer): void {
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(40);
  }
  if (m.fromPosition !== 0) {
    w.int64Counter(m.fromPosition);
    w.tag(32);
  }
  if (m.total !== 0) {
    w.int64Counter(m.total);
    w.tag(24);
  }
  if (m.position !== 0) {
    w.int64Counter(m.position);
    w.tag(16);
  }
  for (let i = m.rows.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeKeyRow(m.rows[i] as KeyRow, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.HistoryRequest. */
export interface HistoryRequest {
  key: Uint8Array;
  /** The newest revision that is wanted; 0 for all. */
  revision: number;
}

export const HistoryRequest: MessageCodec<HistoryRequest> = {
  typeName: 'etcdts.HistoryRequest',
  fields: [
    { protoName: 'key', name: 'key', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'revision', name: 'revision', number: 2, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ key: given.key ?? EMPTY_BYTES, revision: given.revision ?? 0 }),
  decode: (bytes) => HistoryRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newHistoryRequest();
    mergeHistoryRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeHistoryRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeHistoryRequest,
};

export function newHistoryRequest(): HistoryRequest {
  return { key: EMPTY_BYTES, revision: 0 };
}

const HistoryRequest_NUMBERS: readonly number[] = [1, 2];

export function mergeHistoryRequest(m: HistoryRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.key = r.bytes();
        break;
      }
      case 16: {
        m.revision = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, HistoryRequest_NUMBERS);
    }
  }
}

export function writeHistoryRequest(m: HistoryRequest, w: Writer): void {
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(16);
  }
  if (m.key.length !== 0) {
    w.bytes(m.key);
    w.tag(10);
  }
}

/** etcdts.Author. */
export interface Author {
  /** 0: not known. */
  timeMs: number;
  user: string;
  member: string;
  isLeaseEnd: boolean;
  /** Why the lease ended. Both are false if this member cannot tell. */
  isExpiry: boolean;
  isRevocation: boolean;
}

export const Author: MessageCodec<Author> = {
  typeName: 'etcdts.Author',
  fields: [
    { protoName: 'time_ms', name: 'timeMs', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'user', name: 'user', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'member', name: 'member', number: 3, kind: 'string', presence: 'implicit' },
    { protoName: 'is_lease_end', name: 'isLeaseEnd', number: 4, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_expiry', name: 'isExpiry', number: 6, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_revocation', name: 'isRevocation', number: 7, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ timeMs: given.timeMs ?? 0, user: given.user ?? '', member: given.member ?? '', isLeaseEnd: given.isLeaseEnd ?? false, isExpiry: given.isExpiry ?? false, isRevocation: given.isRevocation ?? false }),
  decode: (bytes) => Author.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newAuthor();
    mergeAuthor(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeAuthor(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeAuthor,
};

export function newAuthor(): Author {
  return { timeMs: 0, user: '', member: '', isLeaseEnd: false, isExpiry: false, isRevocation: false };
}

const Author_NUMBERS: readonly number[] = [1, 2, 3, 4, 6, 7];

export function mergeAuthor(m: Author, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.timeMs = r.int64Counter();
        break;
      }
      case 18: {
        m.user = r.string();
        break;
      }
      case 26: {
        m.member = r.string();
        break;
      }
      case 32: {
        m.isLeaseEnd = r.bool();
        break;
      }
      case 48: {
        m.isExpiry = r.bool();
        break;
      }
      case 56: {
        m.isRevocation = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, Author_NUMBERS);
    }
  }
}

export function writeAuthor(m: Author, w: Writer): void {
  if (m.isRevocation) {
    w.bool(m.isRevocation);
    w.tag(56);
  }
  if (m.isExpiry) {
    w.bool(m.isExpiry);
    w.tag(48);
  }
  if (m.isLeaseEnd) {
    w.bool(m.isLeaseEnd);
    w.tag(32);
  }
  if (m.member !== '') {
    w.string(m.member);
    w.tag(26);
  }
  if (m.user !== '') {
    w.string(m.user);
    w.tag(18);
  }
  if (m.timeMs !== 0) {
    w.int64Counter(m.timeMs);
    w.tag(8);
  }
}

/** etcdts.KeyVersion. */
export interface KeyVersion {
  revision: number;
  isDelete: boolean;
  value: Uint8Array;
  lease: bigint;
  author: Author | undefined;
}

export const KeyVersion: MessageCodec<KeyVersion> = {
  typeName: 'etcdts.KeyVersion',
  fields: [
    { protoName: 'revision', name: 'revision', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'is_delete', name: 'isDelete', number: 2, kind: 'bool', presence: 'implicit' },
    { protoName: 'value', name: 'value', number: 3, kind: 'bytes', presence: 'implicit' },
    { protoName: 'lease', name: 'lease', number: 4, kind: 'int64', presence: 'implicit' },
    { protoName: 'author', name: 'author', number: 5, kind: 'message', presence: 'optional', message: () => Author },
  ],
  create: (given = {}) => ({ revision: given.revision ?? 0, isDelete: given.isDelete ?? false, value: given.value ?? EMPTY_BYTES, lease: given.lease ?? 0n, author: given.author }),
  decode: (bytes) => KeyVersion.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newKeyVersion();
    mergeKeyVersion(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeKeyVersion(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeKeyVersion,
};

export function newKeyVersion(): KeyVersion {
  return { revision: 0, isDelete: false, value: EMPTY_BYTES, lease: 0n, author: undefined };
}

const KeyVersion_NUMBERS: readonly number[] = [1, 2, 3, 4, 5];

export function mergeKeyVersion(m: KeyVersion, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.revision = r.int64Counter();
        break;
      }
      case 16: {
        m.isDelete = r.bool();
        break;
      }
      case 26: {
        m.value = r.bytes();
        break;
      }
      case 32: {
        m.lease = r.int64();
        break;
      }
      case 42: {
        if (m.author === undefined) m.author = newAuthor();
        const outer = r.enter();
        mergeAuthor(m.author, r);
        r.leave(outer);
        break;
      }
      default:
        r.skipUnknown(tag, KeyVersion_NUMBERS);
    }
  }
}

export function writeKeyVersion(m: KeyVersion, w: Writer): void {
  if (m.author !== undefined) {
    const mark = w.length;
    writeAuthor(m.author, w);
    w.delimit(mark);
    w.tag(42);
  }
  if (m.lease !== 0n) {
    w.int64(m.lease);
    w.tag(32);
  }
  if (m.value.length !== 0) {
    w.bytes(m.value);
    w.tag(26);
  }
  if (m.isDelete) {
    w.bool(m.isDelete);
    w.tag(16);
  }
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(8);
  }
}

/** etcdts.HistoryResponse. */
export interface HistoryResponse {
  versions: KeyVersion[];
  more: boolean;
  /** The revision of the next newer version after these; 0 for none. */
  newer: number;
}

export const HistoryResponse: MessageCodec<HistoryResponse> = {
  typeName: 'etcdts.HistoryResponse',
  fields: [
    { protoName: 'versions', name: 'versions', number: 1, kind: 'message', presence: 'repeated', message: () => KeyVersion },
    { protoName: 'more', name: 'more', number: 2, kind: 'bool', presence: 'implicit' },
    { protoName: 'newer', name: 'newer', number: 3, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ versions: given.versions ?? [], more: given.more ?? false, newer: given.newer ?? 0 }),
  decode: (bytes) => HistoryResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newHistoryResponse();
    mergeHistoryResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeHistoryResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeHistoryResponse,
};

export function newHistoryResponse(): HistoryResponse {
  return { versions: [], more: false, newer: 0 };
}

const HistoryResponse_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeHistoryResponse(m: HistoryResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newKeyVersion();
        const outer = r.enter();
        mergeKeyVersion(item, r);
        r.leave(outer);
        m.versions.push(item);
        break;
      }
      case 16: {
        m.more = r.bool();
        break;
      }
      case 24: {
        m.newer = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, HistoryResponse_NUMBERS);
    }
  }
}

export function writeHistoryResponse(m: HistoryResponse, w: Writer): void {
  if (m.newer !== 0) {
    w.int64Counter(m.newer);
    w.tag(24);
  }
  if (m.more) {
    w.bool(m.more);
    w.tag(16);
  }
  for (let i = m.versions.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeKeyVersion(m.versions[i] as KeyVersion, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.SearchRequest. */
export interface SearchRequest {
  prefix: Uint8Array;
  text: Uint8Array;
  limit: number;
}

export const SearchRequest: MessageCodec<SearchRequest> = {
  typeName: 'etcdts.SearchRequest',
  fields: [
    { protoName: 'prefix', name: 'prefix', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'text', name: 'text', number: 2, kind: 'bytes', presence: 'implicit' },
    { protoName: 'limit', name: 'limit', number: 3, kind: 'uint32', presence: 'implicit' },
  ],
  create: (given = {}) => ({ prefix: given.prefix ?? EMPTY_BYTES, text: given.text ?? EMPTY_BYTES, limit: given.limit ?? 0 }),
  decode: (bytes) => SearchRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSearchRequest();
    mergeSearchRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSearchRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSearchRequest,
};

export function newSearchRequest(): SearchRequest {
  return { prefix: EMPTY_BYTES, text: EMPTY_BYTES, limit: 0 };
}

const SearchRequest_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeSearchRequest(m: SearchRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.prefix = r.bytes();
        break;
      }
      case 18: {
        m.text = r.bytes();
        break;
      }
      case 24: {
        m.limit = r.uint32();
        break;
      }
      default:
        r.skipUnknown(tag, SearchRequest_NUMBERS);
    }
  }
}

export function writeSearchRequest(m: SearchRequest, w: Writer): void {
  if (m.limit !== 0) {
    w.uint32(m.limit);
    w.tag(24);
  }
  if (m.text.length !== 0) {
    w.bytes(m.text);
    w.tag(18);
  }
  if (m.prefix.length !== 0) {
    w.bytes(m.prefix);
    w.tag(10);
  }
}

/** etcdts.Hit. */
export interface Hit {
  key: Uint8Array;
  isDeleted: boolean;
}

export const Hit: MessageCodec<Hit> = {
  typeName: 'etcdts.Hit',
  fields: [
    { protoName: 'key', name: 'key', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'is_deleted', name: 'isDeleted', number: 2, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ key: given.key ?? EMPTY_BYTES, isDeleted: given.isDeleted ?? false }),
  decode: (bytes) => Hit.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newHit();
    mergeHit(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeHit(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeHit,
};

export function newHit(): Hit {
  return { key: EMPTY_BYTES, isDeleted: false };
}

const Hit_NUMBERS: readonly number[] = [1, 2];

export function mergeHit(m: Hit, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.key = r.bytes();
        break;
      }
      case 16: {
        m.isDeleted = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, Hit_NUMBERS);
    }
  }
}

export function writeHit(m: Hit, w: Writer): void {
  if (m.isDeleted) {
    w.bool(m.isDeleted);
    w.tag(16);
  }
  if (m.key.length !== 0) {
    w.bytes(m.key);
    w.tag(10);
  }
}

/** etcdts.SearchResponse. */
export interface SearchResponse {
  hits: Hit[];
  more: boolean;
}

export const SearchResponse: MessageCodec<SearchResponse> = {
  typeName: 'etcdts.SearchResponse',
  fields: [
    { protoName: 'hits', name: 'hits', number: 1, kind: 'message', presence: 'repeated', message: () => Hit },
    { protoName: 'more', name: 'more', number: 2, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ hits: given.hits ?? [], more: given.more ?? false }),
  decode: (bytes) => SearchResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSearchResponse();
    mergeSearchResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSearchResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSearchResponse,
};

export function newSearchResponse(): SearchResponse {
  return { hits: [], more: false };
}

const SearchResponse_NUMBERS: readonly number[] = [1, 2];

export function mergeSearchResponse(m: SearchResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newHit();
        const outer = r.enter();
        mergeHit(item, r);
        r.leave(outer);
        m.hits.push(item);
        break;
      }
      case 16: {
        m.more = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, SearchResponse_NUMBERS);
    }
  }
}

export function writeSearchResponse(m: SearchResponse, w: Writer): void {
  if (m.more) {
    w.bool(m.more);
    w.tag(16);
  }
  for (let i = m.hits.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeHit(m.hits[i] as Hit, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.SummaryRequest. */
export interface SummaryRequest {
  prefix: Uint8Array;
}

export const SummaryRequest: MessageCodec<SummaryRequest> = {
  typeName: 'etcdts.SummaryRequest',
  fields: [
    { protoName: 'prefix', name: 'prefix', number: 1, kind: 'bytes', presence: 'implicit' },
  ],
  create: (given = {}) => ({ prefix: given.prefix ?? EMPTY_BYTES }),
  decode: (bytes) => SummaryRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSummaryRequest();
    mergeSummaryRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSummaryRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSummaryRequest,
};

export function newSummaryRequest(): SummaryRequest {
  return { prefix: EMPTY_BYTES };
}

const SummaryRequest_NUMBERS: readonly number[] = [1];

export function mergeSummaryRequest(m: SummaryRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.prefix = r.bytes();
        break;
      }
      default:
        r.skipUnknown(tag, SummaryRequest_NUMBERS);
    }
  }
}

export function writeSummaryRequest(m: SummaryRequest, w: Writer): void {
  if (m.prefix.length !== 0) {
    w.bytes(m.prefix);
    w.tag(10);
  }
}

/** etcdts.SummaryResponse. */
export interface SummaryResponse {
  /** The revision at which the scan started. */
  revision: number;
  keys: number;
  /** Of keys and values. */
  bytes: number;
  leasedKeys: number;
  /** The first key that holds a Kubernetes object. The scan stops there, so the sums are partial. */
  kubernetesKey: Uint8Array;
}

export const SummaryResponse: MessageCodec<SummaryResponse> = {
  typeName: 'etcdts.SummaryResponse',
  fields: [
    { protoName: 'revision', name: 'revision', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'keys', name: 'keys', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'bytes', name: 'bytes', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'leased_keys', name: 'leasedKeys', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'kubernetes_key', name: 'kubernetesKey', number: 5, kind: 'bytes', presence: 'implicit' },
  ],
  create: (given = {}) => ({ revision: given.revision ?? 0, keys: given.keys ?? 0, bytes: given.bytes ?? 0, leasedKeys: given.leasedKeys ?? 0, kubernetesKey: given.kubernetesKey ?? EMPTY_BYTES }),
  decode: (bytes) => SummaryResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSummaryResponse();
    mergeSummaryResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSummaryResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSummaryResponse,
};

export function newSummaryResponse(): SummaryResponse {
  return { revision: 0, keys: 0, bytes: 0, leasedKeys: 0, kubernetesKey: EMPTY_BYTES };
}

const SummaryResponse_NUMBERS: readonly number[] = [1, 2, 3, 4, 5];

export function mergeSummaryResponse(m: SummaryResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.revision = r.int64Counter();
        break;
      }
      case 16: {
        m.keys = r.int64Counter();
        break;
      }
      case 24: {
        m.bytes = r.int64Counter();
        break;
      }
      case 32: {
        m.leasedKeys = r.int64Counter();
        break;
      }
      case 42: {
        m.kubernetesKey = r.bytes();
        break;
      }
      default:
        r.skipUnknown(tag, SummaryResponse_NUMBERS);
    }
  }
}

export function writeSummaryResponse(m: SummaryResponse, w: Writer): void {
  if (m.kubernetesKey.length !== 0) {
    w.bytes(m.kubernetesKey);
    w.tag(42);
  }
  if (m.leasedKeys !== 0) {
    w.int64Counter(m.leasedKeys);
    w.tag(32);
  }
  if (m.bytes !== 0) {
    w.int64Counter(m.bytes);
    w.tag(24);
  }
  if (m.keys !== 0) {
    w.int64Counter(m.keys);
    w.tag(16);
  }
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(8);
  }
}

/** etcdts.LeasesRequest. */
export interface LeasesRequest {
  offset: number;
  limit: number;
}

export const LeasesRequest: MessageCodec<LeasesRequest> = {
  typeName: 'etcdts.LeasesRequest',
  fields: [
    { protoName: 'offset', name: 'offset', number: 1, kind: 'uint32', presence: 'implicit' },
    { protoName: 'limit', name: 'limit', number: 2, kind: 'uint32', presence: 'implicit' },
  ],
  create: (given = {}) => ({ offset: given.offset ?? 0, limit: given.limit ?? 0 }),
  decode: (bytes) => LeasesRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newLeasesRequest();
    mergeLeasesRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeLeasesRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeLeasesRequest,
};

export function newLeasesRequest(): LeasesRequest {
  return { offset: 0, limit: 0 };
}

const LeasesRequest_NUMBERS: readonly number[] = [1, 2];

export function mergeLeasesRequest(m: LeasesRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.offset = r.uint32();
        break;
      }
      case 16: {
        m.limit = r.uint32();
        break;
      }
      default:
        r.skipUnknown(tag, LeasesRequest_NUMBERS);
    }
  }
}

export function writeLeasesRequest(m: LeasesRequest, w: Writer): void {
  if (m.limit !== 0) {
    w.uint32(m.limit);
    w.tag(16);
  }
  if (m.offset !== 0) {
    w.uint32(m.offset);
    w.tag(8);
  }
}

/**
 * The leases of which the caller may read all keys, by descending ID.
 * etcdts.LeasesResponse.
 */
export interface LeasesResponse {
  ids: bigint[];
  total: number;
}

export const LeasesResponse: MessageCodec<LeasesResponse> = {
  typeName: 'etcdts.LeasesResponse',
  fields: [
    { protoName: 'ids', name: 'ids', number: 1, kind: 'int64', presence: 'repeated' },
    { protoName: 'total', name: 'total', number: 2, kind: 'uint32', presence: 'implicit' },
  ],
  create: (given = {}) => ({ ids: given.ids ?? [], total: given.total ?? 0 }),
  decode: (bytes) => LeasesResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newLeasesResponse();
    mergeLeasesResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeLeasesResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeLeasesResponse,
};

export function newLeasesResponse(): LeasesResponse {
  return { ids: [], total: 0 };
}

const LeasesResponse_NUMBERS: readonly number[] = [1, 2];

export function mergeLeasesResponse(m: LeasesResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.ids.push(r.int64());
        break;
      }
      case 10: {
        const outer = r.enter();
        while (!r.done) m.ids.push(r.int64());
        r.leave(outer);
        break;
      }
      case 16: {
        m.total = r.uint32();
        break;
      }
      default:
        r.skipUnknown(tag, LeasesResponse_NUMBERS);
    }
  }
}

export function writeLeasesResponse(m: LeasesResponse, w: Writer): void {
  if (m.total !== 0) {
    w.uint32(m.total);
    w.tag(16);
  }
  if (m.ids.length !== 0) {
    const mark = w.length;
    for (let i = m.ids.length - 1; i >= 0; i--) {
      w.int64(m.ids[i] as bigint);
    }
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.BackupResponse. */
export interface BackupResponse {
  /** Empty if this member has no --backup-url. */
  url: string;
  /** The restore window. Absent while there is no snapshot. */
  first: Moment | undefined;
  last: Moment | undefined;
  newestSnapshotMs: number;
  /** Whether a verified snapshot and a log without gaps lead up to `last`. */
  isIntact: boolean;
  isEncrypted: boolean;
  listedMs: number;
  /** Why the location could not be listed. */
  error: string;
}

export const BackupResponse: MessageCodec<BackupResponse> = {
  typeName: 'etcdts.BackupResponse',
  fields: [
    { protoName: 'url', name: 'url', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'first', name: 'first', number: 2, kind: 'message', presence: 'optional', message: () => Moment },
    { protoName: 'last', name: 'last', number: 3, kind: 'message', presence: 'optional', message: () => Moment },
    { protoName: 'newest_snapshot_ms', name: 'newestSnapshotMs', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'is_intact', name: 'isIntact', number: 5, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_encrypted', name: 'isEncrypted', number: 6, kind: 'bool', presence: 'implicit' },
    { protoName: 'listed_ms', name: 'listedMs', number: 7, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'error', name: 'error', number: 8, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ url: given.url ?? '', first: given.first, last: given.last, newestSnapshotMs: given.newestSnapshotMs ?? 0, isIntact: given.isIntact ?? false, isEncrypted: given.isEncrypted ?? false, listedMs: given.listedMs ?? 0, error: given.error ?? '' }),
  decode: (bytes) => BackupResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newBackupResponse();
    mergeBackupResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeBackupResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeBackupResponse,
};

export function newBackupResponse(): BackupResponse {
  return { url: '', first: undefined, last: undefined, newestSnapshotMs: 0, isIntact: false, isEncrypted: false, listedMs: 0, error: '' };
}

const BackupResponse_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

export function mergeBackupResponse(m: BackupResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.url = r.string();
        break;
      }
      case 18: {
        if (m.first === undefined) m.first = newMoment();
        const outer = r.enter();
        mergeMoment(m.first, r);
        r.leave(outer);
        break;
      }
      case 26: {
        if (m.last === undefined) m.last = newMoment();
        const outer = r.enter();
        mergeMoment(m.last, r);
        r.leave(outer);
        break;
      }
      case 32: {
        m.newestSnapshotMs = r.int64Counter();
        break;
      }
      case 40: {
        m.isIntact = r.bool();
        break;
      }
      case 48: {
        m.isEncrypted = r.bool();
        break;
      }
      case 56: {
        m.listedMs = r.int64Counter();
        break;
      }
      case 66: {
        m.error = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, BackupResponse_NUMBERS);
    }
  }
}

export function writeBackupResponse(m: BackupResponse, w: Writer): void {
  if (m.error !== '') {
    w.string(m.error);
    w.tag(66);
  }
  if (m.listedMs !== 0) {
    w.int64Counter(m.listedMs);
    w.tag(56);
  }
  if (m.isEncrypted) {
    w.bool(m.isEncrypted);
    w.tag(48);
  }
  if (m.isIntact) {
    w.bool(m.isIntact);
    w.tag(40);
  }
  if (m.newestSnapshotMs !== 0) {
    w.int64Counter(m.newestSnapshotMs);
    w.tag(32);
  }
  if (m.last !== undefined) {
    const mark = w.length;
    writeMoment(m.last, w);
    w.delimit(mark);
    w.tag(26);
  }
  if (m.first !== undefined) {
    const mark = w.length;
    writeMoment(m.first, w);
    w.delimit(mark);
    w.tag(18);
  }
  if (m.url !== '') {
    w.string(m.url);
    w.tag(10);
  }
}

/** etcdts.Moment. */
export interface Moment {
  timeMs: number;
  /** 0: not known. */
  revision: number;
}

export const Moment: MessageCodec<Moment> = {
  typeName: 'etcdts.Moment',
  fields: [
    { protoName: 'time_ms', name: 'timeMs', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'revision', name: 'revision', number: 2, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ timeMs: given.timeMs ?? 0, revision: given.revision ?? 0 }),
  decode: (bytes) => Moment.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newMoment();
    mergeMoment(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeMoment(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeMoment,
};

export function newMoment(): Moment {
  return { timeMs: 0, revision: 0 };
}

const Moment_NUMBERS: readonly number[] = [1, 2];

export function mergeMoment(m: Moment, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.timeMs = r.int64Counter();
        break;
      }
      case 16: {
        m.revision = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, Moment_NUMBERS);
    }
  }
}

export function writeMoment(m: Moment, w: Writer): void {
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(16);
  }
  if (m.timeMs !== 0) {
    w.int64Counter(m.timeMs);
    w.tag(8);
  }
}

/** etcdts.Task. */
export interface Task {
  /** compaction, defragmentation or snapshot */
  kind: string;
  done: number;
  total: number;
}

export const Task: MessageCodec<Task> = {
  typeName: 'etcdts.Task',
  fields: [
    { protoName: 'kind', name: 'kind', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'done', name: 'done', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'total', name: 'total', number: 3, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ kind: given.kind ?? '', done: given.done ?? 0, total: given.total ?? 0 }),
  decode: (bytes) => Task.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newTask();
    mergeTask(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeTask(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeTask,
};

export function newTask(): Task {
  return { kind: '', done: 0, total: 0 };
}

const Task_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeTask(m: Task, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.kind = r.string();
        break;
      }
      case 16: {
        m.done = r.int64Counter();
        break;
      }
      case 24: {
        m.total = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, Task_NUMBERS);
    }
  }
}

export function writeTask(m: Task, w: Writer): void {
  if (m.total !== 0) {
    w.int64Counter(m.total);
    w.tag(24);
  }
  if (m.done !== 0) {
    w.int64Counter(m.done);
    w.tag(16);
  }
  if (m.kind !== '') {
    w.string(m.kind);
    w.tag(10);
  }
}

/** etcdts.MemberFacts. */
export interface MemberFacts {
  size: number;
  sizeInUse: number;
  quota: number;
  applied: number;
  syncP99Us: number;
  tasks: Task[];
  /** Why the member redirects its clients: `cut-off`, `lagging` or `disk`. Empty if it does not. */
  redirectReason: string;
  /** The estimated database size on etcd; 0 outside a trial period. */
  rollbackSize: number;
  /** The certificates and CAs that have expired, or soon will. */
  expiring: Certificate[];
  /** The member's state differs from that of a quorum. */
  isDiverged: boolean;
  /** The members whose state differs from this member's. */
  differing: bigint[];
  /** The version of etcd-ts. */
  productVersion: string;
  /** The last index that is synced to the WAL. */
  synced: number;
  conditions: ActiveCondition[];
  leaderPriority: number;
  /** Pauses of the process explain its slowest fsyncs, so sync_p99_us says nothing about the disk. */
  isStarved: boolean;
  /** Unset if no connected member runs etcd, and nothing has been compared. */
  comparison: EtcdComparison | undefined;
}

export const MemberFacts: MessageCodec<MemberFacts> = {
  typeName: 'etcdts.MemberFacts',
  fields: [
    { protoName: 'size', name: 'size', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'size_in_use', name: 'sizeInUse', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'quota', name: 'quota', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'applied', name: 'applied', number: 5, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'sync_p99_us', name: 'syncP99Us', number: 6, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'tasks', name: 'tasks', number: 7, kind: 'message', presence: 'repeated', message: () => Task },
    { protoName: 'redirect_reason', name: 'redirectReason', number: 11, kind: 'string', presence: 'implicit' },
    { protoName: 'rollback_size', name: 'rollbackSize', number: 12, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'expiring', name: 'expiring', number: 13, kind: 'message', presence: 'repeated', message: () => Certificate },
    { protoName: 'is_diverged', name: 'isDiverged', number: 14, kind: 'bool', presence: 'implicit' },
    { protoName: 'differing', name: 'differing', number: 15, kind: 'uint64', presence: 'repeated' },
    { protoName: 'product_version', name: 'productVersion', number: 16, kind: 'string', presence: 'implicit' },
    { protoName: 'synced', name: 'synced', number: 17, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'conditions', name: 'conditions', number: 18, kind: 'message', presence: 'repeated', message: () => ActiveCondition },
    { protoName: 'leader_priority', name: 'leaderPriority', number: 19, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'is_starved', name: 'isStarved', number: 20, kind: 'bool', presence: 'implicit' },
    { protoName: 'comparison', name: 'comparison', number: 21, kind: 'message', presence: 'optional', message: () => EtcdComparison },
  ],
  create: (given = {}) => ({ size: given.size ?? 0, sizeInUse: given.sizeInUse ?? 0, quota: given.quota ?? 0, applied: given.applied ?? 0, syncP99Us: given.syncP99Us ?? 0, tasks: given.tasks ?? [], redirectReason: given.redirectReason ?? '', rollbackSize: given.rollbackSize ?? 0, expiring: given.expiring ?? [], isDiverged: given.isDiverged ?? false, differing: given.differing ?? [], productVersion: given.productVersion ?? '', synced: given.synced ?? 0, conditions: given.conditions ?? [], leaderPriority: given.leaderPriority ?? 0, isStarved: given.isStarved ?? false, comparison: given.comparison }),
  decode: (bytes) => MemberFacts.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newMemberFacts();
    mergeMemberFacts(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeMemberFacts(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeMemberFacts,
};

export function newMemberFacts(): MemberFacts {
  return { size: 0, sizeInUse: 0, quota: 0, applied: 0, syncP99Us: 0, tasks: [], redirectReason: '', rollbackSize: 0, expiring: [], isDiverged: false, differing: [], productVersion: '', synced: 0, conditions: [], leaderPriority: 0, isStarved: false, comparison: undefined };
}

const MemberFacts_NUMBERS: readonly number[] = [2, 3, 4, 5, 6, 7, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21];

export function mergeMemberFacts(m: MemberFacts, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 16: {
        m.size = r.int64Counter();
        break;
      }
      case 24: {
        m.sizeInUse = r.int64Counter();
        break;
      }
      case 32: {
        m.quota = r.int64Counter();
        break;
      }
      case 40: {
        m.applied = r.int64Counter();
        break;
      }
      case 48: {
        m.syncP99Us = r.int64Counter();
        break;
      }
      case 58: {
        const item = newTask();
        const outer = r.enter();
        mergeTask(item, r);
        r.leave(outer);
        m.tasks.push(item);
        break;
      }
      case 90: {
        m.redirectReason = r.string();
        break;
      }
      case 96: {
        m.rollbackSize = r.int64Counter();
        break;
      }
      case 106: {
        const item = newCertificate();
        const outer = r.enter();
        mergeCertificate(item, r);
        r.leave(outer);
        m.expiring.push(item);
        break;
      }
      case 112: {
        m.isDiverged = r.bool();
        break;
      }
      case 120: {
        m.differing.push(r.uint64());
        break;
      }
      case 122: {
        const outer = r.enter();
        while (!r.done) m.differing.push(r.uint64());
        r.leave(outer);
        break;
      }
      case 130: {
        m.productVersion = r.string();
        break;
      }
      case 136: {
        m.synced = r.int64Counter();
        break;
      }
      case 146: {
        const item = newActiveCondition();
        const outer = r.enter();
        mergeActiveCondition(item, r);
        r.leave(outer);
        m.conditions.push(item);
        break;
      }
      case 152: {
        m.leaderPriority = r.int64Counter();
        break;
      }
      case 160: {
        m.isStarved = r.bool();
        break;
      }
      case 170: {
        if (m.comparison === undefined) m.comparison = newEtcdComparison();
        const outer = r.enter();
        mergeEtcdComparison(m.comparison, r);
        r.leave(outer);
        break;
      }
      default:
        r.skipUnknown(tag, MemberFacts_NUMBERS);
    }
  }
}

export function writeMemberFacts(m: MemberFacts, w: Writer): void {
  if (m.comparison !== undefined) {
    const mark = w.length;
    writeEtcdComparison(m.comparison, w);
    w.delimit(mark);
    w.tag(170);
  }
  if (m.isStarved) {
    w.bool(m.isStarved);
    w.tag(160);
  }
  if (m.leaderPriority !== 0) {
    w.int64Counter(m.leaderPriority);
    w.tag(152);
  }
  for (let i = m.conditions.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeActiveCondition(m.conditions[i] as ActiveCondition, w);
    w.delimit(mark);
    w.tag(146);
  }
  if (m.synced !== 0) {
    w.int64Counter(m.synced);
    w.tag(136);
  }
  if (m.productVersion !== '') {
    w.string(m.productVersion);
    w.tag(130);
  }
  if (m.differing.length !== 0) {
    const mark = w.length;
    for (let i = m.differing.length - 1; i >= 0; i--) {
      w.uint64(m.differing[i] as bigint);
    }
    w.delimit(mark);
    w.tag(122);
  }
  if (m.isDiverged) {
    w.bool(m.isDiverged);
    w.tag(112);
  }
  for (let i = m.expiring.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeCertificate(m.expiring[i] as Certificate, w);
    w.delimit(mark);
    w.tag(106);
  }
  if (m.rollbackSize !== 0) {
    w.int64Counter(m.rollbackSize);
    w.tag(96);
  }
  if (m.redirectReason !== '') {
    w.string(m.redirectReason);
    w.tag(90);
  }
  for (let i = m.tasks.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeTask(m.tasks[i] as Task, w);
    w.delimit(mark);
    w.tag(58);
  }
  if (m.syncP99Us !== 0) {
    w.int64Counter(m.syncP99Us);
    w.tag(48);
  }
  if (m.applied !== 0) {
    w.int64Counter(m.applied);
    w.tag(40);
  }
  if (m.quota !== 0) {
    w.int64Counter(m.quota);
    w.tag(32);
  }
  if (m.sizeInUse !== 0) {
    w.int64Counter(m.sizeInUse);
    w.tag(24);
  }
  if (m.size !== 0) {
    w.int64Counter(m.size);
    w.tag(16);
  }
}

/**
 * A member's comparisons with the members that run etcd, since it has caught up.
 * etcdts.EtcdComparison.
 */
export interface EtcdComparison {
  sinceMs: number;
  appliedEntries: number;
  equal: number;
  different: number;
  /** 0 if there has been no comparison. */
  lastMs: number;
  lastRevision: number;
  peers: PeerComparison[];
}

export const EtcdComparison: MessageCodec<EtcdComparison> = {
  typeName: 'etcdts.EtcdComparison',
  fields: [
    { protoName: 'since_ms', name: 'sinceMs', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'applied_entries', name: 'appliedEntries', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'equal', name: 'equal', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'different', name: 'different', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'last_ms', name: 'lastMs', number: 5, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'last_revision', name: 'lastRevision', number: 6, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'peers', name: 'peers', number: 8, kind: 'message', presence: 'repeated', message: () => PeerComparison },
  ],
  create: (given = {}) => ({ sinceMs: given.sinceMs ?? 0, appliedEntries: given.appliedEntries ?? 0, equal: given.equal ?? 0, different: given.different ?? 0, lastMs: given.lastMs ?? 0, lastRevision: given.lastRevision ?? 0, peers: given.peers ?? [] }),
  decode: (bytes) => EtcdComparison.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newEtcdComparison();
    mergeEtcdComparison(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeEtcdComparison(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeEtcdComparison,
};

export function newEtcdComparison(): EtcdComparison {
  return { sinceMs: 0, appliedEntries: 0, equal: 0, different: 0, lastMs: 0, lastRevision: 0, peers: [] };
}

const EtcdComparison_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 8];

export function mergeEtcdComparison(m: EtcdComparison, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.sinceMs = r.int64Counter();
        break;
      }
      case 16: {
        m.appliedEntries = r.int64Counter();
        break;
      }
      case 24: {
        m.equal = r.int64Counter();
        break;
      }
      case 32: {
        m.different = r.int64Counter();
        break;
      }
      case 40: {
        m.lastMs = r.int64Counter();
        break;
      }
      case 48: {
        m.lastRevision = r.int64Counter();
        break;
      }
      case 66: {
        const item = newPeerComparison();
        const outer = r.enter();
        mergePeerComparison(item, r);
        r.leave(outer);
        m.peers.push(item);
        break;
      }
      default:
        r.skipUnknown(tag, EtcdComparison_NUMBERS);
    }
  }
}

export function writeEtcdComparison(m: EtcdComparison, w: Writer): void {
  for (let i = m.peers.length - 1; i >= 0; i--) {
    const mark = w.length;
    writePeerComparison(m.peers[i] as PeerComparison, w);
    w.delimit(mark);
    w.tag(66);
  }
  if (m.lastRevision !== 0) {
    w.int64Counter(m.lastRevision);
    w.tag(48);
  }
  if (m.lastMs !== 0) {
    w.int64Counter(m.lastMs);
    w.tag(40);
  }
  if (m.different !== 0) {
    w.int64Counter(m.different);
    w.tag(32);
  }
  if (m.equal !== 0) {
    w.int64Counter(m.equal);
    w.tag(24);
  }
  if (m.appliedEntries !== 0) {
    w.int64Counter(m.appliedEntries);
    w.tag(16);
  }
  if (m.sinceMs !== 0) {
    w.int64Counter(m.sinceMs);
    w.tag(8);
  }
}

/** etcdts.PeerComparison. */
export interface PeerComparison {
  name: string;
  /** A `ComparisonMethod`. */
  method: string;
  /** 0 if there has been no comparison. */
  lastMs: number;
  lastRevision: number;
  isEqual: boolean;
  /** 0 unless a slow response has paused the scans. */
  pausedUntilMs: number;
}

export const PeerComparison: MessageCodec<PeerComparison> = {
  typeName: 'etcdts.PeerComparison',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'method', name: 'method', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'last_ms', name: 'lastMs', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'last_revision', name: 'lastRevision', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'is_equal', name: 'isEqual', number: 5, kind: 'bool', presence: 'implicit' },
    { protoName: 'paused_until_ms', name: 'pausedUntilMs', number: 6, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ name: given.name ?? '', method: given.method ?? '', lastMs: given.lastMs ?? 0, lastRevision: given.lastRevision ?? 0, isEqual: given.isEqual ?? false, pausedUntilMs: given.pausedUntilMs ?? 0 }),
  decode: (bytes) => PeerComparison.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newPeerComparison();
    mergePeerComparison(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writePeerComparison(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writePeerComparison,
};

export function newPeerComparison(): PeerComparison {
  return { name: '', method: '', lastMs: 0, lastRevision: 0, isEqual: false, pausedUntilMs: 0 };
}

const PeerComparison_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6];

export function mergePeerComparison(m: PeerComparison, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      case 18: {
        m.method = r.string();
        break;
      }
      case 24: {
        m.lastMs = r.int64Counter();
        break;
      }
      case 32: {
        m.lastRevision = r.int64Counter();
        break;
      }
      case 40: {
        m.isEqual = r.bool();
        break;
      }
      case 48: {
        m.pausedUntilMs = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, PeerComparison_NUMBERS);
    }
  }
}

export function writePeerComparison(m: PeerComparison, w: Writer): void {
  if (m.pausedUntilMs !== 0) {
    w.int64Counter(m.pausedUntilMs);
    w.tag(48);
  }
  if (m.isEqual) {
    w.bool(m.isEqual);
    w.tag(40);
  }
  if (m.lastRevision !== 0) {
    w.int64Counter(m.lastRevision);
    w.tag(32);
  }
  if (m.lastMs !== 0) {
    w.int64Counter(m.lastMs);
    w.tag(24);
  }
  if (m.method !== '') {
    w.string(m.method);
    w.tag(18);
  }
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/**
 * A health condition. It carries its text and severity, since an older console may not know it.
 * etcdts.ActiveCondition.
 */
export interface ActiveCondition {
  name: string;
  text: string;
  isError: boolean;
}

export const ActiveCondition: MessageCodec<ActiveCondition> = {
  typeName: 'etcdts.ActiveCondition',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'text', name: 'text', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'is_error', name: 'isError', number: 3, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ name: given.name ?? '', text: given.text ?? '', isError: given.isError ?? false }),
  decode: (bytes) => ActiveCondition.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newActiveCondition();
    mergeActiveCondition(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeActiveCondition(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeActiveCondition,
};

export function newActiveCondition(): ActiveCondition {
  return { name: '', text: '', isError: false };
}

const ActiveCondition_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeActiveCondition(m: ActiveCondition, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      case 18: {
        m.text = r.string();
        break;
      }
      case 24: {
        m.isError = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, ActiveCondition_NUMBERS);
    }
  }
}

export function writeActiveCondition(m: ActiveCondition, w: Writer): void {
  if (m.isError) {
    w.bool(m.isError);
    w.tag(24);
  }
  if (m.text !== '') {
    w.string(m.text);
    w.tag(18);
  }
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/** etcdts.Certificate. */
export interface Certificate {
  use: string;
  file: string;
  subject: string;
  notAfterMs: number;
}

export const Certificate: MessageCodec<Certificate> = {
  typeName: 'etcdts.Certificate',
  fields: [
    { protoName: 'use', name: 'use', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'file', name: 'file', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'subject', name: 'subject', number: 3, kind: 'string', presence: 'implicit' },
    { protoName: 'not_after_ms', name: 'notAfterMs', number: 4, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ use: given.use ?? '', file: given.file ?? '', subject: given.subject ?? '', notAfterMs: given.notAfterMs ?? 0 }),
  decode: (bytes) => Certificate.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newCertificate();
    mergeCertificate(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeCertificate(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeCertificate,
};

export function newCertificate(): Certificate {
  return { use: '', file: '', subject: '', notAfterMs: 0 };
}

const Certificate_NUMBERS: readonly number[] = [1, 2, 3, 4];

export function mergeCertificate(m: Certificate, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.use = r.string();
        break;
      }
      case 18: {
        m.file = r.string();
        break;
      }
      case 26: {
        m.subject = r.string();
        break;
      }
      case 32: {
        m.notAfterMs = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, Certificate_NUMBERS);
    }
  }
}

export function writeCertificate(m: Certificate, w: Writer): void {
  if (m.notAfterMs !== 0) {
    w.int64Counter(m.notAfterMs);
    w.tag(32);
  }
  if (m.subject !== '') {
    w.string(m.subject);
    w.tag(26);
  }
  if (m.file !== '') {
    w.string(m.file);
    w.tag(18);
  }
  if (m.use !== '') {
    w.string(m.use);
    w.tag(10);
  }
}

/** etcdts.SlowRequest. */
export interface SlowRequest {
  timeMs: number;
  tookMs: number;
  member: string;
  path: string;
  /** The client's address and port. */
  remote: string;
  user: string;
  /** As in the server log. */
  request: string;
  responseBytes: number;
}

export const SlowRequest: MessageCodec<SlowRequest> = {
  typeName: 'etcdts.SlowRequest',
  fields: [
    { protoName: 'time_ms', name: 'timeMs', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'took_ms', name: 'tookMs', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'member', name: 'member', number: 3, kind: 'string', presence: 'implicit' },
    { protoName: 'path', name: 'path', number: 4, kind: 'string', presence: 'implicit' },
    { protoName: 'remote', name: 'remote', number: 5, kind: 'string', presence: 'implicit' },
    { protoName: 'user', name: 'user', number: 6, kind: 'string', presence: 'implicit' },
    { protoName: 'request', name: 'request', number: 7, kind: 'string', presence: 'implicit' },
    { protoName: 'response_bytes', name: 'responseBytes', number: 8, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ timeMs: given.timeMs ?? 0, tookMs: given.tookMs ?? 0, member: given.member ?? '', path: given.path ?? '', remote: given.remote ?? '', user: given.user ?? '', request: given.request ?? '', responseBytes: given.responseBytes ?? 0 }),
  decode: (bytes) => SlowRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSlowRequest();
    mergeSlowRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSlowRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSlowRequest,
};

export function newSlowRequest(): SlowRequest {
  return { timeMs: 0, tookMs: 0, member: '', path: '', remote: '', user: '', request: '', responseBytes: 0 };
}

const SlowRequest_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

export function mergeSlowRequest(m: SlowRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.timeMs = r.int64Counter();
        break;
      }
      case 16: {
        m.tookMs = r.int64Counter();
        break;
      }
      case 26: {
        m.member = r.string();
        break;
      }
      case 34: {
        m.path = r.string();
        break;
      }
      case 42: {
        m.remote = r.string();
        break;
      }
      case 50: {
        m.user = r.string();
        break;
      }
      case 58: {
        m.request = r.string();
        break;
      }
      case 64: {
        m.responseBytes = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, SlowRequest_NUMBERS);
    }
  }
}

export function writeSlowRequest(m: SlowRequest, w: Writer): void {
  if (m.responseBytes !== 0) {
    w.int64Counter(m.responseBytes);
    w.tag(64);
  }
  if (m.request !== '') {
    w.string(m.request);
    w.tag(58);
  }
  if (m.user !== '') {
    w.string(m.user);
    w.tag(50);
  }
  if (m.remote !== '') {
    w.string(m.remote);
    w.tag(42);
  }
  if (m.path !== '') {
    w.string(m.path);
    w.tag(34);
  }
  if (m.member !== '') {
    w.string(m.member);
    w.tag(26);
  }
  if (m.tookMs !== 0) {
    w.int64Counter(m.tookMs);
    w.tag(16);
  }
  if (m.timeMs !== 0) {
    w.int64Counter(m.timeMs);
    w.tag(8);
  }
}

/** etcdts.SlowRequestsResponse. */
export interface SlowRequestsResponse {
  /** The newest first. */
  requests: SlowRequest[];
  /** The members that did not respond, or run etcd. */
  notAsked: string[];
}

export const SlowRequestsResponse: MessageCodec<SlowRequestsResponse> = {
  typeName: 'etcdts.SlowRequestsResponse',
  fields: [
    { protoName: 'requests', name: 'requests', number: 1, kind: 'message', presence: 'repeated', message: () => SlowRequest },
    { protoName: 'not_asked', name: 'notAsked', number: 2, kind: 'string', presence: 'repeated' },
  ],
  create: (given = {}) => ({ requests: given.requests ?? [], notAsked: given.notAsked ?? [] }),
  decode: (bytes) => SlowRequestsResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSlowRequestsResponse();
    mergeSlowRequestsResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSlowRequestsResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSlowRequestsResponse,
};

export function newSlowRequestsResponse(): SlowRequestsResponse {
  return { requests: [], notAsked: [] };
}

const SlowRequestsResponse_NUMBERS: readonly number[] = [1, 2];

export function mergeSlowRequestsResponse(m: SlowRequestsResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newSlowRequest();
        const outer = r.enter();
        mergeSlowRequest(item, r);
        r.leave(outer);
        m.requests.push(item);
        break;
      }
      case 18: {
        m.notAsked.push(r.string());
        break;
      }
      default:
        r.skipUnknown(tag, SlowRequestsResponse_NUMBERS);
    }
  }
}

export function writeSlowRequestsResponse(m: SlowRequestsResponse, w: Writer): void {
  for (let i = m.notAsked.length - 1; i >= 0; i--) {
    w.string(m.notAsked[i] as string);
    w.tag(18);
  }
  for (let i = m.requests.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeSlowRequest(m.requests[i] as SlowRequest, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.MemberRow. */
export interface MemberRow {
  id: bigint;
  name: string;
  peerUrls: string[];
  isLearner: boolean;
  isConnected: boolean;
  /** Committed entries that it has not both synced and applied; -1: not known. */
  behind: number;
  /** Absent if the member does not respond, or runs etcd. */
  facts: MemberFacts | undefined;
  /** Empty for a member that was added and has never started. */
  clientUrls: string[];
  /** For how long a member that is not connected has been unreachable from this member. */
  downMs: number;
  /** It has been unreachable since this member started, so down_ms is a lower bound. */
  isDownSinceStart: boolean;
  /** Why the status request failed. If is_connected is set too, only new connections fail. */
  error: string;
  /** Whether it would count towards a quorum. */
  isSynced: boolean;
}

export const MemberRow: MessageCodec<MemberRow> = {
  typeName: 'etcdts.MemberRow',
  fields: [
    { protoName: 'id', name: 'id', number: 1, kind: 'uint64', presence: 'implicit' },
    { protoName: 'name', name: 'name', number: 2, kind: 'string', presence: 'implicit' },
    { protoName: 'peer_urls', name: 'peerUrls', number: 3, kind: 'string', presence: 'repeated' },
    { protoName: 'is_learner', name: 'isLearner', number: 4, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_connected', name: 'isConnected', number: 5, kind: 'bool', presence: 'implicit' },
    { protoName: 'behind', name: 'behind', number: 6, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'facts', name: 'facts', number: 7, kind: 'message', presence: 'optional', message: () => MemberFacts },
    { protoName: 'client_urls', name: 'clientUrls', number: 8, kind: 'string', presence: 'repeated' },
    { protoName: 'down_ms', name: 'downMs', number: 9, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'is_down_since_start', name: 'isDownSinceStart', number: 10, kind: 'bool', presence: 'implicit' },
    { protoName: 'error', name: 'error', number: 11, kind: 'string', presence: 'implicit' },
    { protoName: 'is_synced', name: 'isSynced', number: 12, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ id: given.id ?? 0n, name: given.name ?? '', peerUrls: given.peerUrls ?? [], isLearner: given.isLearner ?? false, isConnected: given.isConnected ?? false, behind: given.behind ?? 0, facts: given.facts, clientUrls: given.clientUrls ?? [], downMs: given.downMs ?? 0, isDownSinceStart: given.isDownSinceStart ?? false, error: given.error ?? '', isSynced: given.isSynced ?? false }),
  decode: (bytes) => MemberRow.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newMemberRow();
    mergeMemberRow(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeMemberRow(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeMemberRow,
};

export function newMemberRow(): MemberRow {
  return { id: 0n, name: '', peerUrls: [], isLearner: false, isConnected: false, behind: 0, facts: undefined, clientUrls: [], downMs: 0, isDownSinceStart: false, error: '', isSynced: false };
}

const MemberRow_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];

export function mergeMemberRow(m: MemberRow, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.id = r.uint64();
        break;
      }
      case 18: {
        m.name = r.string();
        break;
      }
      case 26: {
        m.peerUrls.push(r.string());
        break;
      }
      case 32: {
        m.isLearner = r.bool();
        break;
      }
      case 40: {
        m.isConnected = r.bool();
        break;
      }
      case 48: {
        m.behind = r.int64Counter();
        break;
      }
      case 58: {
        if (m.facts === undefined) m.facts = newMemberFacts();
        const outer = r.enter();
        mergeMemberFacts(m.facts, r);
        r.leave(outer);
        break;
      }
      case 66: {
        m.clientUrls.push(r.string());
        break;
      }
      case 72: {
        m.downMs = r.int64Counter();
        break;
      }
      case 80: {
        m.isDownSinceStart = r.bool();
        break;
      }
      case 90: {
        m.error = r.string();
        break;
      }
      case 96: {
        m.isSynced = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, MemberRow_NUMBERS);
    }
  }
}

export function writeMemberRow(m: MemberRow, w: Writer): void {
  if (m.isSynced) {
    w.bool(m.isSynced);
    w.tag(96);
  }
  if (m.error !== '') {
    w.string(m.error);
    w.tag(90);
  }
  if (m.isDownSinceStart) {
    w.bool(m.isDownSinceStart);
    w.tag(80);
  }
  if (m.downMs !== 0) {
    w.int64Counter(m.downMs);
    w.tag(72);
  }
  for (let i = m.clientUrls.length - 1; i >= 0; i--) {
    w.string(m.clientUrls[i] as string);
    w.tag(66);
  }
  if (m.facts !== undefined) {
    const mark = w.length;
    writeMemberFacts(m.facts, w);
    w.delimit(mark);
    w.tag(58);
  }
  if (m.behind !== 0) {
    w.int64Counter(m.behind);
    w.tag(48);
  }
  if (m.isConnected) {
    w.bool(m.isConnected);
    w.tag(40);
  }
  if (m.isLearner) {
    w.bool(m.isLearner);
    w.tag(32);
  }
  for (let i = m.peerUrls.length - 1; i >= 0; i--) {
    w.string(m.peerUrls[i] as string);
    w.tag(26);
  }
  if (m.name !== '') {
    w.string(m.name);
    w.tag(18);
  }
  if (m.id !== 0n) {
    w.uint64(m.id);
    w.tag(8);
  }
}

/** etcdts.RaisedAlarm. */
export interface RaisedAlarm {
  member: bigint;
  name: string;
}

export const RaisedAlarm: MessageCodec<RaisedAlarm> = {
  typeName: 'etcdts.RaisedAlarm',
  fields: [
    { protoName: 'member', name: 'member', number: 1, kind: 'uint64', presence: 'implicit' },
    { protoName: 'name', name: 'name', number: 2, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ member: given.member ?? 0n, name: given.name ?? '' }),
  decode: (bytes) => RaisedAlarm.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newRaisedAlarm();
    mergeRaisedAlarm(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeRaisedAlarm(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeRaisedAlarm,
};

export function newRaisedAlarm(): RaisedAlarm {
  return { member: 0n, name: '' };
}

const RaisedAlarm_NUMBERS: readonly number[] = [1, 2];

export function mergeRaisedAlarm(m: RaisedAlarm, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.member = r.uint64();
        break;
      }
      case 18: {
        m.name = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, RaisedAlarm_NUMBERS);
    }
  }
}

export function writeRaisedAlarm(m: RaisedAlarm, w: Writer): void {
  if (m.name !== '') {
    w.string(m.name);
    w.tag(18);
  }
  if (m.member !== 0n) {
    w.uint64(m.member);
    w.tag(8);
  }
}

/** etcdts.MembersResponse. */
export interface MembersResponse {
  members: MemberRow[];
  alarms: RaisedAlarm[];
  leader: bigint;
  ledMs: number;
  /** As etcd_ts_spare_voters. */
  spareVoters: number;
}

export const MembersResponse: MessageCodec<MembersResponse> = {
  typeName: 'etcdts.MembersResponse',
  fields: [
    { protoName: 'members', name: 'members', number: 1, kind: 'message', presence: 'repeated', message: () => MemberRow },
    { protoName: 'alarms', name: 'alarms', number: 2, kind: 'message', presence: 'repeated', message: () => RaisedAlarm },
    { protoName: 'leader', name: 'leader', number: 3, kind: 'uint64', presence: 'implicit' },
    { protoName: 'led_ms', name: 'ledMs', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'spare_voters', name: 'spareVoters', number: 5, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ members: given.members ?? [], alarms: given.alarms ?? [], leader: given.leader ?? 0n, ledMs: given.ledMs ?? 0, spareVoters: given.spareVoters ?? 0 }),
  decode: (bytes) => MembersResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newMembersResponse();
    mergeMembersResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeMembersResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeMembersResponse,
};

export function newMembersResponse(): MembersResponse {
  return { members: [], alarms: [], leader: 0n, ledMs: 0, spareVoters: 0 };
}

const MembersResponse_NUMBERS: readonly number[] = [1, 2, 3, 4, 5];

export function mergeMembersResponse(m: MembersResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newMemberRow();
        const outer = r.enter();
        mergeMemberRow(item, r);
        r.leave(outer);
        m.members.push(item);
        break;
      }
      case 18: {
        const item = newRaisedAlarm();
        const outer = r.enter();
        mergeRaisedAlarm(item, r);
        r.leave(outer);
        m.alarms.push(item);
        break;
      }
      case 24: {
        m.leader = r.uint64();
        break;
      }
      case 32: {
        m.ledMs = r.int64Counter();
        break;
      }
      case 40: {
        m.spareVoters = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, MembersResponse_NUMBERS);
    }
  }
}

export function writeMembersResponse(m: MembersResponse, w: Writer): void {
  if (m.spareVoters !== 0) {
    w.int64Counter(m.spareVoters);
    w.tag(40);
  }
  if (m.ledMs !== 0) {
    w.int64Counter(m.ledMs);
    w.tag(32);
  }
  if (m.leader !== 0n) {
    w.uint64(m.leader);
    w.tag(24);
  }
  for (let i = m.alarms.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeRaisedAlarm(m.alarms[i] as RaisedAlarm, w);
    w.delimit(mark);
    w.tag(18);
  }
  for (let i = m.members.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeMemberRow(m.members[i] as MemberRow, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.MemberChoice. */
export interface MemberChoice {
  id: bigint;
}

export const MemberChoice: MessageCodec<MemberChoice> = {
  typeName: 'etcdts.MemberChoice',
  fields: [
    { protoName: 'id', name: 'id', number: 1, kind: 'uint64', presence: 'implicit' },
  ],
  create: (given = {}) => ({ id: given.id ?? 0n }),
  decode: (bytes) => MemberChoice.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newMemberChoice();
    mergeMemberChoice(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeMemberChoice(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeMemberChoice,
};

export function newMemberChoice(): MemberChoice {
  return { id: 0n };
}

const MemberChoice_NUMBERS: readonly number[] = [1];

export function mergeMemberChoice(m: MemberChoice, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.id = r.uint64();
        break;
      }
      default:
        r.skipUnknown(tag, MemberChoice_NUMBERS);
    }
  }
}

export function writeMemberChoice(m: MemberChoice, w: Writer): void {
  if (m.id !== 0n) {
    w.uint64(m.id);
    w.tag(8);
  }
}

/** etcdts.SeriesRequest. */
export interface SeriesRequest {
  member: bigint;
  isDay: boolean;
}

export const SeriesRequest: MessageCodec<SeriesRequest> = {
  typeName: 'etcdts.SeriesRequest',
  fields: [
    { protoName: 'member', name: 'member', number: 1, kind: 'uint64', presence: 'implicit' },
    { protoName: 'is_day', name: 'isDay', number: 2, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ member: given.member ?? 0n, isDay: given.isDay ?? false }),
  decode: (bytes) => SeriesRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSeriesRequest();
    mergeSeriesRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSeriesRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSeriesRequest,
};

export function newSeriesRequest(): SeriesRequest {
  return { member: 0n, isDay: false };
}

const SeriesRequest_NUMBERS: readonly number[] = [1, 2];

export function mergeSeriesRequest(m: SeriesRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.member = r.uint64();
        break;
      }
      case 16: {
        m.isDay = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, SeriesRequest_NUMBERS);
    }
  }
}

export function writeSeriesRequest(m: SeriesRequest, w: Writer): void {
  if (m.isDay) {
    w.bool(m.isDay);
    w.tag(16);
  }
  if (m.member !== 0n) {
    w.uint64(m.member);
    w.tag(8);
  }
}

/** etcdts.Measure. */
export interface Measure {
  name: string;
  /** 32-bit floats, little-endian, the oldest first. NaN marks a missed sample. */
  values: Uint8Array;
}

export const Measure: MessageCodec<Measure> = {
  typeName: 'etcdts.Measure',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'values', name: 'values', number: 2, kind: 'bytes', presence: 'implicit' },
  ],
  create: (given = {}) => ({ name: given.name ?? '', values: given.values ?? EMPTY_BYTES }),
  decode: (bytes) => Measure.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newMeasure();
    mergeMeasure(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeMeasure(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeMeasure,
};

export function newMeasure(): Measure {
  return { name: '', values: EMPTY_BYTES };
}

const Measure_NUMBERS: readonly number[] = [1, 2];

export function mergeMeasure(m: Measure, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      case 18: {
        m.values = r.bytes();
        break;
      }
      default:
        r.skipUnknown(tag, Measure_NUMBERS);
    }
  }
}

export function writeMeasure(m: Measure, w: Writer): void {
  if (m.values.length !== 0) {
    w.bytes(m.values);
    w.tag(18);
  }
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/** etcdts.SeriesResponse. */
export interface SeriesResponse {
  endMs: number;
  stepMs: number;
  measures: Measure[];
}

export const SeriesResponse: MessageCodec<SeriesResponse> = {
  typeName: 'etcdts.SeriesResponse',
  fields: [
    { protoName: 'end_ms', name: 'endMs', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'step_ms', name: 'stepMs', number: 2, kind: 'uint32', presence: 'implicit' },
    { protoName: 'measures', name: 'measures', number: 3, kind: 'message', presence: 'repeated', message: () => Measure },
  ],
  create: (given = {}) => ({ endMs: given.endMs ?? 0, stepMs: given.stepMs ?? 0, measures: given.measures ?? [] }),
  decode: (bytes) => SeriesResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSeriesResponse();
    mergeSeriesResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSeriesResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSeriesResponse,
};

export function newSeriesResponse(): SeriesResponse {
  return { endMs: 0, stepMs: 0, measures: [] };
}

const SeriesResponse_NUMBERS: readonly number[] = [1, 2, 3];

export function mergeSeriesResponse(m: SeriesResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.endMs = r.int64Counter();
        break;
      }
      case 16: {
        m.stepMs = r.uint32();
        break;
      }
      case 26: {
        const item = newMeasure();
        const outer = r.enter();
        mergeMeasure(item, r);
        r.leave(outer);
        m.measures.push(item);
        break;
      }
      default:
        r.skipUnknown(tag, SeriesResponse_NUMBERS);
    }
  }
}

export function writeSeriesResponse(m: SeriesResponse, w: Writer): void {
  for (let i = m.measures.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeMeasure(m.measures[i] as Measure, w);
    w.delimit(mark);
    w.tag(26);
  }
  if (m.stepMs !== 0) {
    w.uint32(m.stepMs);
    w.tag(16);
  }
  if (m.endMs !== 0) {
    w.int64Counter(m.endMs);
    w.tag(8);
  }
}

/** etcdts.Share. */
export interface Share {
  prefix: Uint8Array;
  isRest: boolean;
  keys: number;
  bytes: number;
}

export const Share: MessageCodec<Share> = {
  typeName: 'etcdts.Share',
  fields: [
    { protoName: 'prefix', name: 'prefix', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'is_rest', name: 'isRest', number: 2, kind: 'bool', presence: 'implicit' },
    { protoName: 'keys', name: 'keys', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'bytes', name: 'bytes', number: 4, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ prefix: given.prefix ?? EMPTY_BYTES, isRest: given.isRest ?? false, keys: given.keys ?? 0, bytes: given.bytes ?? 0 }),
  decode: (bytes) => Share.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newShare();
    mergeShare(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeShare(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeShare,
};

export function newShare(): Share {
  return { prefix: EMPTY_BYTES, isRest: false, keys: 0, bytes: 0 };
}

const Share_NUMBERS: readonly number[] = [1, 2, 3, 4];

export function mergeShare(m: Share, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.prefix = r.bytes();
        break;
      }
      case 16: {
        m.isRest = r.bool();
        break;
      }
      case 24: {
        m.keys = r.int64Counter();
        break;
      }
      case 32: {
        m.bytes = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, Share_NUMBERS);
    }
  }
}

export function writeShare(m: Share, w: Writer): void {
  if (m.bytes !== 0) {
    w.int64Counter(m.bytes);
    w.tag(32);
  }
  if (m.keys !== 0) {
    w.int64Counter(m.keys);
    w.tag(24);
  }
  if (m.isRest) {
    w.bool(m.isRest);
    w.tag(16);
  }
  if (m.prefix.length !== 0) {
    w.bytes(m.prefix);
    w.tag(10);
  }
}

/** etcdts.SizesResponse. */
export interface SizesResponse {
  shares: Share[];
  liveBytes: number;
  historyBytes: number;
  timeMs: number;
}

export const SizesResponse: MessageCodec<SizesResponse> = {
  typeName: 'etcdts.SizesResponse',
  fields: [
    { protoName: 'shares', name: 'shares', number: 1, kind: 'message', presence: 'repeated', message: () => Share },
    { protoName: 'live_bytes', name: 'liveBytes', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'history_bytes', name: 'historyBytes', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'time_ms', name: 'timeMs', number: 4, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ shares: given.shares ?? [], liveBytes: given.liveBytes ?? 0, historyBytes: given.historyBytes ?? 0, timeMs: given.timeMs ?? 0 }),
  decode: (bytes) => SizesResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newSizesResponse();
    mergeSizesResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeSizesResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeSizesResponse,
};

export function newSizesResponse(): SizesResponse {
  return { shares: [], liveBytes: 0, historyBytes: 0, timeMs: 0 };
}

const SizesResponse_NUMBERS: readonly number[] = [1, 2, 3, 4];

export function mergeSizesResponse(m: SizesResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newShare();
        const outer = r.enter();
        mergeShare(item, r);
        r.leave(outer);
        m.shares.push(item);
        break;
      }
      case 16: {
        m.liveBytes = r.int64Counter();
        break;
      }
      case 24: {
        m.historyBytes = r.int64Counter();
        break;
      }
      case 32: {
        m.timeMs = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, SizesResponse_NUMBERS);
    }
  }
}

export function writeSizesResponse(m: SizesResponse, w: Writer): void {
  if (m.timeMs !== 0) {
    w.int64Counter(m.timeMs);
    w.tag(32);
  }
  if (m.historyBytes !== 0) {
    w.int64Counter(m.historyBytes);
    w.tag(24);
  }
  if (m.liveBytes !== 0) {
    w.int64Counter(m.liveBytes);
    w.tag(16);
  }
  for (let i = m.shares.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeShare(m.shares[i] as Share, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** etcdts.TicketResponse. */
export interface TicketResponse {
  ticket: string;
  fileName: string;
}

export const TicketResponse: MessageCodec<TicketResponse> = {
  typeName: 'etcdts.TicketResponse',
  fields: [
    { protoName: 'ticket', name: 'ticket', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'file_name', name: 'fileName', number: 2, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ ticket: given.ticket ?? '', fileName: given.fileName ?? '' }),
  decode: (bytes) => TicketResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newTicketResponse();
    mergeTicketResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeTicketResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeTicketResponse,
};

export function newTicketResponse(): TicketResponse {
  return { ticket: '', fileName: '' };
}

const TicketResponse_NUMBERS: readonly number[] = [1, 2];

export function mergeTicketResponse(m: TicketResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.ticket = r.string();
        break;
      }
      case 18: {
        m.fileName = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, TicketResponse_NUMBERS);
    }
  }
}

export function writeTicketResponse(m: TicketResponse, w: Writer): void {
  if (m.fileName !== '') {
    w.string(m.fileName);
    w.tag(18);
  }
  if (m.ticket !== '') {
    w.string(m.ticket);
    w.tag(10);
  }
}

/** etcdts.DownloadRequest. */
export interface DownloadRequest {
  ticket: string;
}

export const DownloadRequest: MessageCodec<DownloadRequest> = {
  typeName: 'etcdts.DownloadRequest',
  fields: [
    { protoName: 'ticket', name: 'ticket', number: 1, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ ticket: given.ticket ?? '' }),
  decode: (bytes) => DownloadRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newDownloadRequest();
    mergeDownloadRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeDownloadRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeDownloadRequest,
};

export function newDownloadRequest(): DownloadRequest {
  return { ticket: '' };
}

const DownloadRequest_NUMBERS: readonly number[] = [1];

export function mergeDownloadRequest(m: DownloadRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.ticket = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, DownloadRequest_NUMBERS);
    }
  }
}

export function writeDownloadRequest(m: DownloadRequest, w: Writer): void {
  if (m.ticket !== '') {
    w.string(m.ticket);
    w.tag(10);
  }
}

/**
 * Neither field is set while the download runs.
 * etcdts.DownloadState.
 */
export interface DownloadState {
  isSent: boolean;
  error: string;
}

export const DownloadState: MessageCodec<DownloadState> = {
  typeName: 'etcdts.DownloadState',
  fields: [
    { protoName: 'is_sent', name: 'isSent', number: 1, kind: 'bool', presence: 'implicit' },
    { protoName: 'error', name: 'error', number: 2, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ isSent: given.isSent ?? false, error: given.error ?? '' }),
  decode: (bytes) => DownloadState.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newDownloadState();
    mergeDownloadState(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeDownloadState(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeDownloadState,
};

export function newDownloadState(): DownloadState {
  return { isSent: false, error: '' };
}

const DownloadState_NUMBERS: readonly number[] = [1, 2];

export function mergeDownloadState(m: DownloadState, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.isSent = r.bool();
        break;
      }
      case 18: {
        m.error = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, DownloadState_NUMBERS);
    }
  }
}

export function writeDownloadState(m: DownloadState, w: Writer): void {
  if (m.error !== '') {
    w.string(m.error);
    w.tag(18);
  }
  if (m.isSent) {
    w.bool(m.isSent);
    w.tag(8);
  }
}

/** etcdts.UserChoice. */
export interface UserChoice {
  name: string;
}

export const UserChoice: MessageCodec<UserChoice> = {
  typeName: 'etcdts.UserChoice',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ name: given.name ?? '' }),
  decode: (bytes) => UserChoice.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newUserChoice();
    mergeUserChoice(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeUserChoice(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeUserChoice,
};

export function newUserChoice(): UserChoice {
  return { name: '' };
}

const UserChoice_NUMBERS: readonly number[] = [1];

export function mergeUserChoice(m: UserChoice, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, UserChoice_NUMBERS);
    }
  }
}

export function writeUserChoice(m: UserChoice, w: Writer): void {
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/** etcdts.LoginMeansResponse. */
export interface LoginMeansResponse {
  /** The user was created without a password, and cannot be given one. */
  isPasswordless: boolean;
}

export const LoginMeansResponse: MessageCodec<LoginMeansResponse> = {
  typeName: 'etcdts.LoginMeansResponse',
  fields: [
    { protoName: 'is_passwordless', name: 'isPasswordless', number: 1, kind: 'bool', presence: 'implicit' },
  ],
  create: (given = {}) => ({ isPasswordless: given.isPasswordless ?? false }),
  decode: (bytes) => LoginMeansResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newLoginMeansResponse();
    mergeLoginMeansResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeLoginMeansResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeLoginMeansResponse,
};

export function newLoginMeansResponse(): LoginMeansResponse {
  return { isPasswordless: false };
}

const LoginMeansResponse_NUMBERS: readonly number[] = [1];

export function mergeLoginMeansResponse(m: LoginMeansResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.isPasswordless = r.bool();
        break;
      }
      default:
        r.skipUnknown(tag, LoginMeansResponse_NUMBERS);
    }
  }
}

export function writeLoginMeansResponse(m: LoginMeansResponse, w: Writer): void {
  if (m.isPasswordless) {
    w.bool(m.isPasswordless);
    w.tag(8);
  }
}

/** Service etcdts.Console. */
export const ConsoleService: {
  readonly typeName: string;
  readonly methods: {
    readonly Session: MethodDescriptor<Nothing, SessionResponse>;
    readonly Children: MethodDescriptor<ChildrenRequest, ChildrenResponse>;
    readonly Page: MethodDescriptor<PageRequest, PageResponse>;
    readonly History: MethodDescriptor<HistoryRequest, HistoryResponse>;
    readonly Search: MethodDescriptor<SearchRequest, SearchResponse>;
    readonly Summary: MethodDescriptor<SummaryRequest, SummaryResponse>;
    readonly Leases: MethodDescriptor<LeasesRequest, LeasesResponse>;
    readonly RevisionAt: MethodDescriptor<Moment, Moment>;
    readonly Members: MethodDescriptor<Nothing, MembersResponse>;
    readonly Series: MethodDescriptor<SeriesRequest, SeriesResponse>;
    readonly SlowRequests: MethodDescriptor<Nothing, SlowRequestsResponse>;
    readonly Backup: MethodDescriptor<Nothing, BackupResponse>;
    readonly Sizes: MethodDescriptor<Nothing, SizesResponse>;
    readonly Usage: MethodDescriptor<UsageRequest, UsageReport>;
    readonly Ticket: MethodDescriptor<Nothing, TicketResponse>;
    readonly Download: MethodDescriptor<DownloadRequest, DownloadState>;
    readonly LoginMeans: MethodDescriptor<UserChoice, LoginMeansResponse>;
    readonly DefragmentMember: MethodDescriptor<MemberChoice, Nothing>;
    readonly MakeLeader: MethodDescriptor<MemberChoice, Nothing>;
  };
} = {
  typeName: 'etcdts.Console',
  methods: {
    Session: { name: 'Session', path: '/etcdts.Console/Session', request: Nothing, response: SessionResponse, requestStream: false, responseStream: false },
    Children: { name: 'Children', path: '/etcdts.Console/Children', request: ChildrenRequest, response: ChildrenResponse, requestStream: false, responseStream: false },
    Page: { name: 'Page', path: '/etcdts.Console/Page', request: PageRequest, response: PageResponse, requestStream: false, responseStream: false },
    History: { name: 'History', path: '/etcdts.Console/History', request: HistoryRequest, response: HistoryResponse, requestStream: false, responseStream: false },
    Search: { name: 'Search', path: '/etcdts.Console/Search', request: SearchRequest, response: SearchResponse, requestStream: false, responseStream: false },
    Summary: { name: 'Summary', path: '/etcdts.Console/Summary', request: SummaryRequest, response: SummaryResponse, requestStream: false, responseStream: false },
    Leases: { name: 'Leases', path: '/etcdts.Console/Leases', request: LeasesRequest, response: LeasesResponse, requestStream: false, responseStream: false },
    RevisionAt: { name: 'RevisionAt', path: '/etcdts.Console/RevisionAt', request: Moment, response: Moment, requestStream: false, responseStream: false },
    Members: { name: 'Members', path: '/etcdts.Console/Members', request: Nothing, response: MembersResponse, requestStream: false, responseStream: false },
    Series: { name: 'Series', path: '/etcdts.Console/Series', request: SeriesRequest, response: SeriesResponse, requestStream: false, responseStream: false },
    SlowRequests: { name: 'SlowRequests', path: '/etcdts.Console/SlowRequests', request: Nothing, response: SlowRequestsResponse, requestStream: false, responseStream: false },
    Backup: { name: 'Backup', path: '/etcdts.Console/Backup', request: Nothing, response: BackupResponse, requestStream: false, responseStream: false },
    Sizes: { name: 'Sizes', path: '/etcdts.Console/Sizes', request: Nothing, response: SizesResponse, requestStream: false, responseStream: false },
    Usage: { name: 'Usage', path: '/etcdts.Console/Usage', request: UsageRequest, response: UsageReport, requestStream: false, responseStream: false },
    Ticket: { name: 'Ticket', path: '/etcdts.Console/Ticket', request: Nothing, response: TicketResponse, requestStream: false, responseStream: false },
    Download: { name: 'Download', path: '/etcdts.Console/Download', request: DownloadRequest, response: DownloadState, requestStream: false, responseStream: false },
    LoginMeans: { name: 'LoginMeans', path: '/etcdts.Console/LoginMeans', request: UserChoice, response: LoginMeansResponse, requestStream: false, responseStream: false },
    DefragmentMember: { name: 'DefragmentMember', path: '/etcdts.Console/DefragmentMember', request: MemberChoice, response: Nothing, requestStream: false, responseStream: false },
    MakeLeader: { name: 'MakeLeader', path: '/etcdts.Console/MakeLeader', request: MemberChoice, response: Nothing, requestStream: false, responseStream: false },
  },
};
