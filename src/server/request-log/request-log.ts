/**
 * Assembles the observers of completed calls: read latency metrics, the slow request log, the audit
 * log and tracing. Each thread that serves clients has its own set.
 */
import type { Logger } from '../../base/ports/logger.ts';
import type { CallRecorder, LateReplyRecorder } from '../../grpc/index.ts';
import type { StreamAudit } from '../../member/api/open-calls.ts';
import type { Config } from '../../member/config/config.ts';
import type { TracingConfig } from '../../member/config/tracing-config.ts';
import type { MemberMeters } from '../../member/meters/member-meters.ts';
import type { LateWrite } from '../../member/runtime/writes/late-writes.ts';
import { logTimers } from '../platform/logging/last-lines.ts';
import { realClock, realRandom, realScheduler } from '../platform/real-ports.ts';
import { auditLog } from './audit-log.ts';
import { readDurations } from './read-durations.ts';
import { slowRequests } from './slow-requests.ts';
import { sendTraces } from './trace-collector.ts';
import { Tracing } from './tracing.ts';

export interface RequestLog {
  readonly record: CallRecorder;
  /** These two give the audit log the writes that have taken effect although their calls failed. */
  readonly repliedLate: LateReplyRecorder;
  readonly appliedLate: (write: LateWrite) => void;
  /** Is notified when a stream opens, and when a watch is requested on it, for the audit log. */
  readonly streams: StreamAudit;
  /** Applies a reloaded configuration: the log level, and whether the audit log is on. */
  use(config: Config): void;
  /** Call after the last call has completed; resolves when pending traces are flushed. */
  close(): Promise<void>;
}

export interface CallRecordPorts {
  readonly logger: Logger;
  /** The read metrics, which are updated here. */
  readonly meters: Pick<MemberMeters, 'ranges' | 'requests'>;
  /** Writes whole lines to the audit log, if there is one. */
  readonly writeAudit: (lines: string) => void;
  /** This thread's share of the limit on slow request warnings; undefined for the whole limit. */
  readonly slowLinesMax?: number;
}

export function openRequestLog(config: Config, ports: CallRecordPorts): RequestLog {
  const { logger, meters, writeAudit } = ports;
  const clock = realClock;
  const slowLogFor = ({ logLevel }: Config): CallRecorder =>
    slowRequests(
      {
        warningApplyDurationMs: config.warningApplyDurationMs,
        warningUnaryRequestDurationMs: config.warningUnaryRequestDurationMs,
        isDebugging: logLevel === 'debug',
        linesMax: ports.slowLinesMax,
      },
      { clock, scheduler: logTimers, logger, reads: meters.ranges, recent: meters.requests.slow },
    );
  const measure = readDurations(meters.requests);
  const auditFor = ({ auditLog: log }: Config) =>
    log && auditLog({ clock, write: writeAudit }, log.scope);
  let slow = slowLogFor(config);
  let audit = auditFor(config);
  const tracing = config.tracing && openTracing(config.tracing, logger);
  return {
    record: (calls, endMs) => {
      measure(calls, endMs);
      slow(calls, endMs);
      audit?.record(calls, endMs);
      tracing?.record(calls, endMs);
    },
    repliedLate: (call, response) => audit?.repliedLate(call, response),
    appliedLate: (write) => audit?.appliedLate(write),
    streams: {
      opened: (call, path) => audit?.opened(call, path),
      watched: (call, request, denial) => audit?.watched(call, request, denial),
      renewed: (call, lease) => audit?.renewed(call, lease),
    },
    use: (next) => {
      slow = slowLogFor(next);
      audit = auditFor(next);
    },
    close: async () => {
      await tracing?.close();
    },
  };
}

function openTracing(config: TracingConfig, logger: Logger): Tracing {
  const { address } = config;
  return new Tracing(config, {
    clock: realClock,
    random: realRandom,
    scheduler: realScheduler,
    logger,
    send: (request) => sendTraces(address, request),
  });
}
