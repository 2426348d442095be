// Generated from proto/usage.proto by tools/codegen (npm run generate); do not edit.
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MessageCodec, MethodDescriptor } from '../runtime/codec.ts';
import { Reader } from '../runtime/reader.ts';
import { sharedWriter, type Writer } from '../runtime/writer.ts';

/** etcdts.UsageRequest. */
export interface UsageRequest {
  /** Empty for all keys. */
  prefix: Uint8Array;
}

export const UsageRequest: MessageCodec<UsageRequest> = {
  typeName: 'etcdts.UsageRequest',
  fields: [
    { protoName: 'prefix', name: 'prefix', number: 1, kind: 'bytes', presence: 'implicit' },
  ],
  create: (given = {}) => ({ prefix: given.prefix ?? EMPTY_BYTES }),
  decode: (bytes) => UsageRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newUsageRequest();
    mergeUsageRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeUsageRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeUsageRequest,
};

export function newUsageRequest(): UsageRequest {
  return { prefix: EMPTY_BYTES };
}

const UsageRequest_NUMBERS: readonly number[] = [1];

export function mergeUsageRequest(m: UsageRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.prefix = r.bytes();
        break;
      }
      default:
        r.skipUnknown(tag, UsageRequest_NUMBERS);
    }
  }
}

export function writeUsageRequest(m: UsageRequest, w: Writer): void {
  if (m.prefix.length !== 0) {
    w.bytes(m.prefix);
    w.tag(10);
  }
}

/** etcdts.UsageResponse. */
export interface UsageResponse {
  scannedKeys: number;
  /** Only in the last response. */
  report: UsageReport | undefined;
}

export const UsageResponse: MessageCodec<UsageResponse> = {
  typeName: 'etcdts.UsageResponse',
  fields: [
    { protoName: 'scanned_keys', name: 'scannedKeys', number: 1, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'report', name: 'report', number: 2, kind: 'message', presence: 'optional', message: () => UsageReport },
  ],
  create: (given = {}) => ({ scannedKeys: given.scannedKeys ?? 0, report: given.report }),
  decode: (bytes) => UsageResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newUsageResponse();
    mergeUsageResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeUsageResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeUsageResponse,
};

export function newUsageResponse(): UsageResponse {
  return { scannedKeys: 0, report: undefined };
}

const UsageResponse_NUMBERS: readonly number[] = [1, 2];

export function mergeUsageResponse(m: UsageResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.scannedKeys = r.int64Counter();
        break;
      }
      case 18: {
        if (m.report === undefined) m.report = newUsageReport();
        const outer = r.enter();
        mergeUsageReport(m.report, r);
        r.leave(outer);
        break;
      }
      default:
        r.skipUnknown(tag, UsageResponse_NUMBERS);
    }
  }
}

export function writeUsageResponse(m: UsageResponse, w: Writer): void {
  if (m.report !== undefined) {
    const mark = w.length;
    writeUsageReport(m.report, w);
    w.delimit(mark);
    w.tag(18);
  }
  if (m.scannedKeys !== 0) {
    w.int64Counter(m.scannedKeys);
    w.tag(8);
  }
}

/**
 * db_bytes = rows[0].live_bytes + rows[0].history_bytes + outside_bytes + free_bytes + overhead_bytes
 * etcdts.UsageReport.
 */
export interface UsageReport {
  /** Empty for a file. */
  member: string;
  revision: number;
  dbBytes: number;
  /** Live data and history outside the requested prefix. */
  outsideBytes: number;
  /** What a defragmentation would free. An estimate. */
  freeBytes: number;
  /** The remainder: the storage format, leases, users and members. */
  overheadBytes: number;
  /** What a compaction at `revision` would free under the prefix. An estimate. */
  compactableBytes: number;
  /** A compaction ran during the report. The rows that it removes may count as overhead. */
  isCompacting: boolean;
  /** The period that recent_writes covers; 0 if there is none. */
  recentMs: number;
  /** That period ended when the NOSPACE alarm was raised. */
  isBeforeAlarm: boolean;
  /** A tree in preorder, whose root is the requested prefix. A row's children add up to it. */
  rows: UsageRow[];
  mostHistory: UsageRow[];
  /** The member's --quota-backend-bytes; 0 if it has no quota, and for a file. */
  quotaBytes: number;
}

export const UsageReport: MessageCodec<UsageReport> = {
  typeName: 'etcdts.UsageReport',
  fields: [
    { protoName: 'member', name: 'member', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'revision', name: 'revision', number: 2, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'db_bytes', name: 'dbBytes', number: 3, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'outside_bytes', name: 'outsideBytes', number: 4, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'free_bytes', name: 'freeBytes', number: 5, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'overhead_bytes', name: 'overheadBytes', number: 6, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'compactable_bytes', name: 'compactableBytes', number: 7, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'is_compacting', name: 'isCompacting', number: 8, kind: 'bool', presence: 'implicit' },
    { protoName: 'recent_ms', name: 'recentMs', number: 9, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'is_before_alarm', name: 'isBeforeAlarm', number: 10, kind: 'bool', presence: 'implicit' },
    { protoName: 'rows', name: 'rows', number: 11, kind: 'message', presence: 'repeated', message: () => UsageRow },
    { protoName: 'most_history', name: 'mostHistory', number: 12, kind: 'message', presence: 'repeated', message: () => UsageRow },
    { protoName: 'quota_bytes', name: 'quotaBytes', number: 13, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ member: given.member ?? '', revision: given.revision ?? 0, dbBytes: given.dbBytes ?? 0, outsideBytes: given.outsideBytes ?? 0, freeBytes: given.freeBytes ?? 0, overheadBytes: given.overheadBytes ?? 0, compactableBytes: given.compactableBytes ?? 0, isCompacting: given.isCompacting ?? false, recentMs: given.recentMs ?? 0, isBeforeAlarm: given.isBeforeAlarm ?? false, rows: given.rows ?? [], mostHistory: given.mostHistory ?? [], quotaBytes: given.quotaBytes ?? 0 }),
  decode: (bytes) => UsageReport.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newUsageReport();
    mergeUsageReport(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeUsageReport(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeUsageReport,
};

export function newUsageReport(): UsageReport {
  return { member: '', revision: 0, dbBytes: 0, outsideBytes: 0, freeBytes: 0, overheadBytes: 0, compactableBytes: 0, isCompacting: false, recentMs: 0, isBeforeAlarm: false, rows: [], mostHistory: [], quotaBytes: 0 };
}

const UsageReport_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13];

export function mergeUsageReport(m: UsageReport, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.member = r.string();
        break;
      }
      case 16: {
        m.revision = r.int64Counter();
        break;
      }
      case 24: {
        m.dbBytes = r.int64Counter();
        break;
      }
      case 32: {
        m.outsideBytes = r.int64Counter();
        break;
      }
      case 40: {
        m.freeBytes = r.int64Counter();
        break;
      }
      case 48: {
        m.overheadBytes = r.int64Counter();
        break;
      }
      case 56: {
        m.compactableBytes = r.int64Counter();
        break;
      }
      case 64: {
        m.isCompacting = r.bool();
        break;
      }
      case 72: {
        m.recentMs = r.int64Counter();
        break;
      }
      case 80: {
        m.isBeforeAlarm = r.bool();
        break;
      }
      case 90: {
        const item = newUsageRow();
        const outer = r.enter();
        mergeUsageRow(item, r);
        r.leave(outer);
        m.rows.push(item);
        break;
      }
      case 98: {
        const item = newUsageRow();
        const outer = r.enter();
        mergeUsageRow(item, r);
        r.leave(outer);
        m.mostHistory.push(item);
        break;
      }
      case 104: {
        m.quotaBytes = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, UsageReport_NUMBERS);
    }
  }
}

export function writeUsageReport(m: UsageReport, w: Writer): void {
  if (m.quotaBytes !== 0) {
    w.int64Counter(m.quotaBytes);
    w.tag(104);
  }
  for (let i = m.mostHistory.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeUsageRow(m.mostHistory[i] as UsageRow, w);
    w.delimit(mark);
    w.tag(98);
  }
  for (let i = m.rows.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeUsageRow(m.rows[i] as UsageRow, w);
    w.delimit(mark);
    w.tag(90);
  }
  if (m.isBeforeAlarm) {
    w.bool(m.isBeforeAlarm);
    w.tag(80);
  }
  if (m.recentMs !== 0) {
    w.int64Counter(m.recentMs);
    w.tag(72);
  }
  if (m.isCompacting) {
    w.bool(m.isCompacting);
    w.tag(64);
  }
  if (m.compactableBytes !== 0) {
    w.int64Counter(m.compactableBytes);
    w.tag(56);
  }
  if (m.overheadBytes !== 0) {
    w.int64Counter(m.overheadBytes);
    w.tag(48);
  }
  if (m.freeBytes !== 0) {
    w.int64Counter(m.freeBytes);
    w.tag(40);
  }
  if (m.outsideBytes !== 0) {
    w.int64Counter(m.outsideBytes);
    w.tag(32);
  }
  if (m.dbBytes !== 0) {
    w.int64Counter(m.dbBytes);
    w.tag(24);
  }
  if (m.revision !== 0) {
    w.int64Counter(m.revision);
    w.tag(16);
  }
  if (m.member !== '') {
    w.string(m.member);
    w.tag(10);
  }
}

/** etcdts.UsageRow. */
export interface UsageRow {
  /** A prefix, unless is_key is set. */
  name: Uint8Array;
  isKey: boolean;
  /** The keys under `name` that no other child of that prefix covers. */
  isRest: boolean;
  depth: number;
  keys: number;
  liveBytes: number;
  historyRevisions: number;
  historyBytes: number;
  recentWrites: number;
}

export const UsageRow: MessageCodec<UsageRow> = {
  typeName: 'etcdts.UsageRow',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'bytes', presence: 'implicit' },
    { protoName: 'is_key', name: 'isKey', number: 2, kind: 'bool', presence: 'implicit' },
    { protoName: 'is_rest', name: 'isRest', number: 3, kind: 'bool', presence: 'implicit' },
    { protoName: 'depth', name: 'depth', number: 4, kind: 'uint32', presence: 'implicit' },
    { protoName: 'keys', name: 'keys', number: 5, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'live_bytes', name: 'liveBytes', number: 6, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'history_revisions', name: 'historyRevisions', number: 7, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'history_bytes', name: 'historyBytes', number: 8, kind: 'int64', presence: 'implicit', counter: true },
    { protoName: 'recent_writes', name: 'recentWrites', number: 9, kind: 'int64', presence: 'implicit', counter: true },
  ],
  create: (given = {}) => ({ name: given.name ?? EMPTY_BYTES, isKey: given.isKey ?? false, isRest: given.isRest ?? false, depth: given.depth ?? 0, keys: given.keys ?? 0, liveBytes: given.liveBytes ?? 0, historyRevisions: given.historyRevisions ?? 0, historyBytes: given.historyBytes ?? 0, recentWrites: given.recentWrites ?? 0 }),
  decode: (bytes) => UsageRow.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newUsageRow();
    mergeUsageRow(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeUsageRow(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeUsageRow,
};

export function newUsageRow(): UsageRow {
  return { name: EMPTY_BYTES, isKey: false, isRest: false, depth: 0, keys: 0, liveBytes: 0, historyRevisions: 0, historyBytes: 0, recentWrites: 0 };
}

const UsageRow_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9];

export function mergeUsageRow(m: UsageRow, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.bytes();
        break;
      }
      case 16: {
        m.isKey = r.bool();
        break;
      }
      case 24: {
        m.isRest = r.bool();
        break;
      }
      case 32: {
        m.depth = r.uint32();
        break;
      }
      case 40: {
        m.keys = r.int64Counter();
        break;
      }
      case 48: {
        m.liveBytes = r.int64Counter();
        break;
      }
      case 56: {
        m.historyRevisions = r.int64Counter();
        break;
      }
      case 64: {
        m.historyBytes = r.int64Counter();
        break;
      }
      case 72: {
        m.recentWrites = r.int64Counter();
        break;
      }
      default:
        r.skipUnknown(tag, UsageRow_NUMBERS);
    }
  }
}

export function writeUsageRow(m: UsageRow, w: Writer): void {
  if (m.recentWrites !== 0) {
    w.int64Counter(m.recentWrites);
    w.tag(72);
  }
  if (m.historyBytes !== 0) {
    w.int64Counter(m.historyBytes);
    w.tag(64);
  }
  if (m.historyRevisions !== 0) {
    w.int64Counter(m.historyRevisions);
    w.tag(56);
  }
  if (m.liveBytes !== 0) {
    w.int64Counter(m.liveBytes);
    w.tag(48);
  }
  if (m.keys !== 0) {
    w.int64Counter(m.keys);
    w.tag(40);
  }
  if (m.depth !== 0) {
    w.uint32(m.depth);
    w.tag(32);
  }
  if (m.isRest) {
    w.bool(m.isRest);
    w.tag(24);
  }
  if (m.isKey) {
    w.bool(m.isKey);
    w.tag(16);
  }
  if (m.name.length !== 0) {
    w.bytes(m.name);
    w.tag(10);
  }
}

/** Service etcdts.Space. */
export const SpaceService: {
  readonly typeName: string;
  readonly methods: {
    readonly Usage: MethodDescriptor<UsageRequest, UsageResponse>;
  };
} = {
  typeName: 'etcdts.Space',
  methods: {
    Usage: { name: 'Usage', path: '/etcdts.Space/Usage', request: UsageRequest, response: UsageResponse, requestStream: false, responseStream: true },
  },
};
