/** Writes keys, and reads them linearizably. */
import { oneKey } from '../check/span.ts';
import { TimedClient } from './timed-client.ts';

export const PUT_PERMILLE = 700;

export class KeyClient extends TimedClient {
  protected act(): void {
    const { random, state } = this.ports;
    const key = random.pick(state.keys);
    this.send(
      random.chance(PUT_PERMILLE)
        ? { kind: 'put', key, value: state.freshValue(), lease: 0n }
        : { kind: 'range', span: oneKey(key), revision: 0, isSerializable: false },
    );
    this.next();
  }
}
