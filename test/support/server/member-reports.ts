import type { MemberReport } from '../../../src/features/self-healing/member-report.ts';

/** The report of a healthy member with auto-repair. */
export const REPORT: MemberReport = {
  history: '',
  isOutvoted: false,
  mountPoints: {},
  isCopy: false,
  isTrusted: true,
  term: 2,
  appliedIndex: 10,
  revision: 5,
  nonces: [],
};
