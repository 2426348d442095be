import type { ServiceMethod, ServiceTable } from '../../../grpc/index.ts';
import type { AdmissionOptions } from '../admission-checks.ts';
import type { ThreadPorts } from './fast-path.ts';
import {
  MainThreadMethod,
  PUT_PATH,
  RANGE_PATH,
  type UnaryHandler,
} from './main-thread-methods.ts';
import { ThreadPuts } from './thread-puts.ts';
import type { ThreadReads } from './thread-reads.ts';

/**
 * Builds the service table that a connection thread's clients see. Range and Put take the fast
 * paths, all other methods are forwarded, and the internal {@link MainThreadMethod}s are removed.
 */
export function threadTable(
  reads: ThreadReads,
  options: AdmissionOptions,
  ports: ThreadPorts,
): ServiceTable {
  const puts = new ThreadPuts(options, ports);
  const table = new Map<string, ServiceMethod>(ports.main.table);
  const serve = (path: string, handler: UnaryHandler): void =>
    void table.set(path, { kind: 'unary', handler });
  for (const path of Object.values(MainThreadMethod)) table.delete(path);
  // Any other unary call may be a write, and must not overtake the puts in the open bundle.
  for (const [path, method] of table) {
    if (method.kind !== 'unary') continue;
    serve(path, (call, bytes) => {
      puts.send();
      method.handler(call, bytes);
    });
  }
  serve(RANGE_PATH, (call, bytes) => reads.range(call, bytes));
  serve(PUT_PATH, (call, bytes) => puts.put(call, bytes));
  return table;
}
