/** Checks the rows of all buckets but `key`: a start must be able to read each of them. */
import { readU64Be } from '../../../base/bytes.ts';
import { CodedError } from '../../../base/coded-error.ts';
import { utf8Text } from '../../../base/utf8.ts';
import { parseConfState } from '../../../member/apply/conf-state-json.ts';
import { parseDowngrade } from '../../../member/cluster/downgrade.ts';
import { type ClusterMember, hexId, parseMember } from '../../../member/cluster/member.ts';
import { parseVersion } from '../../../member/cluster/versions.ts';
import type { DatabaseRow, DatabaseSource } from '../../../member/state-transfer/backend-source.ts';
import { readRevisionKey } from '../../../mvcc/index.ts';
import { AlarmMember, AlarmType, Lease, Reader, Role, User } from '../../../pb/index.ts';
import { shown } from './check-history.ts';
import type { Findings } from './findings.ts';

export interface SmallFacts {
  /** The index of the last applied entry; 0 if it is not stored. */
  consistentIndex: number;
  /** Term of that entry; 0 when it is not stored. */
  term: number;
  /** Ids of the members that vote; undefined when they are not stored (etcd before 3.5). */
  voters: readonly bigint[] | undefined;
  storageVersion: string | undefined;
  clusterVersion: string | undefined;
  scheduledCompactRev: number | undefined;
  finishedCompactRev: number | undefined;
  readonly members: Map<bigint, ClusterMember>;
  leases: number;
  alarms: number;
  users: number;
  roles: number;
}

/** Validates a row and records its content in `facts`. Throws {@link BadRow} if it is invalid. */
type CheckRow = (row: DatabaseRow, facts: SmallFacts) => void;

class BadRow extends CodedError<'BAD_ROW'> {
  constructor(message: string) {
    super('BAD_ROW', message);
  }
}

export async function checkSmallRows(
  source: DatabaseSource,
  findings: Findings,
  yieldTurn: () => Promise<void>,
): Promise<SmallFacts> {
  const facts: SmallFacts = {
    consistentIndex: 0,
    term: 0,
    voters: undefined,
    storageVersion: undefined,
    clusterVersion: undefined,
    scheduledCompactRev: undefined,
    finishedCompactRev: undefined,
    members: new Map(),
    leases: 0,
    alarms: 0,
    users: 0,
    roles: 0,
  };
  for (const bucket of Object.keys(CHECKS)) {
    await findings.of(bucket, async () => {
      for await (const rows of source.rows(bucket)) {
        for (const row of rows) checkRow(bucket, row, { facts, findings });
        await yieldTurn();
      }
    });
  }
  return facts;
}

function checkRow(
  name: string,
  row: DatabaseRow,
  { facts, findings }: { facts: SmallFacts; findings: Findings },
): void {
  try {
    CHECKS[name]?.(row, facts);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    findings.add(`${name}/${rowName(name, row.key)}`, error.message);
  }
}

/** The key of a row as findings show it: text as text, binary keys in hex. */
function rowName(bucket: string, key: Uint8Array): string {
  return bucket === 'lease' || bucket === 'alarm' ? key.toHex() : (utf8Text(key) ?? key.toHex());
}

const CHECKS: Readonly<Record<string, CheckRow>> = {
  alarm: ({ key }, facts) => {
    const { alarm } = AlarmMember.decode(key);
    if (alarm !== AlarmType.NOSPACE && alarm !== AlarmType.CORRUPT)
      throw new BadRow(`unknown alarm type ${alarm}`);
    facts.alarms++;
  },
  auth: ({ key, value }) => {
    const name = utf8Text(key);
    if (name === 'authEnabled' && value.length !== 1)
      throw new BadRow('expected a value of 1 byte');
    if (name === 'authRevision') counter(value);
  },
  authRoles: ({ key, value }, facts) => {
    checkName(key, Role.decodeFrom(Reader.lenient(value)).name);
    facts.roles++;
  },
  authUsers: ({ key, value }, facts) => {
    checkName(key, User.decodeFrom(Reader.lenient(value)).name);
    facts.users++;
  },
  cluster: ({ key, value }, facts) => {
    const name = utf8Text(key);
    if (name === 'clusterVersion') facts.clusterVersion = version(value);
    if (name === 'downgrade') parseDowngrade(text(value));
  },
  lease: ({ key, value }, facts) => {
    const { ID, TTL } = Lease.decode(value);
    if (key.toHex() !== hexId(ID).padStart(16, '0'))
      throw new BadRow(`the record has a different lease ID, ${hexId(ID)}`);
    if (TTL < 1) throw new BadRow(`invalid TTL of ${TTL} s`);
    facts.leases++;
  },
  members: ({ key, value }, facts) => {
    const member = parseMember(text(value));
    if (hexId(member.id) !== utf8Text(key))
      throw new BadRow(`the record has a different member ID, ${hexId(member.id)}`);
    facts.members.set(member.id, member);
  },
  members_removed: ({ key }) => {
    if (!/^[0-9a-f]{1,16}$/.test(text(key))) throw new BadRow('invalid member ID');
  },
  meta: ({ key, value }, facts) => {
    META_CHECKS[utf8Text(key) ?? '']?.(value, facts);
  },
};

const META_CHECKS: Readonly<Record<string, (value: Uint8Array, facts: SmallFacts) => void>> = {
  consistent_index: (value, facts) => {
    facts.consistentIndex = counter(value);
  },
  term: (value, facts) => {
    facts.term = counter(value);
  },
  confState: (value, facts) => {
    facts.voters = parseConfState(value).voters;
  },
  storageVersion: (value, facts) => {
    facts.storageVersion = version(value);
  },
  scheduledCompactRev: (value, facts) => {
    facts.scheduledCompactRev = readRevisionKey(value).main;
  },
  finishedCompactRev: (value, facts) => {
    facts.finishedCompactRev = readRevisionKey(value).main;
  },
};

function counter(value: Uint8Array): number {
  const number = value.length === 8 ? readU64Be(value, 0) : Number.NaN;
  if (!Number.isSafeInteger(number)) throw new BadRow(`invalid 64-bit counter: ${value.toHex()}`);
  return number;
}

function text(value: Uint8Array): string {
  const decoded = utf8Text(value);
  if (decoded === undefined) throw new BadRow('not valid UTF-8');
  return decoded;
}

function version(value: Uint8Array): string {
  const found = text(value);
  if (parseVersion(found) === undefined)
    throw new BadRow(`invalid version: ${JSON.stringify(found)}`);
  return found;
}

function checkName(key: Uint8Array, name: Uint8Array): void {
  if (key.toHex() !== name.toHex())
    throw new BadRow(`the record has a different name, ${shown(name)}`);
}
