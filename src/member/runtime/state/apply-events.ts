/** Passes the results of applied entries to the callers that wait for them, and to listeners. */
import type { Clock } from '../../../base/ports/clock.ts';
import type { ApplyEvents } from '../../apply/applier.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import type { MemberEvents } from '../member-events.ts';
import type { Removal } from '../peers/removal.ts';
import type { Writes } from '../writes/writes.ts';
import type { Quota } from './quota.ts';

export interface ApplyEventsPorts {
  readonly events: MemberEvents;
  readonly onVersionSet: ApplyEvents['versionSet'];
  readonly hiddenFrom: ApplyEvents['hiddenFrom'];
  readonly writes: Writes;
  readonly quota: Quota;
  readonly removal: Removal;
  readonly meters: MemberMeters;
  readonly clock: Clock;
}

export function applyEvents(ports: ApplyEventsPorts): ApplyEvents {
  const { events, writes, quota, removal, meters, clock } = ports;
  return {
    isAwaited: ({ id }) => writes.isAwaited(id),
    hiddenFrom: ports.hiddenFrom,
    applied: (request, outcome, sinceMs) => {
      meters.applies.ended(request, outcome, { sinceMs, nowMs: clock.monotonicMs() });
      events.requestApplied.emit(request);
    },
    settled: (request, outcome) => writes.settle(request, outcome),
    settledDurably: (request, outcome, index) => writes.appliedDurably(request, outcome, index),
    quotaExceeded: (request, outcome) => {
      const { id } = request;
      writes.reportLate(request, outcome);
      const respond = writes.applied(id);
      quota.raiseAlarmAfterApply(() =>
        respond?.({ error: new ServerError('SERVER_NO_SPACE', 'database space exceeded') }),
      );
    },
    termStarted: (term) => events.termStarted.emit(term),
    reconfigured: (id, error) => {
      events.reconfigured.emit();
      writes.settleChange(id, error);
    },
    versionSet: ports.onVersionSet,
    removed: () => removal.applied(),
  };
}
