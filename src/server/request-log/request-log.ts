/**
 * Sets up the records of calls that the configuration asks for: slow requests, audit log, traces.
 */
import type { Logger } from '../../base/ports/logger.ts';
import type { CallRecorder } from '../../grpc/index.ts';
import type { StreamRecords } from '../api/open-calls.ts';
import type { Config } from '../config/config.ts';
import type { TracingConfig } from '../config/tracing-config.ts';
import type { MemberMeters } from '../meters/member-meters.ts';
import { logTimers } from '../platform/logging/last-lines.ts';
import { realClock, realRandom, realScheduler } from '../platform/real-ports.ts';
import { sendTraces } from '../platform/trace-collector.ts';
import { auditLog } from './audit-log.ts';
import { readDurations } from './read-durations.ts';
import { slowRequests } from './slow-requests.ts';
import { Tracing } from './tracing.ts';

export interface RequestLog {
  readonly record: CallRecorder;
  /** Hears of streams while they are open. */
  readonly streams: StreamRecords;
  /** Takes the level of the log, and whether there is an audit log, from a reloaded configuration. */
  use(config: Config): void;
  /** Called when no more calls are served; resolves when everything is written. */
  close(): Promise<void>;
}

export interface CallRecordPorts {
  readonly logger: Logger;
  /** The meters of reads, which are measured here. */
  readonly meters: Pick<MemberMeters, 'ranges' | 'requests'>;
  /** Writes whole lines to the audit log, if there is one. */
  readonly writeAudit: (lines: string) => void;
  /** This thread's share of the lines about slow calls, if it has not all of them. */
  readonly slowLinesMax?: number;
}

export function openRequestLog(config: Config, ports: CallRecordPorts): RequestLog {
  const { logger, meters, writeAudit } = ports;
  const clock = realClock;
  const slowAt = ({ logLevel }: Config): CallRecorder =>
    slowRequests(
      {
        warningApplyDurationMs: config.warningApplyDurationMs,
        warningUnaryRequestDurationMs: config.warningUnaryRequestDurationMs,
        isDebugging: logLevel === 'debug',
        linesMax: ports.slowLinesMax,
      },
      { clock, scheduler: logTimers, logger, reads: meters.ranges },
    );
  const measure = readDurations(meters.requests);
  const lines = auditLog({ clock, write: writeAudit });
  let slow = slowAt(config);
  let audit = config.auditLog && lines;
  const tracing = config.tracing && openTracing(config.tracing, logger);
  return {
    record: (calls, endMs) => {
      measure(calls, endMs);
      slow(calls, endMs);
      audit?.record(calls, endMs);
      tracing?.record(calls, endMs);
    },
    streams: {
      opened: (call, path) => audit?.opened(call, path),
      watched: (call, request, refusal) => audit?.watched(call, request, refusal),
    },
    use: (next) => {
      slow = slowAt(next);
      audit = next.auditLog && lines;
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
