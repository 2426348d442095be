/** Rules for a simulated member. */
import { utf8Bytes } from '../../../src/base/utf8.ts';
import type { Limits } from '../../../src/member/api/limits/limits.ts';
import { readLimits } from '../../../src/member/config/limits-file.ts';

/** Each rule is the inside of a YAML flow mapping. They are named r0, r1 and so on. */
export async function useRules(limits: Limits, ...rules: string[]): Promise<void> {
  const items = rules.map((rule, at) => `{name: r${at}, ${rule}}`);
  limits.use(await readLimits(utf8Bytes(`limits: [${items.join()}]`)));
}

export function rejections(limits: Limits): number[] {
  return limits.status().map(({ rejected }) => rejected);
}

/** The use of each measure of the first rule. */
export function usedOf(limits: Limits): Record<string, number> {
  const measures = limits.status()[0]?.measures ?? [];
  return Object.fromEntries(measures.map(({ name, used }) => [name, used]));
}
