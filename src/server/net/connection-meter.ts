/** What one client connection has done in the last minute. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Call, CallMeter } from '../../grpc/index.ts';
import { ClientRow } from '../../pb/index.ts';

export const SAMPLE_MS = 10_000;
/** The current sample and the five before it make up the last minute. */
const SAMPLES = 6;
/** Clients choose these texts, so their size and number are bounded. */
const TEXT_LENGTH_MAX = 128;
const METHODS_MAX = 16;
/** With each sample, earlier calls count this much less towards the most called method. */
const METHOD_DECAY = 0.7;

interface Sample {
  calls: number;
  errors: number;
  bytes: number;
  closed: number;
}

const newSample = (): Sample => ({ calls: 0, errors: 0, bytes: 0, closed: 0 });

/** A copy, since a slice would keep the whole text in memory. */
const bounded = (text: string, encoding: BufferEncoding = 'utf8'): string =>
  Buffer.from(text.slice(0, TEXT_LENGTH_MAX), encoding).toString();

export class ConnectionMeter implements CallMeter {
  readonly id: string;
  readonly address: string;
  readonly certificate: string;
  sinceMs: number;
  user = '';
  agent = '';
  protocol = '';
  /** Whether its table samples it. Cleared by the table, which `onActive` notifies. */
  isActive = false;
  readonly #onActive: (meter: ConnectionMeter) => void;
  #current = newSample();
  /** The newest first. Empty while the connection is idle. */
  #earlier: Sample[] = [];
  readonly #methods = new Map<string, number>();
  /** Calls of `#lastPath` that `#methods` lacks yet. Most clients repeat one method. */
  #lastPath = '';
  #lastCalls = 0;

  constructor(
    from: Pick<ConnectionMeter, 'id' | 'address' | 'certificate' | 'sinceMs'>,
    onActive: (meter: ConnectionMeter) => void,
  ) {
    ({ id: this.id, address: this.address, sinceMs: this.sinceMs } = from);
    this.certificate = bounded(from.certificate);
    this.#onActive = onActive;
  }

  started(path: string, call: Pick<Call, 'metadata'>): void {
    if (this.protocol === '') this.describe('gRPC', call.metadata('user-agent'));
    if (path !== this.#lastPath) this.#switchTo(path);
    this.#lastCalls++;
    this.#sample().calls++;
  }

  moved(bytes: number, user: string | undefined): void {
    if (user !== undefined) this.user = user;
    this.#sample().bytes += bytes;
  }

  failed(user: string | undefined): void {
    if (user !== undefined) this.user = user;
    this.#sample().errors++;
  }

  describe(protocol: string, agent = ''): void {
    if (protocol === this.protocol && agent === this.agent) return;
    this.protocol = protocol;
    this.agent = bounded(agent, 'latin1');
  }

  /** Counts a request that does not become a gRPC call, as those of the v2 API and of probes. */
  countHttp(request: IncomingMessage, response: ServerResponse, path: string): void {
    const { method, headers } = request;
    this.describe('HTTP', headers['user-agent']);
    this.started(bounded(`${method} ${path.split('/', 3).join('/')}`), {
      metadata: () => undefined,
    });
    const push = request.push.bind(request);
    request.push = (chunk: Buffer | null, encoding) => {
      this.moved(chunk?.length ?? 0, undefined);
      return push(chunk, encoding);
    };
    for (const name of ['write', 'end'] as const) {
      const send = response[name].bind(response) as (...words: unknown[]) => never;
      response[name] = (chunk?: unknown, ...rest: unknown[]) => {
        if (typeof chunk === 'string' || chunk instanceof Uint8Array)
          this.moved(chunk.length, undefined);
        if (name === 'end' && response.statusCode >= 400) this.failed(undefined);
        return send(chunk, ...rest);
      };
    }
  }

  /** Begins the next sample. Returns whether anything has happened in the last minute. */
  advance(): boolean {
    this.#switchTo(this.#lastPath);
    for (const [path, calls] of this.#methods) this.#methods.set(path, METHOD_DECAY * calls);
    this.#earlier = [this.#current, ...this.#earlier].slice(0, SAMPLES - 1);
    this.#current = newSample();
    const { calls, errors, bytes, closed } = this.#total();
    if (calls + errors + bytes + closed === 0) this.#earlier = [];
    return this.#earlier.length > 0;
  }

  /** Adds the samples of a connection that has closed. */
  absorb(other: ConnectionMeter): void {
    this.#sample().closed++;
    this.sinceMs = Math.min(this.sinceMs, other.sinceMs);
    while (this.#earlier.length < other.#earlier.length) this.#earlier.push(newSample());
    const own = [this.#current, ...this.#earlier];
    for (const [at, { calls, errors, bytes }] of [other.#current, ...other.#earlier].entries()) {
      const sample = own[at] as Sample;
      sample.calls += calls;
      sample.errors += errors;
      sample.bytes += bytes;
    }
    other.#switchTo('');
    for (const [path, calls] of other.#methods) this.#addCalls(path, calls);
  }

  /** `sampleAgeMs` is the time since the current sample began. The rates are not rounded, since they may be summed up. */
  row(nowMs: number, sampleAgeMs: number): ClientRow {
    const { calls, errors, bytes, closed } = this.#total();
    const ageMs = Math.round(nowMs - this.sinceMs);
    // A young connection has had less than a minute, but a single call is no high rate.
    const periodMs = Math.max(SAMPLE_MS, Math.min(ageMs, (SAMPLES - 1) * SAMPLE_MS + sampleAgeMs));
    const perMinute = (count: number): number => (60_000 * count) / periodMs;
    this.#switchTo(this.#lastPath);
    // In a tie the later method wins, since the first is often a login.
    const [top] = [...this.#methods].reverse().sort((a, b) => b[1] - a[1]);
    const { id, address, certificate, agent, protocol } = this;
    return ClientRow.create({
      id,
      address,
      certificate,
      agent,
      protocol,
      ageMs,
      user: this.user.slice(0, TEXT_LENGTH_MAX),
      method: top?.[0].replace(/^\/.*\//, '') ?? '',
      periodMs: Math.round(periodMs),
      openConnections: Number(id !== ''),
      closedConnections: closed,
      callsPerMinute: perMinute(calls),
      errorsPerMinute: perMinute(errors),
      bytesPerMinute: perMinute(bytes),
    });
  }

  #sample(): Sample {
    if (!this.isActive) this.#onActive(this);
    return this.#current;
  }

  #switchTo(path: string): void {
    if (this.#lastCalls > 0) this.#addCalls(this.#lastPath, this.#lastCalls);
    this.#lastPath = path;
    this.#lastCalls = 0;
  }

  #addCalls(path: string, calls: number): void {
    const methods = this.#methods;
    if (methods.size === METHODS_MAX && !methods.has(path)) {
      const [rarest] = [...methods].reduce((least, one) => (one[1] < least[1] ? one : least));
      methods.delete(rarest);
    }
    methods.set(path, (methods.get(path) ?? 0) + calls);
  }

  #total(): Sample {
    const total = { ...this.#current };
    for (const { calls, errors, bytes, closed } of this.#earlier) {
      total.calls += calls;
      total.errors += errors;
      total.bytes += bytes;
      total.closed += closed;
    }
    return total;
  }
}
