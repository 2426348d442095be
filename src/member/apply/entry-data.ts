/**
 * Encodes and decodes the data of normal entries: an InternalRaftRequest or, from etcd up to 3.5, a
 * v2 Request (bare, or in field `v2`). Only two v2 requests have an effect here: setting a member's
 * attributes and setting the cluster version.
 */

import { type Identity, NOBODY } from '../../auth/index.ts';
import { defined } from '../../base/assert.ts';
import type { LeaseId } from '../../base/ids.ts';
import {
  type FieldDescriptor,
  InternalRaftRequest,
  type MessageCodec,
  Reader,
  RequestHeader,
  V2Request,
  WireError,
  Writer,
} from '../../pb/index.ts';
import { UnsupportedEntryError } from './entry-errors.ts';
import type { AnyRequest, LoggedRequest, RequestKind, RequestOf } from './requests.ts';

const ATTRIBUTES_PATH = /^\/0\/members\/([0-9a-f]{1,16})\/attributes$/;
const VERSION_PATH = '/0/version';

const FIELDS: ReadonlyMap<string, FieldDescriptor> = new Map(
  InternalRaftRequest.fields.map((field) => [field.name, field]),
);
const HEADER = FIELDS.get('header') as FieldDescriptor;
/** Protobuf's wire type for length-delimited values, such as messages. */
const WIRE_TYPE_LENGTH = 2;

/** The fields of InternalRaftRequest that can hold a request, and its header, by tag. */
const REQUESTS: ReadonlyMap<number, FieldDescriptor> = new Map(
  [...FIELDS.values()]
    .filter(({ name, kind }) => kind === 'message' && name !== 'v2' && name !== 'range')
    .map((field) => [tagOf(field), field]),
);
const KINDS = [...REQUESTS.values()]
  .map(({ name }) => name)
  .filter((name) => name !== HEADER.name) as RequestKind[];

const LOGIN_TAGS = tagsOf('authenticate');
const LEASE_TAGS = tagsOf('leaseGrant', 'leaseRevoke');

const writer = new Writer();

/**
 * Encodes an InternalRaftRequest with this header and request, without allocating the message
 * object, which has a field for every kind of request. The result is valid until the next call.
 */
export function encodeEntryData<K extends RequestKind>(
  header: RequestHeader,
  kind: K,
  request: RequestOf[K],
): Uint8Array {
  const field = defined(
    FIELDS.get(kind),
    'the request kind must be a field of InternalRaftRequest',
  );
  writer.reset();
  // The writer fills its buffer backwards, so the higher field number is written first.
  if (field.number > HEADER.number) writeField(field, request);
  writeField(HEADER, header);
  if (field.number < HEADER.number) writeField(field, request);
  return writer.view();
}

function writeField(field: FieldDescriptor, value: object): void {
  const mark = writer.length;
  messageOf(field).write(value, writer);
  writer.delimit(mark);
  writer.tag(tagOf(field));
}

function messageOf({ message }: FieldDescriptor): MessageCodec<object> {
  return defined(message, 'a request field must have a message type')();
}

function tagsOf(...kinds: RequestKind[]): readonly number[] {
  return kinds.map((kind) => tagOf(FIELDS.get(kind) as FieldDescriptor));
}

function tagOf({ number }: FieldDescriptor): number {
  return (number << 3) | WIRE_TYPE_LENGTH;
}

/**
 * Decodes the request of an entry into its v3 form; undefined for a v2 request that has no effect
 * any more. Throws WireError for bytes that are neither form, and UnsupportedEntryError for a
 * request of a kind that is unknown here.
 */
export function decodeEntry(data: Uint8Array): LoggedRequest | undefined {
  const request = decodeFastPath(data) ?? decodeRequest(data);
  if ('kind' in request) return request;
  const current = 'path' in request ? fromV2(request) : request;
  return current && loggedRequest(current);
}

/**
 * Fast path for entries with exactly one header and one request. Avoids allocating an
 * InternalRaftRequest, which has a field for every kind of request. Returns undefined otherwise.
 */
function decodeFastPath(data: Uint8Array): LoggedRequest | undefined {
  const reader = Reader.lenient(data);
  let header: RequestHeader | undefined;
  let found: AnyRequest | undefined;
  while (!reader.done) {
    const field = REQUESTS.get(reader.tag());
    if (field === undefined) return undefined;
    const outerEnd = reader.enter();
    if (field.name === HEADER.name && header === undefined)
      header = RequestHeader.decodeFrom(reader);
    else if (field.name !== HEADER.name && found === undefined) {
      const request = messageOf(field).decodeFrom(reader);
      found = { kind: field.name, request } as AnyRequest;
    } else return undefined;
    reader.leave(outerEnd);
  }
  if (found === undefined || header === undefined) return undefined;
  const { kind, request } = found;
  return { kind, request, id: header.ID, identity: identityOf(header) } as LoggedRequest;
}

/** Whether an applied entry is an Authenticate request. Reads only the field tags. */
export function isLogin(data: Uint8Array): boolean {
  return hasField(data, LOGIN_TAGS);
}

/** The lease that an entry's data grants or revokes, if any. Other requests are not decoded. */
export function changedLease(data: Uint8Array): LeaseId | undefined {
  try {
    const logged = hasField(data, LEASE_TAGS) ? decodeEntry(data) : undefined;
    const isChange = logged?.kind === 'leaseGrant' || logged?.kind === 'leaseRevoke';
    return isChange ? logged.request.ID : undefined;
  } catch (error) {
    // Applying the entry reports that it is malformed.
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

function hasField(data: Uint8Array, tags: readonly number[]): boolean {
  const reader = new Reader(data);
  while (!reader.done) {
    const tag = reader.tag();
    if (tags.includes(tag)) return true;
    reader.skipUnknown(tag, []);
  }
  return false;
}

/**
 * Extracts the request from `entry`. Its ID is in the header or, from old etcd versions, in `ID`.
 */
export function loggedRequest(entry: InternalRaftRequest): LoggedRequest {
  const { header, ID } = entry;
  for (const kind of KINDS) {
    const request = entry[kind];
    if (request === undefined) continue;
    const identity = header === undefined ? NOBODY : identityOf(header);
    return { kind, request, id: header?.ID ?? ID, identity } as LoggedRequest;
  }
  throw new UnsupportedEntryError(entry.range === undefined ? 'an empty request' : 'range');
}

function identityOf({ username, authRevision }: RequestHeader): Identity {
  return { username, revision: authRevision };
}

/**
 * Decodes the request in the form in which it was proposed, v3 or v2. Throws WireError for bytes
 * that are neither.
 */
export function decodeRequest(data: Uint8Array): InternalRaftRequest | V2Request {
  let request: InternalRaftRequest;
  try {
    request = InternalRaftRequest.decodeFrom(Reader.lenient(data));
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return V2Request.decode(data);
  }
  return request.v2 ?? request;
}

/**
 * Whether a v2 request sets a member's attributes or the cluster version: members of 3.5 still do
 * that in this form.
 */
export function isMembershipV2({ method, path }: V2Request): boolean {
  return method === 'PUT' && (path === VERSION_PATH || ATTRIBUTES_PATH.test(path));
}

/** The v3 form of a v2 request; undefined for one that has no effect any more. */
export function fromV2(request: V2Request): InternalRaftRequest | undefined {
  if (!isMembershipV2(request)) return undefined;
  if (request.path === VERSION_PATH) {
    return InternalRaftRequest.create({ ID: request.ID, clusterVersionSet: { ver: request.val } });
  }
  const member = ATTRIBUTES_PATH.exec(request.path)?.[1];
  const attributes = member === undefined ? undefined : parseAttributes(request.val);
  if (member === undefined || attributes === undefined) return undefined;
  return InternalRaftRequest.create({
    ID: request.ID,
    clusterMemberAttrSet: { memberID: BigInt(`0x${member}`), memberAttributes: attributes },
  });
}

/** Parses a member's attributes. Returns undefined if malformed: the entry is then a no-op. */
function parseAttributes(json: string): { name: string; clientUrls: string[] } | undefined {
  let raw: unknown;
  try {
    raw = JSON.parse(json);
  } catch {
    return undefined;
  }
  if (typeof raw !== 'object' || raw === null) return undefined;
  const fields = raw as Record<string, unknown>;
  const name = fields['name'];
  const urls = fields['clientURLs'];
  return {
    name: typeof name === 'string' ? name : '',
    clientUrls: Array.isArray(urls) ? urls.filter((url) => typeof url === 'string') : [],
  };
}
