/** Merges the assignments from all sources with the defaults, into one value per flag. */

import { ConfigError } from './errors.ts';
import type { GateSettings } from './feature-gates.ts';
import { FLAG_NAMES, FLAGS, type FlagName, type FlagValues } from './flag-table.ts';
import { type Notice, warning } from './notice.ts';
import type { Assignment } from './sources/assignment.ts';

export interface Settings {
  readonly values: FlagValues;
  /** The flags that were set explicitly, by their current names. */
  readonly given: ReadonlySet<FlagName>;
}

export interface SettledFlags extends Settings {
  readonly notices: readonly Notice[];
}

/**
 * The last assignment of a flag wins; what is not assigned has its default. Throws CONFIG_INVALID
 * when both an old name and the new one are given.
 */
export function settle(assignments: readonly Assignment[]): SettledFlags {
  checkOldNames(assignments);
  const values: Record<string, unknown> = {};
  for (const name of FLAG_NAMES) values[name] = FLAGS[name].defaultValue;
  const given = new Set<FlagName>();
  for (const { flag, value } of assignments) {
    const { target } = flag;
    if (target.to === 'flag') {
      given.add(target.flag);
      values[target.flag] = target.flag === 'feature-gates' ? mergeGates(values, value) : value;
    } else if (target.to === 'gate') {
      given.add('feature-gates');
      values['feature-gates'] = mergeGates(values, { [target.gate]: value });
    }
  }
  // The cast is safe: each value was parsed by its flag's kind.
  return { values: values as unknown as FlagValues, given, notices: noticesOf(assignments) };
}

/** Repeated `--feature-gates` flags are merged; for other flags, the last value wins. */
function mergeGates(values: Record<string, unknown>, more: unknown): GateSettings {
  return { ...(values['feature-gates'] as GateSettings), ...(more as GateSettings) };
}

function checkOldNames(assignments: readonly Assignment[]): void {
  const names = new Set(assignments.map(({ flag }) => flag.name));
  const gates = new Set(
    assignments
      .filter(({ flag }) => flag.name === 'feature-gates')
      .flatMap(({ value }) => Object.keys(value as GateSettings)),
  );
  for (const { flag, value } of assignments) {
    const { name, target } = flag;
    if (target.to === 'flag' && name !== target.flag && names.has(target.flag)) {
      const both = `cannot set --${name} and --${target.flag} at the same time`;
      throw new ConfigError('CONFIG_INVALID', `${both}, please use --${target.flag} only`);
    }
    if (target.to === 'gate' && gates.has(target.gate)) {
      const both = `--${name}=${String(value)} and --feature-gates=${target.gate}`;
      throw new ConfigError(
        'CONFIG_INVALID',
        `cannot specify both flags: ${both} at the same time, please just use --feature-gates`,
      );
    }
  }
}

/** Warnings for deprecated flags, and for flags that no longer have an effect. */
function noticesOf(assignments: readonly Assignment[]): Notice[] {
  const flags = new Map(assignments.map(({ flag, value }) => [flag.name, { ...flag, value }]));
  return [...flags.values()].flatMap(({ name, target, value }) => {
    if (target.to === 'nothing') {
      return [warning('flag is no longer supported - ignoring', { 'flag-name': name })];
    }
    if (name === 'max-snapshots') {
      return [warning(`--${name} is deprecated in 3.6 and will be decommissioned in 3.8.`)];
    }
    if (name === 'v2-deprecation') {
      const fate = 'is deprecated and scheduled for removal in v3.8';
      const effect =
        value === 'write-only-skip-check'
          ? `Without --enable-v2, ${value} discards the v2 keys of an etcd data directory.`
          : 'The default value is enforced, ignoring user input.';
      return [warning(`--${name} ${fate}. ${effect}`)];
    }
    if (target.to === 'former' || !name.startsWith('experimental-')) return [];
    const instead = target.to === 'gate' ? `--feature-gates=${target.gate}=…` : `--${target.flag}`;
    return [
      warning(
        `--${name} is deprecated in 3.6 and will be decommissioned in 3.7. Use '${instead}' instead.`,
      ),
    ];
  });
}
