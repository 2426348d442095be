// Generated from proto/v2_store.proto by tools/codegen (npm run generate); do not edit.
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MessageCodec } from '../runtime/codec.ts';
import { Reader } from '../runtime/reader.ts';
import { sharedWriter, type Writer } from '../runtime/writer.ts';

/**
 * A file or a directory; its path is in the key of the row.
 * v2storepb.StoredNode.
 */
export interface StoredNode {
  directory: boolean;
  value: Uint8Array;
  createdIndex: number;
  modifiedIndex: number;
  /** Nanoseconds since the Unix epoch; 0 for a node that stays. */
  expiresNs: bigint;
}

export const StoredNode: MessageCodec<StoredNode> = {
  typeName: 'v2storepb.StoredNode',
  fields: [
    { protoName: 'directory', name: 'directory', number: 1, kind: 'bool', presence: 'implicit' },
    { protoName: 'value', name: 'value', number: 2, kind: 'bytes', presence: 'implicit' },
    { protoName: 'created_index', name: 'createdIndex', number: 3, kind: 'uint64', presence: 'implicit', counter: true },
    { protoName: 'modified_index', name: 'modifiedIndex', number: 4, kind: 'uint64', presence: 'implicit', counter: true },
    { protoName: 'expires_ns', name: 'expiresNs', number: 5, kind: 'uint64', presence: 'implicit' },
  ],
  create: (given = {}) => ({ directory: given.directory ?? false, value: given.value ?? EMPTY_BYTES, createdIndex: given.createdIndex ?? 0, modifiedIndex: given.modifiedIndex ?? 0, expiresNs: given.expiresNs ?? 0n }),
  decode: (bytes) => StoredNode.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newStoredNode();
    mergeStoredNode(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeStoredNode(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeStoredNode,
};

export function newStoredNode(): StoredNode {
  return { directory: false, value: EMPTY_BYTES, createdIndex: 0, modifiedIndex: 0, expiresNs: 0n };
}

const StoredNode_NUMBERS: readonly number[] = [1, 2, 3, 4, 5];

export function mergeStoredNode(m: StoredNode, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.directory = r.bool();
        break;
      }
      case 18: {
        m.value = r.bytes();
        break;
      }
      case 24: {
        m.createdIndex = r.uint64Counter();
        break;
      }
      case 32: {
        m.modifiedIndex = r.uint64Counter();
        break;
      }
      case 40: {
        m.expiresNs = r.uint64();
        break;
      }
      default:
        r.skipUnknown(tag, StoredNode_NUMBERS);
    }
  }
}

export function writeStoredNode(m: StoredNode, w: Writer): void {
  if (m.expiresNs !== 0n) {
    w.uint64(m.expiresNs);
    w.tag(40);
  }
  if (m.modifiedIndex !== 0) {
    w.uint64Counter(m.modifiedIndex);
    w.tag(32);
  }
  if (m.createdIndex !== 0) {
    w.uint64Counter(m.createdIndex);
    w.tag(24);
  }
  if (m.value.length !== 0) {
    w.bytes(m.value);
    w.tag(18);
  }
  if (m.directory) {
    w.bool(m.directory);
    w.tag(8);
  }
}

/**
 * One of the last events.
 * v2storepb.StoredEvent.
 */
export interface StoredEvent {
  action: string;
  path: Uint8Array;
  /** The node after the event; without a value when it was taken away. */
  node: StoredNode | undefined;
  prevNode: StoredNode | undefined;
  refresh: boolean;
  /** When the event happened, in nanoseconds since the Unix epoch. */
  timeNs: bigint;
}

export const StoredEvent: MessageCodec<StoredEvent> = {
  typeName: 'v2storepb.StoredEvent',
  fields: [
    { protoName: 'action', name: 'action', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'path', name: 'path', number: 2, kind: 'bytes', presence: 'implicit' },
    { protoName: 'node', name: 'node', number: 3, kind: 'message', presence: 'optional', message: () => StoredNode },
    { protoName: 'prev_node', name: 'prevNode', number: 4, kind: 'message', presence: 'optional', message: () => StoredNode },
    { protoName: 'refresh', name: 'refresh', number: 5, kind: 'bool', presence: 'implicit' },
    { protoName: 'time_ns', name: 'timeNs', number: 6, kind: 'uint64', presence: 'implicit' },
  ],
  create: (given = {}) => ({ action: given.action ?? '', path: given.path ?? EMPTY_BYTES, node: given.node, prevNode: given.prevNode, refresh: given.refresh ?? false, timeNs: given.timeNs ?? 0n }),
  decode: (bytes) => StoredEvent.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newStoredEvent();
    mergeStoredEvent(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeStoredEvent(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeStoredEvent,
};

export function newStoredEvent(): StoredEvent {
  return { action: '', path: EMPTY_BYTES, node: undefined, prevNode: undefined, refresh: false, timeNs: 0n };
}

const StoredEvent_NUMBERS: readonly number[] = [1, 2, 3, 4, 5, 6];

export function mergeStoredEvent(m: StoredEvent, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.action = r.string();
        break;
      }
      case 18: {
        m.path = r.bytes();
        break;
      }
      case 26: {
        if (m.node === undefined) m.node = newStoredNode();
        const outer = r.enter();
        mergeStoredNode(m.node, r);
        r.leave(outer);
        break;
      }
      case 34: {
        if (m.prevNode === undefined) m.prevNode = newStoredNode();
        const outer = r.enter();
        mergeStoredNode(m.prevNode, r);
        r.leave(outer);
        break;
      }
      case 40: {
        m.refresh = r.bool();
        break;
      }
      case 48: {
        m.timeNs = r.uint64();
        break;
      }
      default:
        r.skipUnknown(tag, StoredEvent_NUMBERS);
    }
  }
}

export function writeStoredEvent(m: StoredEvent, w: Writer): void {
  if (m.timeNs !== 0n) {
    w.uint64(m.timeNs);
    w.tag(48);
  }
  if (m.refresh) {
    w.bool(m.refresh);
    w.tag(40);
  }
  if (m.prevNode !== undefined) {
    const mark = w.length;
    writeStoredNode(m.prevNode, w);
    w.delimit(mark);
    w.tag(34);
  }
  if (m.node !== undefined) {
    const mark = w.length;
    writeStoredNode(m.node, w);
    w.delimit(mark);
    w.tag(26);
  }
  if (m.path.length !== 0) {
    w.bytes(m.path);
    w.tag(18);
  }
  if (m.action !== '') {
    w.string(m.action);
    w.tag(10);
  }
}
