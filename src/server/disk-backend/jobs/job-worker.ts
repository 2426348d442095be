/** The script of a job thread. `hardware-crc.ts` guards the loading of addons, so it precedes LevelDB. */
import { defined } from '../../../base/assert.ts';
import { SerialQueue } from '../../../base/serial-queue.ts';
import { BboltCheck, type BboltFile } from '../../../bbolt/index.ts';
import { BackendSnapshot } from '../../../member/state-transfer/backend-snapshot.ts';
import { inChunks } from '../../../member/state-transfer/chunks.ts';
import { encodeRows } from '../../../member/state-transfer/row-stream.ts';
import { openSnapshot } from '../../../member/state-transfer/snapshot-file.ts';
import { membershipIn } from '../../../member/state-transfer/snapshot-membership.ts';
import { bucketSlices } from '../../../member/state-transfer/snapshot-rows.ts';
import { NodeFileSystem } from '../../platform/files/node-file-system.ts';
import { useHardwareCrc } from '../../platform/hardware-crc.ts';
import { collectNearLimit } from '../../platform/memory/limit-collector.ts';
import { reportLoaded, threadPort } from '../../platform/workers/thread-port.ts';
import { lowerThreadPriority } from '../../platform/workers/thread-priority.ts';
import { writeBackend } from '../database-writer.ts';
import { PackedBackend } from '../rows/packed-backend.ts';
import {
  type JobFailure,
  type JobMethods,
  type JobRequest,
  type JobResponse,
  PART_BYTES,
} from './job-messages.ts';

/** Added to the niceness of a thread that reads the backend, so that requests have priority. */
const NICENESS = 5;
/** The rows that one request checks. */
const CHECK_STEP_BYTES = 2 * 1024 * 1024;

const port = threadPort();
const requests = new SerialQueue();
const spares: ArrayBuffer[] = [];
let isClosed = false;
let backend: Promise<PackedBackend> | undefined;
let snapshot: BackendSnapshot | undefined;
/** Node closes the file when the thread exits. */
let imported: { readonly file: BboltFile; check?: BboltCheck } | undefined;
let parts: AsyncIterator<Uint8Array, void> | undefined;

const yieldTurn = (): Promise<void> => Promise.resolve();
const newPart = (): Uint8Array => new Uint8Array(spares.pop() ?? new ArrayBuffer(PART_BYTES));

const METHODS: JobMethods = {
  async openSnapshot(directory, format) {
    snapshot = await BackendSnapshot.open({ backend: await share(directory), yieldTurn }, format);
    parts = snapshot.chunks(PART_BYTES, newPart);
    const { facts, membership, sizeBytes } = snapshot;
    return { facts, membership, sizeBytes };
  },
  snapshotDigest: async () => opened(snapshot).digest(),
  exportBackend: async (directory, target) => writeBackend(await share(directory), target),
  async openFile(path) {
    const { file, facts } = openSnapshot(new NodeFileSystem(), path);
    imported = { file };
    const rows = encodeRows({ rows: (name) => bucketSlices(file, name) }, yieldTurn);
    parts = inChunks(rows, PART_BYTES, newPart);
    return facts;
  },
  async checkFileStep() {
    const check = (opened(imported).check ??= new BboltCheck(opened(imported).file));
    for (const end = check.rowBytes + CHECK_STEP_BYTES; check.rowBytes < end;)
      if (check.step(1) !== undefined) return check.rowBytes;
    return undefined;
  },
  fileMembership: async () => membershipIn(opened(imported).file),
  async nextPart(spare) {
    if (spare !== undefined) spares.push(spare);
    return (await opened(parts).next()).value ?? undefined;
  },
};

useHardwareCrc();
collectNearLimit();
port.on('message', (request: JobRequest) => {
  if (request === 'close') close();
  else void requests.run(() => (isClosed ? undefined : serve(request.method, request.args)));
});
reportLoaded();

async function serve(method: keyof JobMethods, args: unknown[]): Promise<void> {
  try {
    const result: unknown = await Reflect.apply(METHODS[method], undefined, args);
    const isPart = method === 'nextPart' && result instanceof Uint8Array;
    const transferred = isPart ? [result.buffer as ArrayBuffer] : [];
    if (!isClosed) port.postMessage({ result } satisfies JobResponse, transferred);
  } catch (error) {
    const { name, message, code, path } = error as JobFailure;
    if (!isClosed)
      port.postMessage({ failure: { name, message, code, path } } satisfies JobResponse);
  }
}

function share(directory: string): Promise<PackedBackend> {
  lowerThreadPriority(NICENESS);
  backend = PackedBackend.open(directory, 'shared');
  return backend;
}

function close(): void {
  isClosed = true;
  port.close();
  // Reads in flight now fail, which unwinds the request that awaits them.
  backend?.then((shared) => shared.close()).catch(() => undefined);
}

function opened<T>(value: T | undefined): T {
  return defined(value, 'a job must be opened before its other requests');
}
