/**
 * Loads the values that the next operation of a write will read, so that it does not block. Each
 * method returns undefined if the operation can run now, and otherwise the steps that must precede it.
 */
import type { Steps } from '../../base/steps.ts';
import type { PutRequest } from '../../pb/index.ts';
import { NO_SLOT, type Slot } from '../key-index.ts';
import type { RevisionState } from '../revision-state.ts';
import type { StorePorts } from '../store-ports.ts';
import type { StoredValues } from '../stored-values.ts';

export class PreviousValues {
  readonly #ports: StorePorts;
  readonly #values: StoredValues;
  readonly #revisions: RevisionState;

  constructor(ports: StorePorts, values: StoredValues, revisions: RevisionState) {
    this.#ports = ports;
    this.#values = values;
    this.#revisions = revisions;
  }

  forPut(
    { key, prevKv, ignoreValue, ignoreLease }: PutRequest,
    isAwaited: boolean,
  ): Steps | undefined {
    return this.forKey(key, ignoreValue || ignoreLease || (prevKv && isAwaited));
  }

  /** Unless the request `needsValue`, only a watcher with `prev_kv` can. */
  forKey(key: Uint8Array, needsValue: boolean): Steps | undefined {
    if (!needsValue && !this.#isWatched(key)) return undefined;
    const slot = this.#ports.index.find(key);
    return slot === NO_SLOT ? undefined : this.forSlots([slot], 0, true);
  }

  /** For `slots[at]`. If that must be read, the following ones are read with it. */
  forSlots(slots: readonly Slot[], at: number, needsValues: boolean): Steps | undefined {
    const [slot, { current }] = [slots[at] as Slot, this.#revisions];
    const isNeeded = (one: Slot): boolean =>
      needsValues || this.#isWatched(this.#ports.index.key(one));
    if (this.#values.missOf(slot, current) === undefined || !isNeeded(slot)) return undefined;
    return this.#values.load(slots.slice(at).filter(isNeeded), current);
  }

  #isWatched(key: Uint8Array): boolean {
    return this.#ports.sink.interest(key) === 'event-with-prev';
  }
}
