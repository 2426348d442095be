/**
 * For `node --require` in a member, where it runs in every thread. On SIGUSR2, which the member
 * ignores, each thread collects its garbage and reports its heap. The main thread then writes the
 * sums and glibc's `mallinfo2` to `$SOAK_PROBE_DIR/<pid>`. A blocked thread is left out.
 */
const { renameSync, writeFileSync } = process.getBuiltinModule('node:fs');
const v8 = process.getBuiltinModule('node:v8');
const threads = process.getBuiltinModule('node:worker_threads');

const REPORTS_WAIT_MS = 10_000;
const MALLINFO_FIELDS =
  'arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks fordblks keepcost';

type Heap = Record<'used_heap_size' | 'total_physical_size' | 'external_memory', number>;
type Mallinfo = () => Record<'uordblks' | 'hblkhd' | 'fordblks', number>;

const channel = new threads.BroadcastChannel('memory probe');
let workerCount = 0;
let collect: (() => void) | undefined;
let mallinfo2: Mallinfo | undefined;

function measureHeap(): Heap {
  collect ??= process.getBuiltinModule('node:vm').runInNewContext('gc') as () => void;
  // The second collection waits until the buffers that died in the first are freed.
  collect();
  collect();
  return v8.getHeapStatistics();
}

function loadMallinfo(): Mallinfo {
  const koffi = require(`@koromix/koffi-linux-${process.arch}`);
  koffi.struct(
    'Mallinfo',
    Object.fromEntries(MALLINFO_FIELDS.split(' ').map((name) => [name, 'size_t'])),
  );
  return koffi.load('libc.so.6').func('Mallinfo mallinfo2()');
}

function writeReport(workers: readonly Heap[]): void {
  const main = measureHeap();
  const { uordblks, hblkhd, fordblks } = (mallinfo2 ??= loadMallinfo())();
  const mib = (bytes: number): number => Number((bytes / 2 ** 20).toFixed(1));
  const sum = (field: keyof Heap): number =>
    mib(workers.reduce((bytes, heap) => bytes + heap[field], main[field]));
  const report = {
    threads: workerCount + 1,
    threadsLeftOut: workerCount - workers.length,
    mainHeapUsed: mib(main.used_heap_size),
    heapUsed: sum('used_heap_size'),
    heapCommitted: sum('total_physical_size'),
    external: sum('external_memory'),
    mallocUsed: mib(uordblks + hblkhd),
    mallocFree: mib(fordblks),
  };
  const path = `${process.env['SOAK_PROBE_DIR']}/${process.pid}`;
  writeFileSync(`${path}.tmp`, JSON.stringify(report));
  renameSync(`${path}.tmp`, path);
}

if (threads.isMainThread) {
  v8.setFlagsFromString('--expose-gc');
  process.on('worker', (worker) => {
    workerCount++;
    worker.once('exit', () => workerCount--);
  });
  process.on('SIGUSR2', () => {
    const workers: Heap[] = [];
    const timer = setTimeout(writeReport, REPORTS_WAIT_MS, workers);
    channel.onmessage = (message) => {
      if (workers.push((message as { data: Heap }).data) < workerCount) return;
      clearTimeout(timer);
      writeReport(workers);
    };
    channel.postMessage('measure');
  });
} else {
  channel.onmessage = (message) => {
    if ((message as { data: unknown }).data === 'measure') channel.postMessage(measureHeap());
  };
}
channel.unref();
