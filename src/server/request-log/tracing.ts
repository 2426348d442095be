/**
 * Creates a span for each sampled call, and exports the spans to a collector in the background.
 * Batch sizes and intervals are those of the Go batch span processor that etcd uses.
 */
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Random } from '../../base/ports/random.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import {
  type CallRecorder,
  type EndedCall,
  StatusCode,
  type StatusCodeName,
} from '../../grpc/index.ts';
import type { TracingConfig } from '../../member/config/tracing-config.ts';
import { type Attributes, encodeSpans, type Span } from './otlp.ts';

/** Limit for queued spans; further spans are dropped. */
export const SPANS_WAITING_MAX = 2048;
/** Spans per export request. A full batch is sent immediately. */
const SPANS_SENT_MAX = 512;
/** Interval at which a partial batch is sent. */
const PERIOD_MS = 5000;
/** `--distributed-tracing-sampling-rate` is in samples per million. */
const SAMPLING_RATE_MAX = 1_000_000;

export interface TracingPorts {
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly random: Random;
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly logger: Logger;
  /** Sends an encoded `ExportTraceServiceRequest`; rejects unless the collector accepts it. */
  readonly send: (request: Uint8Array) => Promise<void>;
}

export class Tracing {
  readonly #samplingRate: number;
  readonly #resource: Attributes;
  readonly #ports: TracingPorts;
  readonly #timer: Timer;
  readonly #waiting: Span[] = [];
  #sending: Promise<void> | undefined;
  #isFailing = false;

  constructor(config: TracingConfig, ports: TracingPorts) {
    const { serviceName, instanceId, samplingRate } = config;
    const instance = instanceId === '' ? {} : { 'service.instance.id': instanceId };
    this.#samplingRate = samplingRate;
    this.#resource = { 'service.name': serviceName, ...instance };
    this.#ports = ports;
    this.#timer = ports.scheduler.every(PERIOD_MS, () => this.#send());
  }

  readonly record: CallRecorder = (calls, endMs) => {
    const wallMs = this.#ports.clock.wallMs();
    for (const call of calls) {
      const parent = traceParent(call.metadata('traceparent'));
      if (!this.#isSampled(parent) || this.#waiting.length >= SPANS_WAITING_MAX) continue;
      this.#waiting.push(
        this.#spanOf(call, parent, { startMs: wallMs - endMs + call.startMs, endMs: wallMs }),
      );
    }
    if (this.#waiting.length >= SPANS_SENT_MAX) this.#send();
  };

  /** Flushes the queued spans. Stops early if an export fails. */
  async close(): Promise<void> {
    this.#timer.cancel();
    while (this.#waiting.length > 0 && !this.#isFailing) {
      this.#send();
      await this.#sending;
    }
    await this.#sending;
  }

  /** Parent-based sampling: follows the parent span's decision, or samples randomly without one. */
  #isSampled(parent: TraceParent | undefined): boolean {
    if (parent !== undefined) return parent.isSampled;
    return (
      this.#samplingRate > 0 && this.#ports.random.below(SAMPLING_RATE_MAX) < this.#samplingRate
    );
  }

  #spanOf(
    call: EndedCall,
    parent: TraceParent | undefined,
    times: Pick<Span, 'startMs' | 'endMs'>,
  ): Span {
    const { path, failure } = call;
    const name = path.slice(1);
    const slash = name.indexOf('/');
    const code = failure?.code ?? 'OK';
    return {
      ...times,
      traceId: parent?.traceId ?? this.#newId(16),
      spanId: this.#newId(8),
      parentId: parent?.spanId,
      traceState: (parent && call.metadata('tracestate')) ?? '',
      name,
      attributes: {
        'rpc.system': 'grpc',
        'rpc.service': name.slice(0, slash),
        'rpc.method': name.slice(slash + 1),
        ...peerAttributes(call.peer),
        'rpc.grpc.status_code': StatusCode[code],
      },
      error: SERVER_FAULTS.has(code) ? failure?.message : undefined,
    };
  }

  #newId(bytes: number): Uint8Array {
    return Uint8Array.from({ length: bytes }, () => this.#ports.random.below(256));
  }

  #send(): void {
    if (this.#sending !== undefined || this.#waiting.length === 0) return;
    const request = encodeSpans(this.#resource, this.#waiting.splice(0, SPANS_SENT_MAX));
    this.#sending = this.#ports
      .send(request)
      .then(
        () => {
          this.#isFailing = false;
        },
        (error: unknown) => {
          if (!this.#isFailing) this.#ports.logger.warn('traces export failed', { error });
          this.#isFailing = true;
        },
      )
      .finally(() => {
        this.#sending = undefined;
      });
  }
}

/** The client's address, and its port; clients over a unix socket are `@`, without a port. */
function peerAttributes(peer: string): Attributes {
  const portAt = peer.lastIndexOf(':');
  if (portAt < 0) return { 'network.peer.address': peer };
  return {
    'network.peer.address': peer.slice(0, portAt),
    'network.peer.port': Number(peer.slice(portAt + 1)),
  };
}

/** The codes that count as errors of the server, by OpenTelemetry's conventions for gRPC. */
const SERVER_FAULTS: ReadonlySet<StatusCodeName> = new Set([
  'Unknown',
  'DeadlineExceeded',
  'Unimplemented',
  'Internal',
  'Unavailable',
  'DataLoss',
]);

/** The client's span, from the W3C `traceparent` header. */
export interface TraceParent {
  readonly traceId: Uint8Array;
  readonly spanId: Uint8Array;
  readonly isSampled: boolean;
}

const TRACE_PARENT =
  /^(?!ff)([0-9a-f]{2})-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;

/**
 * Parses a `traceparent` header; undefined if it is missing or invalid. Versions above 00 may
 * append more fields.
 */
export function traceParent(header: string | undefined): TraceParent | undefined {
  const [, version, traceId, spanId, flags, rest] = TRACE_PARENT.exec(header ?? '') ?? [];
  if (traceId === undefined || spanId === undefined || flags === undefined) return undefined;
  if (version === '00' && rest !== undefined) return undefined;
  return {
    traceId: Buffer.from(traceId, 'hex'),
    spanId: Buffer.from(spanId, 'hex'),
    isSampled: (Number.parseInt(flags, 16) & 1) === 1,
  };
}
