/**
 * Admission: runs the checks of `admission-checks.ts` on a call, before its handler. The main thread
 * and the fast paths of connection threads use the same function, so a check that is added to the
 * list holds on both.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { BidiCall, Call, ServiceMethod, ServiceTable } from '../../grpc/index.ts';
import type { MemberStatus } from '../runtime/state/thread-mirror.ts';
import {
  type AdmissionOptions,
  type AdmissionPorts,
  CHECKS,
  type Check,
} from './admission-checks.ts';
import { type Method, methodAt } from './methods.ts';

type Handler = (call: Call, request: Uint8Array) => void;

/** Passed only on the main thread, which alone may reject a call or run its handler. */
interface Enforcer {
  readonly ports: AdmissionPorts;
  readonly handler: Handler;
  /** The index of the first check that has not been run yet. */
  readonly from: number;
}

/** The checks of one method. */
export class Admission {
  readonly #method: Method;
  readonly #checks: readonly Check[];

  constructor(path: string, options: AdmissionOptions, checks: readonly Check[] = CHECKS) {
    this.#method = methodAt(path);
    this.#checks = checks.filter((check) => check.appliesTo(this.#method, options));
  }

  /**
   * Whether the call passes every check, by `status` alone.
   *
   * Without an `enforcer` this has no effect, and false means that the call must take the regular
   * path on the main thread. With one, the first check that does not pass takes the call over: it
   * fails the call, or resumes admission at the next check.
   */
  admits(call: Call, request: Uint8Array, status: MemberStatus, enforcer?: Enforcer): boolean {
    const method = this.#method;
    const checks = this.#checks;
    for (let at = enforcer?.from ?? 0; at < checks.length; at++) {
      const check = checks[at] as Check;
      if (!check.passes(status, call, request, method)) {
        if (enforcer !== undefined) this.#enforce(at, call, request, enforcer);
        return false;
      }
      if (enforcer !== undefined) check.record?.(enforcer.ports, call, method);
    }
    return true;
  }

  #enforce(at: number, call: Call, request: Uint8Array, enforcer: Enforcer): void {
    const { ports, handler } = enforcer;
    // The check may decide later, and no message must arrive before the handler listens.
    const stream = this.#method.requestStream ? (call as BidiCall) : undefined;
    stream?.pause();
    const resume = (): void => {
      if (!this.admits(call, request, ports.status, { ports, handler, from: at + 1 })) return;
      handler(call, request);
      stream?.resume();
    };
    this.#checks[at]?.enforce({ call, request, method: this.#method, resume }, ports);
  }
}

/** Returns `table` with handlers that run only for calls that pass `checks`. */
export function withAdmission(
  table: ServiceTable,
  checks: readonly Check[],
  options: AdmissionOptions,
  ports: AdmissionPorts,
): ServiceTable {
  return new Map(
    [...table].map(([path, method]) => {
      const admission = new Admission(path, options, checks);
      const handler = method.handler as Handler;
      const enforcer = { ports, handler, from: 0 };
      const guarded = (call: Call, request = EMPTY_BYTES): void => {
        if (admission.admits(call, request, ports.status, enforcer)) handler(call, request);
      };
      return [path, { kind: method.kind, handler: guarded } satisfies ServiceMethod];
    }),
  );
}
