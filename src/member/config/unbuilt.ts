/** Flags for unimplemented features: an error if ignoring them is unsafe, otherwise a warning. */
import { ConfigError } from './errors.ts';
import { unimplementedGates } from './feature-gates.ts';
import type { Flag } from './flag.ts';
import { FLAG_NAMES, FLAGS, type FlagName, type FlagValues } from './flag-table.ts';
import { type Notice, warning } from './notice.ts';

/** Throws CONFIG_REFUSED, listing every rejected flag. Returns warnings for the ignored flags. */
export function checkUnimplemented(values: FlagValues): Notice[] {
  const changed = FLAG_NAMES.filter((name) => isChanged(name, values));
  const rejected = changed.flatMap((name) => {
    const { support } = FLAGS[name];
    return support.state === 'refused' ? [`--${name} (${support.because})`] : [];
  });
  if (rejected.length > 0) {
    throw new ConfigError('CONFIG_REFUSED', `refused to start with ${rejected.join(', ')}`);
  }
  const ignored = changed.flatMap((name) => {
    const { support } = FLAGS[name];
    return support.state === 'ignored' ? [withoutEffect(name, support.because)] : [];
  });
  const gates = unimplementedGates(values['feature-gates']).map((gate) =>
    warning(`feature gate ${gate} has no effect: it is not implemented`, { gate }),
  );
  return [...ignored, ...gates];
}

/** Whether the flag has a non-default value. */
export function isChanged(name: FlagName, values: FlagValues): boolean {
  const { kind, defaultValue }: Flag<unknown> = FLAGS[name];
  return kind.format(values[name]) !== kind.format(defaultValue);
}

/** The warning for a flag that has no effect. */
export function withoutEffect(name: FlagName, because: string): Notice {
  return warning(`--${name} has no effect: ${because}`, { 'flag-name': name });
}
