/** Waiting for a line in a member's server log. */
import type { MemberProcess } from './processes.ts';
import { until } from './until.ts';

/** The log arrives through a pipe, so a line can come later than the response that it belongs to. */
export async function untilLogged(member: MemberProcess, text: string | RegExp): Promise<void> {
  await until(
    () => `${text} in:\n${member.log.slice(-4000)}`,
    () => (typeof text === 'string' ? member.log.includes(text) : text.test(member.log)),
  );
}
