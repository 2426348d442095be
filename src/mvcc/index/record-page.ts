/**
 * A page of fixed-size records whose fields are contiguous. Random access then costs one CPU cache
 * miss per record, where a separate array per column would cost one per field.
 */
export class RecordPage {
  /** The page as 64-bit numbers, for the first fields of each record. */
  protected readonly numbers: Float64Array;
  /** The page as 32-bit words, for the fields that follow the 64-bit ones. */
  protected readonly words: Uint32Array;

  /** `recordBytes` is a multiple of 8. */
  constructor(records: number, recordBytes: number) {
    const buffer = new ArrayBuffer(records * recordBytes);
    this.numbers = new Float64Array(buffer);
    this.words = new Uint32Array(buffer);
  }
}
