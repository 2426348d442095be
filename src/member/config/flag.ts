/** One row of the flag table. */
import type { Kind } from './kinds.ts';

export interface Flag<T> {
  readonly kind: Kind<T>;
  readonly defaultValue: T;
  readonly help: string;
  /** Why a non-default value has no effect, and causes a warning. Undefined if it takes effect. */
  readonly ignored: string | undefined;
  /** Path of the YAML key, sections joined by `.`; the flag's name if not given; false if none. */
  readonly yaml: string | false | undefined;
  /** Set if only etcd-ts has the flag. */
  readonly isOwn?: true;
}

export interface FlagOptions {
  readonly ignored?: string;
  readonly yaml?: string | false;
}

export function flag<T>(
  kind: Kind<T>,
  defaultValue: NoInfer<T>,
  help: string,
  options: FlagOptions = {},
): Flag<T> {
  return { kind, defaultValue, help, ignored: options.ignored, yaml: options.yaml };
}

/** A flag that etcd does not have. */
export const ownFlag: typeof flag = (...row) => ({ ...flag(...row), isOwn: true });

/** The help text, followed by the reason if the flag's feature is not implemented. */
export function flagDescription({ help, ignored }: Flag<unknown>): string {
  return ignored === undefined ? help : `${help} No effect: ${ignored}.`;
}
