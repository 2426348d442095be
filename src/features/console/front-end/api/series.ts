import { fromLatin1 } from '../../../../base/bytes.ts';
import type { Answered } from './wire.ts';

/** The samples of one metric, oldest first; null for a missed sample. */
export function valuesOf({ measures }: Answered<'Series'>, name: string): (number | null)[] {
  return [
    ...new Float32Array(fromLatin1(measures.find((one) => one.name === name)?.values ?? '').buffer),
  ].map((value) => (Number.isNaN(value) ? null : value));
}
