/** The script of the `import` thread. Its `workerData` is the path of a snapshot file. */
import { parentPort, workerData } from 'node:worker_threads';
import { BboltCheck } from '../../../bbolt/index.ts';
import { inChunks } from '../../snapshot/chunks.ts';
import { encodeRows } from '../../snapshot/row-stream.ts';
import { type OpenedSnapshot, openSnapshot } from '../../snapshot/snapshot-file.ts';
import { membershipIn } from '../../snapshot/snapshot-membership.ts';
import { bucketSlices } from '../../snapshot/snapshot-rows.ts';
import { collectNearLimit } from '../limit-collector.ts';
import { NodeFileSystem } from '../node-file-system.ts';
import type { ImportFailure, ImportRequest, ImportResults } from './import-thread-messages.ts';

/** The work of one request. */
const PART_BYTES = 2 * 1024 * 1024;

/** Node closes the file when the thread exits. */
let snapshot: OpenedSnapshot | undefined;
let check: BboltCheck | undefined;
let parts: AsyncIterator<Uint8Array, void> | undefined;
const spares: ArrayBuffer[] = [];

async function serve({ kind, spare }: ImportRequest): Promise<ImportResults[keyof ImportResults]> {
  snapshot ??= openSnapshot(new NodeFileSystem(), workerData as string);
  const { file, facts } = snapshot;
  switch (kind) {
    case 'open':
      return facts;
    case 'membership':
      return membershipIn(file);
    case 'checkStep':
      check ??= new BboltCheck(file);
      for (const end = check.rowBytes + PART_BYTES; check.rowBytes < end; )
        if (check.step(1) !== undefined) return check.rowBytes;
      return undefined;
    case 'rows':
      if (spare !== undefined) spares.push(spare);
      parts ??= inChunks(
        encodeRows({ rows: (name) => bucketSlices(file, name) }, () => Promise.resolve()),
        PART_BYTES,
        (bytes) => new Uint8Array(spares.pop() ?? new ArrayBuffer(bytes)),
      );
      return (await parts.next()).value as ImportResults['rows'];
  }
}

collectNearLimit();
parentPort?.on('message', (request: ImportRequest) => {
  serve(request)
    .then((result) =>
      parentPort?.postMessage({ result }, result instanceof Uint8Array ? [result.buffer] : []),
    )
    .catch((error: unknown) => {
      const { name, code, message } = error as ImportFailure;
      parentPort?.postMessage({ failure: { name, code, message } });
    });
});
parentPort?.postMessage('started');
