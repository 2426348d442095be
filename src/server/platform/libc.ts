/** Functions of the C library that Node lacks, called through Koffi's addon for Linux. */
import { getSystemErrorMessage } from 'node:util';
import { defined } from '../../base/assert.ts';
import { requirePackage } from './installed-files.ts';
import { guardNative, guardNativeAsync } from './native-calls.ts';

/** The part of Koffi's addon that is used here. */
interface Koffi {
  errno(): number;
  load(library: string): { func(declaration: string): CFunction & { async: CFunction } };
}

type CFunction = (...args: unknown[]) => unknown;

export interface LibcFunction {
  (...args: (number | ArrayBufferView)[]): number;
  /** Calls the function in the thread pool. */
  async(...args: [...number[], (error: unknown, result: number) => void]): void;
}

let koffi: Koffi | undefined;
const functions = new Map<string, CFunction | undefined>();

/** The function with this C declaration; undefined if it, the library or the addon is missing. */
export function libcFunction(declaration: string): LibcFunction | undefined {
  return libraryFunction('libc.so.6', declaration) as LibcFunction | undefined;
}

/** {@link libcFunction} for any library and signature. */
export function libraryFunction(library: string, declaration: string): CFunction | undefined {
  if (!functions.has(declaration))
    functions.set(declaration, guardNative(load)(library, declaration));
  return functions.get(declaration);
}

/** Describes the `errno` of this thread's last synchronous call, which must have failed. */
export function lastErrorText(): string {
  const addon = defined(koffi, 'a C function must have been called');
  return getSystemErrorMessage(-guardNative(() => addon.errno())());
}

function load(library: string, declaration: string): CFunction | undefined {
  try {
    koffi ??= requirePackage('koffi') as Koffi;
    const call = koffi.load(library).func(declaration);
    const guarded = guardNative(call);
    return guarded === call
      ? call
      : Object.assign(guarded, { async: guardNativeAsync(call.async) });
  } catch {
    return undefined;
  }
}
