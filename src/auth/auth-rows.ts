/** Reads and writes the rows of the three auth buckets, in etcd's format. */
import { equalBytes, readU64Be, writeU64Be } from '../base/bytes.ts';
import { type BackendRow, Bucket } from '../base/ports/backend.ts';
import type { BucketWriter } from '../base/ports/bucket-writer.ts';
import { losslessBytes, losslessText, utf8Bytes } from '../base/utf8.ts';
import { type MessageCodec, Reader, Role, User, WireError, Writer } from '../pb/index.ts';

/** All rows of the three buckets. */
export interface AuthBuckets {
  readonly auth: Iterable<BackendRow>;
  readonly users: Iterable<BackendRow>;
  readonly roles: Iterable<BackendRow>;
}

/** The content of the three buckets, decoded. */
export interface StoredAuth {
  readonly isEnabled: boolean;
  /** The auth revision; 0 before anything is stored. */
  readonly revision: number;
  /** Users by name. */
  readonly users: Map<string, User>;
  readonly roles: Map<string, Role>;
}

const ENABLED = utf8Bytes('authEnabled');
const REVISION = utf8Bytes('authRevision');
/** Field 3 of User, length-delimited. */
const ROLES_TAG = 26;

/** Decodes the rows into objects that share no memory with them. Throws WireError if corrupt. */
export function storedAuth({ auth, users, roles }: AuthBuckets): StoredAuth {
  let isEnabled = false;
  let revision = 0;
  for (const { key, value } of auth) {
    if (equalBytes(key, ENABLED)) isEnabled = value.length === 1 && value[0] === 1;
    if (equalBytes(key, REVISION)) revision = storedRevision(value);
  }
  return { isEnabled, revision, users: byName(users, User), roles: byName(roles, Role) };
}

function storedRevision(value: Uint8Array): number {
  if (value.length !== 8)
    throw new WireError('WIRE_TRUNCATED', 'invalid auth revision: expected 8 bytes');
  return readU64Be(value, 0);
}

function byName<Row extends object>(
  rows: Iterable<BackendRow>,
  codec: MessageCodec<Row>,
): Map<string, Row> {
  const found = new Map<string, Row>();
  for (const { key, value } of rows)
    found.set(losslessText(key), codec.decodeFrom(Reader.lenient(Uint8Array.from(value))));
  return found;
}

/** `User.encode`, but it keeps the bytes of a role name that is not UTF-8. The writer works backwards. */
function encodeUser({ name, password, roles, options }: User): Uint8Array {
  const writer = new Writer();
  User.write(User.create({ options }), writer);
  for (const role of roles.toReversed()) {
    writer.bytes(losslessBytes(role));
    writer.tag(ROLES_TAG);
  }
  User.write(User.create({ name, password }), writer);
  return writer.finish();
}

export class AuthRows {
  readonly #writer: BucketWriter;

  constructor(writer: BucketWriter) {
    this.#writer = writer;
  }

  putEnabled(isEnabled: boolean): void {
    this.#writer.put(Bucket.auth, ENABLED, Uint8Array.of(isEnabled ? 1 : 0));
  }

  putRevision(revision: number): void {
    const value = new Uint8Array(8);
    writeU64Be(value, 0, revision);
    this.#writer.put(Bucket.auth, REVISION, value);
  }

  putUser(user: User): void {
    this.#writer.put(Bucket.authUsers, user.name, encodeUser(user));
  }

  removeUser(user: User): void {
    this.#writer.remove(Bucket.authUsers, user.name);
  }

  putRole(role: Role): void {
    this.#writer.put(Bucket.authRoles, role.name, Role.encode(role));
  }

  removeRole(role: Role): void {
    this.#writer.remove(Bucket.authRoles, role.name);
  }
}
