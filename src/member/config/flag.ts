/** One row of the flag table. */
import type { Kind } from './kinds.ts';

/**
 * What a non-default value does: it takes effect (`built`), causes a warning (`ignored`), or makes
 * startup fail because ignoring it would be unsafe (`refused`).
 */
export type Support =
  | { readonly state: 'built' }
  | { readonly state: 'ignored' | 'refused'; readonly because: string };

export interface Flag<T> {
  readonly kind: Kind<T>;
  readonly defaultValue: T;
  readonly help: string;
  readonly support: Support;
  /** Path of the YAML key, sections joined by `.`; the flag's name if not given; false if none. */
  readonly yaml: string | false | undefined;
  /** Set if only etcd-ts has the flag. */
  readonly isOwn?: true;
}

/** `ignored` and `refused` give the reason for the log; at most one of them is set. */
export interface FlagOptions {
  readonly ignored?: string;
  readonly refused?: string;
  readonly yaml?: string | false;
}

export function flag<T>(
  kind: Kind<T>,
  defaultValue: NoInfer<T>,
  help: string,
  options: FlagOptions = {},
): Flag<T> {
  return { kind, defaultValue, help, support: supportOf(options), yaml: options.yaml };
}

/** A flag that etcd does not have. */
export const ownFlag: typeof flag = (...row) => ({ ...flag(...row), isOwn: true });

function supportOf(options: FlagOptions): Support {
  if (options.refused !== undefined) return { state: 'refused', because: options.refused };
  if (options.ignored !== undefined) return { state: 'ignored', because: options.ignored };
  return { state: 'built' };
}

/** The help text, followed by the reason if the flag's feature is not implemented. */
export function flagDescription({ help, support }: Flag<unknown>): string {
  if (support.state === 'built') return help;
  const effect = support.state === 'ignored' ? 'No effect' : 'The member fails to start with it';
  return `${help} ${effect}: ${support.because}.`;
}
