/**
 * Flags that etcd had up to 3.3, which environment files and scripts of that time still give: what
 * each means in terms of the present ones.
 */
import type { Assignment } from './assignment.ts';
import { ConfigError } from './errors.ts';
import { type FlagName, knownFlag } from './flag-table.ts';
import type { FormerFlagName } from './flags/former.ts';
import { type Notice, warning } from './notice.ts';

/** Values of flags, and the log's notices about them. */
export interface PresentTerms {
  readonly assignments: readonly Assignment[];
  readonly notices: readonly Notice[];
}

/** Flags without an effect, and the reason. */
const USELESS: Readonly<Partial<Record<FormerFlagName, string>>> = {
  addr: 'use --advertise-client-urls',
  'bind-addr': 'use --listen-client-urls',
  'experimental-grpc-addr': 'gRPC is served at --listen-client-urls',
  'experimental-v3demo': 'the v3 API is always served',
  'log-package-levels': '--log-level applies to all parts of the server',
  'peer-addr': 'use --initial-advertise-peer-urls',
  'peer-bind-addr': 'use --listen-peer-urls',
  peers: 'use --initial-cluster',
  'peers-file': 'use --initial-cluster',
};

/**
 * Puts present flags in the place of former ones. Throws CONFIG_INVALID when both are given and
 * differ, CONFIG_REFUSED for what is gone and cannot be left out.
 */
export function inPresentTerms(given: readonly Assignment[]): PresentTerms {
  const assignments = given.filter(({ flag }) => flag.target.to !== 'former');
  const notices: Notice[] = [];
  for (const { flag, value } of given) {
    if (flag.target.to !== 'former' || value === '' || value === false) continue;
    const { former } = flag.target;
    const because = USELESS[former];
    if (because === undefined) {
      const present = presentOf(former, value, assignments);
      assignments.push(...present);
      notices.push(...present.map(({ flag: { name } }) => insteadOf(former, name)));
    } else {
      notices.push(warning(`--${former} has no effect: ${because}`, { 'flag-name': former }));
    }
  }
  return { assignments, notices };
}

function presentOf(
  former: FormerFlagName,
  value: unknown,
  others: readonly Assignment[],
): Assignment[] {
  switch (former) {
    case 'debug':
      return valueFor('log-level', others) === undefined ? [assigned('log-level', 'debug')] : [];
    case 'ca-file':
      return authority(former, value, ['trusted-ca-file', 'client-cert-auth'], others);
    case 'peer-ca-file':
      return authority(former, value, ['peer-trusted-ca-file', 'peer-client-cert-auth'], others);
    default: {
      const instead = 'use --enable-v2, which stores v2 keys in the v3 keyspace';
      throw new ConfigError('CONFIG_REFUSED', `refused to start with --${former} (${instead})`);
    }
  }
}

/** The old flag set the CA file, and also required client certificates. */
function authority(
  former: FormerFlagName,
  path: unknown,
  [file, isRequired]: readonly [FlagName, FlagName],
  others: readonly Assignment[],
): Assignment[] {
  const present = valueFor(file, others) ?? '';
  if (present !== '' && present !== path) {
    const both = `cannot set --${former} and --${file} at the same time`;
    throw new ConfigError('CONFIG_INVALID', `${both}, please use --${file} only`);
  }
  return [assigned(file, path), assigned(isRequired, true)];
}

function valueFor(name: FlagName, assignments: readonly Assignment[]): unknown {
  return assignments.findLast(({ flag }) => flag.name === name)?.value;
}

function assigned(name: FlagName, value: unknown): Assignment {
  return { flag: knownFlag(name), value };
}

function insteadOf(former: FormerFlagName, present: string): Notice {
  const fields = { 'flag-name': former };
  return warning(
    `--${former} is a flag of etcd 3.3 and earlier; treating it as --${present}`,
    fields,
  );
}
