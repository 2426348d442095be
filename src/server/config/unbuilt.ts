/** Flags whose features are not built: refused where ignoring them is unsafe, else a warning. */
import { ConfigError } from './errors.ts';
import { unbuiltGates } from './feature-gates.ts';
import type { Flag } from './flag.ts';
import { FLAG_NAMES, FLAGS, type FlagName, type FlagValues } from './flag-table.ts';
import { type Notice, warning } from './notice.ts';

/** Throws CONFIG_REFUSED, naming every flag that is refused; warns of those without effect. */
export function checkUnbuilt(values: FlagValues): Notice[] {
  const changed = FLAG_NAMES.filter((name) => isChanged(name, values));
  const refused = changed.flatMap((name) => {
    const { support } = FLAGS[name];
    return support.state === 'refused' ? [`--${name} (${support.because})`] : [];
  });
  if (refused.length > 0) {
    throw new ConfigError('CONFIG_REFUSED', `refused to start with ${refused.join(', ')}`);
  }
  const ignored = changed.flatMap((name) => {
    const { support } = FLAGS[name];
    return support.state === 'ignored' ? [withoutEffect(name, support.because)] : [];
  });
  const gates = unbuiltGates(values['feature-gates']).map((gate) =>
    warning(`feature gate ${gate} has no effect: it is not implemented`, { gate }),
  );
  return [...ignored, ...gates];
}

/** Whether the flag has another value than its default. */
export function isChanged(name: FlagName, values: FlagValues): boolean {
  const { kind, defaultValue }: Flag<unknown> = FLAGS[name];
  return kind.format(values[name]) !== kind.format(defaultValue);
}

/** The warning for a flag that has no effect. */
export function withoutEffect(name: FlagName, because: string): Notice {
  return warning(`--${name} has no effect: ${because}`, { 'flag-name': name });
}
