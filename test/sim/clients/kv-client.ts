/** A client that reads and writes keys, one operation after the other. */
import type { Request, Result } from '../check/history.ts';
import { KvDraws } from './kv-draws.ts';
import { type ClientOptions, type ClientPorts, SimClient } from './sim-client.ts';

/** The relative frequency of each kind of request. */
export type OperationMix = Readonly<Partial<Record<keyof KvDraws, number>>>;

export class KvClient extends SimClient {
  /** Each kind as often as the mix says. */
  readonly #kinds: readonly (keyof KvDraws)[];
  readonly #draws: KvDraws;

  constructor(options: ClientOptions & { mix: OperationMix }, ports: ClientPorts) {
    super(options, ports);
    this.#kinds = Object.entries(options.mix).flatMap(([kind, length]) =>
      Array.from({ length }, () => kind as keyof KvDraws),
    );
    this.#draws = new KvDraws(ports.random, ports.state);
  }

  /** A write that shows that somebody takes writes. */
  probe(): Request {
    return this.#draws.put();
  }

  protected act(): void {
    const { state, random } = this.ports;
    // Now and then a client moves on, though nothing is wrong.
    if (random.chance(20)) this.leave();
    this.perform(this.#draws[random.pick(this.#kinds)](), (answer) => {
      if (answer !== undefined) state.saw(answer.revision, rowsOf(answer.result));
      this.next();
    });
  }
}

function rowsOf(result: Result): Parameters<ClientPorts['state']['saw']>[1] {
  if (result.kind === 'range') return result.rows;
  if (result.kind !== 'txn') return [];
  return result.results.flatMap((part) => (part.kind === 'range' ? part.rows : []));
}
