/** The one function of Node that the core imports. The core is checked without Node's types. */
declare module 'node:zlib' {
  export function crc32c(data: Uint8Array, value?: number): number;
}
