/**
 * The value of a protobuf field, chosen by its name and type. Most are plausible, so that the odd ones
 * get past the first check.
 */
import { hashSync } from 'bcryptjs';
import { ConsoleService } from '../../../src/pb/generated/console.ts';
import type { FieldDescriptor } from '../../../src/pb/index.ts';
import { ROW_PREFIX } from '../../../src/v2/index.ts';
import { type Draw, FIXTURES, spareId } from './draw.ts';
import { oddInteger, oddText, oddVersion } from './odd-values.ts';

export type Scalar = bigint | boolean | string;

interface Rule {
  /** Matches `<message>.<field>`, with the names of `proto/`. */
  readonly field: RegExp;
  readonly plausible: (draw: Draw) => Scalar;
  /** Replaces the odd values of the field's type. */
  readonly odd?: (draw: Draw) => Scalar;
}

const oneOf =
  (...values: readonly Scalar[]) =>
  ({ random }: Draw): Scalar =>
    random.pick(values);

const { password, user, role, spare, leases, keys, election } = FIXTURES;
const HASH = btoa(hashSync(password, `$2a$04$${'a'.repeat(22)}`));

/**
 * The first match applies. No rule gives a call that removes or updates a member the ID of a real one,
 * and none names the user or role `root`, so the cluster stays usable.
 */
const RULES: readonly Rule[] = [
  { field: /^Member(Remove|Update)Request\.ID$/, plausible: spareId },
  { field: /^MemberPromoteRequest\.ID$/, plausible: ({ scene }) => scene.mockId },
  {
    field: /\.(targetID|memberID)$|^(MemberChoice\.id|SeriesRequest\.member)$/,
    plausible: ({ random, scene }) => random.pick([...scene.voters, scene.mockId]),
  },
  {
    field: /urls$/i,
    plausible: ({ random, scene }) => scene.urls.valid(random),
    odd: ({ random, scene }) => scene.urls.odd(random),
  },
  { field: /^LeaderKey\.rev$/, plausible: ({ scene }) => BigInt(scene.electionRevision) },
  { field: /^LeaderKey\.key$/, plausible: () => election.key },
  { field: /^LeaderKey\.lease$/, plausible: () => election.lease },
  { field: /^Leader(Key|Request)\.name$/, plausible: () => election.name },
  { field: /^(Lock|Campaign)Request\.name$/, plausible: oneOf('/lock', '/b', '/c', election.name) },
  { field: /^LeaseGrantRequest\.ID$/, plausible: oneOf(0n, 0n, 3n) },
  { field: /^LeaseRevokeRequest\.ID$/, plausible: () => 3n },
  { field: /^Lease\w+\.ID$|^(Lock|Campaign)Request\.lease$/, plausible: oneOf(...leases) },
  { field: /\.lease$/, plausible: oneOf(0n, 0n, ...leases) },
  { field: /\.TTL$/, plausible: oneOf(1n, 60n) },
  {
    field: /^CompactionRequest\.revision$|\.revisions$/,
    plausible: ({ scene }) => BigInt(scene.revision - 3),
  },
  { field: /\.m(in|ax)_\w+_revision$/, plausible: ({ random }) => (random.chance(100) ? 5n : 0n) },
  { field: /\.sort_order$/, plausible: oneOf(0n, 0n, 0n, 1n, 2n) },
  {
    field: /revision$/,
    plausible: ({ random, scene }) =>
      BigInt(random.pick([0, 0, scene.revision + random.below(9) - 6])),
  },
  {
    field: /^DowngradeRequest\.version$/,
    plausible: oneOf('3.6', '3.6.0'),
    odd: ({ random }) => oddVersion(random),
  },
  { field: /^Auth\w+AddRequest\.name$/, plausible: ({ random }) => `new${random.below(100)}` },
  { field: /^Auth\w+DeleteRequest\./, plausible: () => spare },
  { field: /^AuthRole\w+\.name$|\.role$/, plausible: () => role },
  { field: /^(Auth\w+|UserChoice)\.(name|user)$/, plausible: () => user },
  { field: /\.password$/, plausible: () => password },
  {
    field: /\.hashedPassword$/,
    plausible: oneOf('', HASH),
    odd: ({ random }) =>
      random.pick([btoa(oddText(random)), btoa('$2a$99$'), HASH.slice(0, 40), oddText(random)]),
  },
  {
    field: /^(Permission|AuthRoleRevokePermissionRequest)\.range_end$/,
    plausible: () => '',
  },
  { field: /\.range_end$/, plausible: oneOf('', '', '/b', '\0') },
  { field: /\.(key|from)$/, plausible: oneOf(...keys, ...keys, '\0', `${ROW_PREFIX}a`) },
  { field: /\.prefix$/, plausible: oneOf('', '/', '/a/') },
  { field: /\.separator$/, plausible: () => '/' },
  { field: /\.(value|text)$/, plausible: oneOf('a', 'value', '{"a":1}') },
  { field: /\.sort$/, plausible: oneOf('', 'user', 'lag') },
  { field: /\.group$/, plausible: oneOf('', 'user', 'host') },
  { field: /\.time_ms$/, plausible: () => BigInt(Date.now()) },
  { field: /\.file_by_filename$/, plausible: () => 'rpc.proto' },
  { field: /_symbol$|_type$/, plausible: oneOf('etcdserverpb.KV', ConsoleService.typeName) },
  { field: /\.(ignore_\w+|no_password)$/, plausible: () => false },
];

export function fieldValue(
  draw: Draw,
  message: string,
  field: FieldDescriptor,
  isOdd: boolean,
): Scalar {
  const name = `${message}.${field.protoName}`;
  const rule = RULES.find((one) => one.field.test(name));
  const value = (isOdd ? rule?.odd : rule?.plausible)?.(draw);
  const byType = isOdd ? oddOfType(draw, field) : plausibleOfType(draw, field);
  // Fields of different types share a name.
  return value !== undefined && typeof value === typeof byType ? value : byType;
}

function plausibleOfType({ random }: Draw, { kind, values = {} }: FieldDescriptor): Scalar {
  if (kind === 'bool') return random.chance(400);
  if (kind === 'string' || kind === 'bytes') return '';
  return BigInt(random.pick(kind === 'enum' ? Object.values(values) : [0, 0, 1, 10]));
}

function oddOfType({ random, turn }: Draw, { kind, values = {} }: FieldDescriptor): Scalar {
  if (kind === 'bool') return true;
  if (kind === 'string' || kind === 'bytes') return oddText(random, turn);
  const firstUnknown = BigInt(Math.max(-1, ...Object.values(values)) + 1);
  return kind === 'enum' && random.chance(500) ? firstUnknown : oddInteger(random, turn);
}
