/** Warnings for the flags of unimplemented features. */
import { unimplementedGates } from './feature-gates.ts';
import type { Flag } from './flag.ts';
import { FLAG_NAMES, FLAGS, type FlagName, type FlagValues } from './flag-table.ts';
import { type Notice, warning } from './notice.ts';

export function checkUnimplemented(values: FlagValues): Notice[] {
  const ignored = FLAG_NAMES.flatMap((name) => {
    const because = FLAGS[name].ignored;
    return because !== undefined && isChanged(name, values) ? [withoutEffect(name, because)] : [];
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
