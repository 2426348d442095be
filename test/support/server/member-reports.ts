import type { MemberReport } from '../../../src/features/self-healing/member-report.ts';

/** The report of a healthy member with auto-repair. */
export const REPORT: MemberReport = {
  id: '2',
  hasData: true,
  history: '',
  isOutvoted: false,
  mountPoints: {},
  isCopy: false,
  isTrusted: true,
  term: 2,
  appliedIndex: 10,
  revision: 5,
  log: { lastIndex: 10, syncedIndex: 10, installedIndex: 0 },
};
