/** Flags from the environment: `ETCD_` and the name in capitals, with `_` for `-`. */
import { type Assignment, assignValue } from './assignment.ts';
import { ConfigError } from './errors.ts';
import { KNOWN_FLAGS, type KnownFlag } from './flag-table.ts';
import { quoted } from './go-values.ts';
import { info, type Notice, warning } from './notice.ts';
import { withoutPassword } from './secrets.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface EnvironmentFlags {
  readonly assignments: readonly Assignment[];
  readonly notices: readonly Notice[];
}

const PREFIX = 'ETCD_';

export function environmentName(flagName: string): string {
  return PREFIX + flagName.replaceAll('-', '_').toUpperCase();
}

const BY_VARIABLE: ReadonlyMap<string, KnownFlag> = new Map(
  [...KNOWN_FLAGS.values()].map((flag) => [environmentName(flag.name), flag]),
);

/** The flag `--version` ends the process; as in etcd, its variable only gives a warning. */
const UNSETTABLE = environmentName('version');

/** The `ETCD_*` variables that name a flag or look as if they should. */
export function etcdVariables(environment: Environment): string[] {
  return Object.keys(environment).filter((name) => name.startsWith(PREFIX));
}

/**
 * Reads the variables of flags that are not in `given`, which the command line gives. Throws
 * CONFIG_INVALID for a value that does not fit, and for a variable (even an empty one) whose flag
 * has another value.
 */
export function readEnvironment(
  environment: Environment,
  given: readonly Assignment[],
): EnvironmentFlags {
  const { values, notices } = unquoted(environment);
  const assignments: Assignment[] = [];
  for (const [variable, value] of values) {
    const flag = BY_VARIABLE.get(variable);
    const onCommandLine = given.findLast((other) => other.flag === flag);
    if (variable === UNSETTABLE) {
      notices.push(...unsettable(value));
    } else if (flag === undefined) {
      // etcd logs the value too, which may be a secret of something else.
      notices.push(
        warning('unrecognized environment variable', { 'environment-variable': variable }),
      );
    } else if (onCommandLine !== undefined) {
      notices.push(shadowed(variable, value, onCommandLine));
    } else if (value !== '') {
      assignments.push(assign(flag, variable, value));
      notices.push(
        info('recognized and used environment variable', {
          'variable-name': variable,
          'variable-value': withoutPassword(flag.name, value),
        }),
      );
    }
  }
  return { assignments, notices };
}

const QUOTED = /^(["'])(.*)\1$/s;

/**
 * The `ETCD_*` variables. Docker takes the quotes of an environment file for a part of its values,
 * which are written for systemd and shells: they are taken off.
 */
function unquoted(environment: Environment): { values: [string, string][]; notices: Notice[] } {
  const given = etcdVariables(environment).map((name) => [name, environment[name] ?? ''] as const);
  const variables = given.filter(([, value]) => QUOTED.test(value)).map(([name]) => name);
  const message = 'removed the quotes around the values of these environment variables';
  return {
    values: given.map(([name, value]) => [name, value.replace(QUOTED, '$2')]),
    notices: variables.length === 0 ? [] : [warning(message, { variables })],
  };
}

/** Environment files of etcd 3.3 say that it is false, which is no wish. */
function unsettable(value: string): Notice[] {
  if (value === 'false') return [];
  return [warning('cannot set special environment variable', { key: UNSETTABLE, value })];
}

function assign(flag: KnownFlag, variable: string, value: string): Assignment {
  return assignValue(flag, () => flag.kind.parse(value), {
    code: 'CONFIG_INVALID',
    given: value,
    explain: (reason) => `invalid value ${quoted(value)} for ${variable}: ${reason}`,
  });
}

/**
 * The warning for a variable that says the same as its flag, as with the unit file of etcd's RPMs.
 * Throws CONFIG_INVALID when they differ.
 */
function shadowed(variable: string, value: string, { flag, value: used }: Assignment): Notice {
  if (isText(flag, value, used)) {
    const message = `recognized environment variable ${variable}, but unused`;
    return warning(`${message}: shadowed by corresponding flag`, { 'variable-name': variable });
  }
  throw new ConfigError(
    'CONFIG_INVALID',
    'conflicting environment variable is shadowed by corresponding command-line flag ' +
      `(either unset environment variable or disable flag): ${variable}`,
  );
}

/** Whether `text` stands for this value of a flag. */
function isText({ kind }: KnownFlag, text: string, value: unknown): boolean {
  try {
    return kind.format(kind.parse(text)) === kind.format(value);
  } catch {
    return false;
  }
}
