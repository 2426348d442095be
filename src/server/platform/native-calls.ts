/**
 * Keeps a worker thread from being terminated inside an addon. Node-API calls fail from then on, and
 * an addon may abort the whole process at such a failure. Node also terminates all threads at exit.
 *
 * The thread sets `BUSY` and then reads `STOPPING`. Its parent sets `STOPPING` and then reads `BUSY`.
 * So either the parent waits for the call to return, or the thread does not make the call.
 */
import { getEnvironmentData, setEnvironmentData, type Worker } from 'node:worker_threads';

const FLAGS_KEY = 'etcd-ts native calls';
const [BUSY, STOPPING] = [0, 1];
/** A call that takes longer waits for a hung disk, and must not hold up the other exit listeners. */
const EXIT_WAIT_MS = 5000;

/** Undefined in a thread that {@link newGuardedThread} has not made. */
const ownFlags = getEnvironmentData(FLAGS_KEY) as Int32Array | undefined;
/** This thread's native calls that have not returned. */
let calls = 0;
/** The flags of this thread's running children. */
const children = new Map<Worker, Int32Array>();

// Loading an addon runs its code too.
if (ownFlags !== undefined) process.dlopen = guardNative(process.dlopen.bind(process));

/** Wraps a function that calls an addon. In a thread that is being stopped, the call never begins. */
export function guardNative<Args extends unknown[], Result>(
  call: (...args: Args) => Result,
): (...args: Args) => Result {
  if (ownFlags === undefined) return call;
  return (...args) => {
    enter(ownFlags);
    try {
      return call(...args);
    } finally {
      leave(ownFlags);
    }
  };
}

/** {@link guardNative} for a function whose last argument is a callback, which the addon calls later. */
export function guardNativeAsync(call: (...args: unknown[]) => void): (...args: unknown[]) => void {
  if (ownFlags === undefined) return call;
  return guardNative((...args) => {
    const done = args.pop() as (...results: unknown[]) => void;
    call(...args, (...results: unknown[]) => {
      // The callback returns into the addon.
      setImmediate(leave, ownFlags);
      done(...results);
    });
    enter(ownFlags);
  });
}

function enter(flags: Int32Array): void {
  if (calls++ > 0) return;
  Atomics.store(flags, BUSY, 1);
  if (Atomics.load(flags, STOPPING) === 0) return;
  markIdle(flags);
  // Termination interrupts this wait.
  for (;;) Atomics.wait(flags, STOPPING, 1);
}

function leave(flags: Int32Array): void {
  if (--calls === 0) markIdle(flags);
}

function markIdle(flags: Int32Array): void {
  Atomics.store(flags, BUSY, 0);
  if (Atomics.load(flags, STOPPING) === 1) Atomics.notify(flags, BUSY);
}

/** Runs `create`, and shares the flags with the thread that it returns. */
export function newGuardedThread(create: () => Worker): Worker {
  const flags = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  setEnvironmentData(FLAGS_KEY, flags);
  try {
    const worker = create();
    if (children.size === 0) process.on('exit', awaitNativeCalls);
    children.set(worker, flags);
    return worker.once('exit', () => {
      markIdle(flags);
      children.delete(worker);
      if (children.size === 0) process.off('exit', awaitNativeCalls);
    });
  } finally {
    // Deletes the entry, which a host program's own threads would otherwise inherit.
    setEnvironmentData(FLAGS_KEY, undefined as never);
  }
}

/** Terminates a thread as soon as it is outside native code. Resolves when it has exited. */
export async function stopThread(worker: Worker): Promise<void> {
  const flags = children.get(worker);
  if (flags === undefined) return;
  Atomics.store(flags, STOPPING, 1);
  // The wait does not keep the process alive.
  worker.ref();
  while (Atomics.load(flags, BUSY) === 1) await Atomics.waitAsync(flags, BUSY, 1).value;
  await worker.terminate();
}

function awaitNativeCalls(): void {
  for (const flags of children.values()) Atomics.store(flags, STOPPING, 1);
  for (const flags of children.values()) Atomics.wait(flags, BUSY, 1, EXIT_WAIT_MS);
}
