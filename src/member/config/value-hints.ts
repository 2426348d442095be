/** Hints that say which form a flag's value must have. Most take the value that was rejected. */
import { readByteSize } from './byte-size.ts';
import { nanosecondsToMs, readDuration } from './go-values.ts';
import { parseUrlList } from './member-url.ts';
import { nearestName } from './nearest-name.ts';

export const BOOLEAN_HINT = 'expected true or false';

export const INITIAL_CLUSTER_HINT =
  '--initial-cluster takes comma-separated name=URL pairs, such as ' +
  'a=http://10.0.0.1:2380,b=http://10.0.0.2:2380';

export const LISTEN_ADDRESS_HINT =
  '--listen-addr takes host:port without a scheme, such as 127.0.0.1:23790';

export function choiceHint(choices: readonly string[], given: string): string {
  return `expected one of ${choices.join(', ')}${suggestion(nearestName(given, choices))}`;
}

export function durationHint(given: string): string {
  const form = 'expected a duration with a unit (ns, us, ms, s, m or h), such as 500ms or 1h30m';
  const days = /^(\d+)d$/.exec(given)?.[1];
  return days === undefined ? form : `${form}; ${given} is ${Number(days) * 24}h`;
}

export function integerHint(isSigned: boolean): string {
  return isSigned ? 'expected a whole number' : 'expected a whole number, 0 or greater';
}

export type Unit = 'bytes' | 'megabytes' | 'milliseconds' | 'seconds' | 'years';

/** For an integer flag whose unit is implied. A value such as `8GB` or `1s` is converted. */
export function unitHint(unit: Unit, given: string): string {
  const form = `expected a whole number of ${unit}, without a unit`;
  const count = /[a-z]$/i.test(given) ? countOf(unit, given) : undefined;
  return Number.isInteger(count) ? `${form}; ${given} is ${count}` : form;
}

export function urlsHint(given: string): string {
  const form =
    'expected comma-separated URLs with a scheme and a port, such as http://127.0.0.1:2379';
  const withSchemes = given
    .split(',')
    .map((url) => (url.includes('://') ? url : `http://${url.trim().replace(/^:/, '0.0.0.0:')}`))
    .join();
  return form + suggestion(orUndefined(() => parseUrlList(withSchemes)) && withSchemes);
}

function countOf(unit: Unit, given: string): number | undefined {
  if (unit === 'bytes') return readByteSize(given);
  if (unit !== 'milliseconds' && unit !== 'seconds') return undefined;
  return orUndefined(() => nanosecondsToMs(readDuration(given)) / (unit === 'seconds' ? 1000 : 1));
}

function suggestion(value: string | undefined): string {
  return value === undefined ? '' : `; did you mean ${value}?`;
}

function orUndefined<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
