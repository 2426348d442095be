/** Tracks the members' client URLs, and which of them were recently unreachable. */
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Random } from '../../base/ports/random.ts';
import { type MemberUrl, parseMemberUrl } from '../../member/config/member-url.ts';

export interface EndpointPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly random: Random;
  readonly logger: Logger;
}

export class Endpoints {
  readonly #failureWaitMs: number;
  readonly #ports: EndpointPorts;
  #urls: readonly MemberUrl[] = [];
  /** When each URL that failed may be tried again. */
  readonly #failedUntilMs = new Map<string, number>();
  #resolveKnown: () => void = () => undefined;
  /** Resolves after the first member lookup, even if it found none. */
  readonly known: Promise<void> = new Promise((resolve) => {
    this.#resolveKnown = resolve;
  });

  /** A member that could not be reached is left out for `failureWaitMs`. */
  constructor(failureWaitMs: number, ports: EndpointPorts) {
    this.#failureWaitMs = failureWaitMs;
    this.#ports = ports;
  }

  get areKnown(): boolean {
    return this.#urls.length > 0;
  }

  /** The endpoints without a recent failure, in the order in which to try them. */
  get available(): readonly MemberUrl[] {
    const nowMs = this.#ports.clock.monotonicMs();
    return this.#urls.filter(({ text }) => (this.#failedUntilMs.get(text) ?? 0) <= nowMs);
  }

  /** Sets the members' client URLs, shuffled so that proxies spread their load. */
  replace(urls: readonly string[]): void {
    const shuffled = urls.flatMap((text) => this.#parse(text));
    for (let at = shuffled.length - 1; at > 0; at--) {
      const other = this.#ports.random.below(at + 1);
      const [one, two] = [shuffled[at], shuffled[other]];
      if (one !== undefined && two !== undefined) [shuffled[at], shuffled[other]] = [two, one];
    }
    if (!this.areKnown && shuffled.length > 0) {
      this.#ports.logger.info('endpoints found', { endpoints: shuffled.map(({ text }) => text) });
    }
    this.#urls = shuffled;
    for (const text of this.#failedUntilMs.keys()) {
      if (!urls.includes(text)) this.#failedUntilMs.delete(text);
    }
    this.#resolveKnown();
  }

  failed({ text }: MemberUrl, error: unknown): void {
    const nowMs = this.#ports.clock.monotonicMs();
    const wasFailed = (this.#failedUntilMs.get(text) ?? 0) > nowMs;
    this.#failedUntilMs.set(text, nowMs + this.#failureWaitMs);
    if (wasFailed) return;
    this.#ports.logger.warn('marked endpoint unavailable', { endpoint: text, error });
  }

  #parse(text: string): MemberUrl[] {
    try {
      return [parseMemberUrl(text)];
    } catch (error) {
      this.#ports.logger.warn('upstream URL invalid', { url: text, error });
      return [];
    }
  }
}
