/** Functions of the C library that Node lacks, called through Koffi's addon, which is optional. */
import { requirePackage } from './installed-files.ts';

/** The part of Koffi's addon that is used here. */
interface Koffi {
  load(library: string): { func(declaration: string): LibcFunction };
  address(bytes: Uint8Array): bigint;
}

export interface LibcFunction {
  (...args: (number | ArrayBufferView)[]): number;
  /** Calls the function in the thread pool. */
  async(...args: [...number[], (error: unknown, result: number) => void]): void;
}

let koffi: Koffi | undefined;
const functions = new Map<string, LibcFunction | undefined>();

/** The function with this C declaration; undefined if it, the library or the addon is missing. */
export function libcFunction(declaration: string): LibcFunction | undefined {
  if (!functions.has(declaration)) functions.set(declaration, load(declaration));
  return functions.get(declaration);
}

/** The address of `bytes` in memory, for a function that {@link libcFunction} has returned. */
export function addressOf(bytes: Uint8Array): bigint {
  return (koffi as Koffi).address(bytes);
}

function load(declaration: string): LibcFunction | undefined {
  try {
    koffi ??= requirePackage('koffi') as Koffi;
    return koffi.load('libc.so.6').func(declaration);
  } catch {
    return undefined;
  }
}
