/** Turns options into flags, so that they are validated as a command line is. */
import { readFileSync } from 'node:fs';
import { assert } from '../base/assert.ts';
import { ConfigError } from '../member/config/errors.ts';
import { FLAGS } from '../member/config/flag-table.ts';
import { loadConfig, type RunInvocation } from '../member/config/load-config.ts';
import { nearestName } from '../member/config/nearest-name.ts';
import { findDefaultHost } from '../server/platform/dns/default-host.ts';
import type { FlagOptions } from './flag-options.ts';
import { OPTION_FLAGS } from './option-names.ts';

/** Reads no environment variable. Rejects with ConfigError, whose message includes any hint. */
export async function loadOptions(options: FlagOptions): Promise<RunInvocation> {
  try {
    const invocation = await loadConfig({
      // Connection threads set a V8 flag, which would apply to the host program too.
      argv: [
        '--connection-threads=0',
        ...Object.entries(options).flatMap(([name, value]) => argumentsOf(name, value)),
      ],
      environment: {},
      readFile: (path) => readFileSync(path),
      defaultHost: findDefaultHost,
    });
    assert(invocation.asks === 'run', 'the options must not request help or the version');
    return invocation;
  } catch (error) {
    if (error instanceof ConfigError && error.hint !== undefined)
      error.message += ` (${error.hint})`;
    throw error;
  }
}

function argumentsOf(name: string, value: unknown): string[] {
  const flag = OPTION_FLAGS.get(name);
  if (flag === undefined) {
    const meant = nearestName(name, OPTION_FLAGS.keys());
    const error = new ConfigError('CONFIG_USAGE', `unknown option ${name}`);
    throw error.withHint(meant === undefined ? undefined : `did you mean ${meant}?`);
  }
  if (value === undefined) return [];
  // `dataDir: keep && path` must not create a directory that is named "false".
  if (typeof value === 'boolean' && typeof FLAGS[flag].defaultValue !== 'boolean')
    throw new ConfigError('CONFIG_USAGE', `option ${name} must not be a boolean`);
  const items: unknown[] = Array.isArray(value) ? value : [value];
  if (!items.every((item) => ['string', 'number', 'boolean'].includes(typeof item))) {
    const expected = 'a string, a number, a boolean or an array of strings';
    throw new ConfigError('CONFIG_USAGE', `option ${name} must be ${expected}`);
  }
  return [`--${flag}=${items.join()}`];
}
