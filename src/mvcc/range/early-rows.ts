/**
 * Sends the rows of a long range while it is read, so that a few reused pages serve a response of any
 * size. The message's length comes first, and the index has it: it knows the length of every row.
 */
import type { RangeOutlet } from '../ports.ts';
import type { RangeScan } from './range-scan.ts';

/** A response of up to this size is sent whole. It may be compressed, and needs no second walk of its keys. */
export const WHOLE_BYTES_MAX: number = 2 * 1024 * 1024;
/** Each part costs a round trip to a connection thread, so slices of short rows are combined. */
const PART_BYTES_MIN = 256 * 1024;

export interface EarlyRowsPorts {
  /** Whether the range may still depend on its client's pace. */
  mayContinue(): boolean;
  nextSlice(): Promise<void>;
  /** Called when the range holds no rows, and begins to wait for its client. */
  onWait(): void;
}

export class EarlyRows {
  readonly #scan: RangeScan;
  readonly #outlet: RangeOutlet;
  readonly #ports: EarlyRowsPorts;
  #hasBegun = false;
  #isSending = true;

  constructor(scan: RangeScan, outlet: RangeOutlet, ports: EarlyRowsPorts) {
    this.#scan = scan;
    this.#outlet = outlet;
    this.#ports = ports;
  }

  /**
   * To be called between two slices. Once it resolves to false, it always does: the rest
   * of the response is then collected, and spooled if necessary, like a whole one.
   */
  async send(): Promise<boolean> {
    return (this.#isSending &&= await this.#send());
  }

  async #send(): Promise<boolean> {
    const scan = this.#scan;
    if (!this.#ports.mayContinue()) return false;
    if (this.#hasBegun ? scan.bytesHeld < PART_BYTES_MIN : scan.bytes <= WHOLE_BYTES_MAX)
      return true;
    this.#hasBegun ||= await this.#begin();
    if (!this.#hasBegun) return false;
    const isRead = this.#outlet.send(scan.takeRows());
    this.#ports.onWait();
    return isRead;
  }

  async #begin(): Promise<boolean> {
    const steps = this.#scan.outline();
    for (; this.#ports.mayContinue(); await this.#ports.nextSlice()) {
      const step = steps.next();
      if (step.done === true) return step.value !== undefined && this.#outlet.begin(step.value);
    }
    return false;
  }
}
