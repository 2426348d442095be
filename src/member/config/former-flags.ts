/**
 * Translates the flags that etcd had up to 3.3 to current flags. Old environment files and scripts
 * still set them.
 */

import { ConfigError } from './errors.ts';
import { type FlagName, knownFlag } from './flag-table.ts';
import type { FormerFlagName } from './flags/former.ts';
import { type Notice, warning } from './notice.ts';
import type { Assignment } from './sources/assignment.ts';

/** The translated assignments, and the warnings to log. */
export interface TranslatedFlags {
  readonly assignments: readonly Assignment[];
  readonly notices: readonly Notice[];
}

/** Flags without an effect, and the reason. */
const IGNORED_FLAGS: Readonly<Partial<Record<FormerFlagName, string>>> = {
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
 * Replaces legacy flags with current ones. Throws CONFIG_INVALID if both are given and differ, and
 * CONFIG_REFUSED for a removed feature that is unsafe to ignore.
 */
export function translateLegacyFlags(given: readonly Assignment[]): TranslatedFlags {
  const assignments = given.filter(({ flag }) => flag.target.to !== 'former');
  const notices: Notice[] = [];
  for (const { flag, value } of given) {
    if (flag.target.to !== 'former' || value === '' || value === false) continue;
    const { former } = flag.target;
    const because = IGNORED_FLAGS[former];
    if (because === undefined) {
      const current = translateFlag(former, value, assignments);
      assignments.push(...current);
      notices.push(...current.map(({ flag: { name } }) => translationWarning(former, name)));
    } else {
      notices.push(warning(`--${former} has no effect: ${because}`, { 'flag-name': former }));
    }
  }
  return { assignments, notices };
}

function translateFlag(
  former: FormerFlagName,
  value: unknown,
  others: readonly Assignment[],
): Assignment[] {
  switch (former) {
    case 'debug':
      return valueFor('log-level', others) === undefined
        ? [assignmentOf('log-level', 'debug')]
        : [];
    case 'ca-file':
      return translateCaFile(former, value, ['trusted-ca-file', 'client-cert-auth'], others);
    case 'peer-ca-file':
      return translateCaFile(
        former,
        value,
        ['peer-trusted-ca-file', 'peer-client-cert-auth'],
        others,
      );
    default: {
      const instead = 'use --enable-v2, which stores v2 keys in the v3 keyspace';
      throw new ConfigError('CONFIG_REFUSED', `refused to start with --${former} (${instead})`);
    }
  }
}

/** The old flag set the CA file, and also required client certificates. */
function translateCaFile(
  former: FormerFlagName,
  path: unknown,
  [file, isRequired]: readonly [FlagName, FlagName],
  others: readonly Assignment[],
): Assignment[] {
  const current = valueFor(file, others) ?? '';
  if (current !== '' && current !== path) {
    const both = `cannot set --${former} and --${file} at the same time`;
    throw new ConfigError('CONFIG_INVALID', `${both}, please use --${file} only`);
  }
  return [assignmentOf(file, path), assignmentOf(isRequired, true)];
}

function valueFor(name: FlagName, assignments: readonly Assignment[]): unknown {
  return assignments.findLast(({ flag }) => flag.name === name)?.value;
}

function assignmentOf(name: FlagName, value: unknown): Assignment {
  return { flag: knownFlag(name), value };
}

function translationWarning(former: FormerFlagName, current: string): Notice {
  const fields = { 'flag-name': former };
  return warning(
    `--${former} is a flag of etcd 3.3 and earlier; treating it as --${current}`,
    fields,
  );
}
