/** Counts the outcomes, to show that the calls reach their handlers, and keeps the last calls. */
import assert from 'node:assert/strict';
import type { CallKind } from './call-kind.ts';
import type { Outcome, Request } from './exchange.ts';

/**
 * Of all calls, and of those by each protocol or proxy, whose share varies more. About half succeed;
 * far fewer would mean that most fail at the same check.
 */
const SUCCESS_SHARE_MIN = { all: 1 / 3, each: 0.1 };
/** The share of fewer calls is too much a matter of chance. */
const SAMPLE_MIN = 30;
const LAST_CALLS = 60;
const LAST_NOTES = 15;
const PART_CHARACTERS_MAX = 300;

export class Tally {
  readonly #reached = new Set<string>();
  readonly #byVia = new Map<string, { calls: number; successes: number }>();
  /** The last failure of each subject. */
  readonly #failures = new Map<string, string>();
  /** Formatted only after a failure. */
  readonly #last: (() => string)[] = [];

  /** The calls without a complete response, one of which has probably caused a hang or an exit. */
  readonly #open = new Set<() => string>();
  readonly #notes: string[] = [];
  #calls = 0;

  /** Kept apart from the calls: the mock peer goes on responding while a call hangs. */
  note(line: string): void {
    if (this.#notes.push(shown(line)) > LAST_NOTES) this.#notes.shift();
  }

  /** Returns the function that takes the call's outcome, and tells whether it succeeded. */
  begin(kind: CallKind, request: Request): (outcome: Outcome) => boolean {
    const { subject, via, rejection } = kind;
    let result = 'in flight';
    this.#calls++;
    const line = (): string => `${describe(request)}\n    -> ${result}`;
    if (this.#last.push(line) > LAST_CALLS) this.#last.shift();
    this.#open.add(line);
    return (outcome) => {
      if (outcome.ending !== 'hung') this.#open.delete(line);
      const { ending, status = '', grpcStatus = '' } = outcome;
      const text = outcome.grpcStatus === undefined ? outcome.text : unescape(outcome.text);
      const isSuccess = succeeded(request, outcome);
      const counts = this.#byVia.get(via) ?? { calls: 0, successes: 0 };
      // On a busy machine, a client can leave before any response.
      if (ending !== 'left' || text !== '')
        this.#byVia.set(via, {
          calls: counts.calls + 1,
          successes: counts.successes + Number(isSuccess),
        });
      result = `${ending} ${status} ${grpcStatus} ${shown(text)}`;
      if (isSuccess || rejection?.test(text) === true) this.#reached.add(subject);
      else this.#failures.set(subject, result);
      return isSuccess;
    };
  }

  unreached(kinds: readonly CallKind[]): CallKind[] {
    return kinds.filter(({ subject }) => !this.#reached.has(subject));
  }

  check(kinds: readonly CallKind[]): void {
    const subjects = new Set(this.unreached(kinds).map(({ subject }) => subject));
    const lines = [...subjects].map((subject) => `${subject}: ${this.#failures.get(subject)}`);
    assert.ok(lines.length === 0, `no call has succeeded of:\n${lines.join('\n')}`);
    for (const [via, { calls, successes }] of this.#byVia)
      assert.ok(
        calls < SAMPLE_MIN || successes >= SUCCESS_SHARE_MIN.each * calls,
        `${via}: ${successes} of ${calls} succeeded`,
      );
    const total = (name: 'calls' | 'successes'): number =>
      this.#byVia.values().reduce((sum, counts) => sum + counts[name], 0);
    assert.ok(total('successes') >= SUCCESS_SHARE_MIN.all * total('calls'), this.summary());
  }

  summary(): string {
    const shares = [...this.#byVia].map(
      ([via, { calls, successes }]) => `${via} ${Math.round((100 * successes) / calls)}%`,
    );
    const counts = `${this.#calls} calls of ${this.#reached.size} methods and routes`;
    return `${counts}; succeeded: ${shares.sort().join(', ')}`;
  }

  lastCalls(): string {
    const calls = [...this.#last.filter((line) => !this.#open.has(line)), ...this.#open];
    return [...this.#notes, ...calls.map((line) => line())].join('\n');
  }
}

function succeeded({ headers }: Request, { status = 0, grpcStatus, text }: Outcome): boolean {
  // A stream that is still open has no status.
  if (headers.some(([name]) => name === 'te'))
    return status === 200 && (grpcStatus === undefined ? text !== '' : grpcStatus === 0);
  // The JSON gateway reports the errors of streams and WebSockets in the body.
  const hasError = /\{"code":\d/.test(text.slice(0, 100));
  if (status === 101) return text.includes('{') && !hasError;
  return status >= 200 && status < 400 && !hasError;
}

export function describe({ to, protocol, method, target, headers, body }: Request): string {
  const fields = headers.map(([name, value]) => `${shown(name)}: ${shown(value)}`).join(' | ');
  const head = `${to.name}: ${protocol} ${shown(method)} ${shown(target)}`;
  return `${head}\n    ${fields}\n    ${shown(body.toString('latin1'))}`;
}

/** Escapes each byte that is not printable ASCII. */
function shown(text: string): string {
  const start = text
    .slice(0, PART_CHARACTERS_MAX)
    .replace(/[^ -~]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return text.length > PART_CHARACTERS_MAX ? `${start}... (${text.length} bytes)` : start;
}
