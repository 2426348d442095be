/** The page of the quotas and rate limits. */
import { count } from '../numbers.ts';

export const limits = {
  rule: 'Rule',
  use: 'Use',
  rejected: 'Rejected',
  members: 'Members',
  none: 'No rules.',
  noneMeans: 'Quotas and rate limits are set in this file of each member:',
  noneForUser: 'No rule applies to you.',
  hidden: 'hidden',
  usedOf: (used: string, limit: string) => `${used} of ${limit}`,
  history: (bytes: string) => `${bytes} of it is history, which a compaction removes`,
  counting: 'The keys are still being counted, so the use may be higher.',
  reported: (requests: number) => `${count(requests)} only reported`,
  differ:
    'The members’ rules differ. Give all the same file, and check their logs for a failed reload.',
  means:
    'The use is the highest at any member, and rates cover ten seconds. Rejections are summed since each member started.',
  meansForRoot: 'A rule with * shows its busiest caller.',
  meansForUser:
    'A rule with * shows your own use. The use of other users, and of prefixes that you may not read, is hidden.',
};
