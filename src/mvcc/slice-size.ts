/** A slice ends with the row at which its values, in memory or on disk, reach this size. */
export const SLICE_BYTES_MAX: number = 1024 * 1024;
