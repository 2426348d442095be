/**
 * Looks up the addresses of hosts to connect to, so that one host's slow lookup delays no other.
 *
 * A system lookup occupies a thread of libuv's pool, for ten seconds if the name server does not
 * respond. libuv runs only two at a time, which leaves two threads for disk I/O, and queues the
 * rest. Concurrent lookups of one host are therefore shared, and a lookup that would be queued is
 * also made without the pool.
 */
import { type LookupAddress, type LookupOptions, lookup } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { directLookup } from './direct-lookup.ts';

/** Half of libuv's default pool. */
const SYSTEM_LOOKUPS_MAX = 2;
/** A system lookup that takes longer may be waiting for a pool that a hung disk occupies. */
export const SYSTEM_LOOKUP_WAIT_MS = 500;

type LookupCallback = Parameters<LookupFunction>[2];
type Lookup = (name: string, options: LookupOptions, callback: LookupCallback) => void;

/** Wraps `lookupOnce` so that concurrent identical lookups share one call (singleflight). */
export function shared(lookupOnce: Lookup): LookupFunction {
  const waiting = new Map<string, LookupCallback[]>();
  return (name, options, callback) => {
    const key = JSON.stringify([name, options]);
    const others = waiting.get(key);
    if (others !== undefined) {
      others.push(callback);
      return;
    }
    const all = [callback];
    waiting.set(key, all);
    lookupOnce(name, options, (error, address, family) => {
      waiting.delete(key);
      for (const waiter of all) waiter(error, address, family);
    });
  };
}

/**
 * Uses `system`, and also `direct` if the system lookup may have to wait for a thread. The first
 * success wins. A failure of `direct` is ignored, since the system has more sources of names.
 */
export function withBypass(system: Lookup, direct: Lookup): LookupFunction {
  let inFlight = 0;
  const sharedDirect = shared(direct);
  const sharedSystem = shared((name, options, callback) => {
    inFlight++;
    system(name, options, (...result) => {
      inFlight--;
      callback(...result);
    });
  });
  return (name, options, callback) => {
    let isDone = false;
    const finish: LookupCallback = (...result) => {
      if (isDone) return;
      isDone = true;
      clearTimeout(timer);
      callback(...result);
    };
    let bypassed: Promise<void> | undefined;
    const bypass = (): void => {
      clearTimeout(timer);
      bypassed = new Promise((resolve) => {
        sharedDirect(name, options, (error, address, family) => {
          if (error === null) finish(null, address, family);
          resolve();
        });
      });
    };
    const timer = setTimeout(bypass, SYSTEM_LOOKUP_WAIT_MS).unref();
    // Unlike Go, the system finds no name with a final dot in `/etc/hosts`, so its failure is not final.
    const isAbsolute = name.endsWith('.');
    sharedSystem(name, options, (...result) => {
      if (result[0] === null || !isAbsolute || bypassed === undefined) finish(...result);
      else void bypassed.then(() => finish(...result));
    });
    if (inFlight > SYSTEM_LOOKUPS_MAX || isAbsolute) bypass();
  };
}

export const sharedLookup: LookupFunction = withBypass(lookup, directLookup());

/** All addresses of a name; rejects when there are none. */
export function addressesOf(name: string): Promise<readonly string[]> {
  return new Promise((resolve, reject) => {
    sharedLookup(name, { all: true }, (error, found) => {
      if (error !== null) reject(error);
      else resolve((found as readonly LookupAddress[]).map(({ address }) => address));
    });
  });
}
