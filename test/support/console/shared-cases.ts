/** Runs cases in order on one member and in one tab, since starting those takes longer than a case. */
import type { TestContext } from 'node:test';
import type { ConsoleMember } from './console-member.ts';
import { Visitor } from './visitor.ts';

export type Cases = Record<string, (visitor: Visitor, member: ConsoleMember) => Promise<void>>;

export function runCases(t: TestContext, member: ConsoleMember, cases: Cases): Promise<void> {
  return Visitor.visit(t, member, async (visitor) => {
    for (const [title, steps] of Object.entries(cases)) {
      // Leaving the application discards the dialogs and notices of the previous case.
      await visitor.page.goto(`${member.url}/NOTICES.txt`);
      await t.test(title, () => steps(visitor, member));
    }
  });
}
