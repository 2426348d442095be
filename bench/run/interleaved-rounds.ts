/** Measures servers in turn, in the order A B, B A, A B, so that a drift of the machine hits all alike. */
import { blaming, type Server } from './servers.ts';
import type { ServerRounds } from './table.ts';

export interface Interleaved<Figures, Prepared = unknown> {
  readonly rounds: number;
  /** Called for each server when all are started, before the first round. */
  readonly prepare?: (server: Server) => Promise<Prepared>;
  readonly measure: (server: Server, round: number, prepared: Prepared) => Promise<Figures>;
}

/** Starts the servers, measures them, and ends them. Throws BenchError, which names the server. */
export async function interleavedRounds<Figures, Prepared>(
  starts: readonly (() => Promise<Server>)[],
  { rounds: count, prepare, measure }: Interleaved<Figures, Prepared>,
): Promise<ServerRounds<Figures>[]> {
  const candidates: { server: Server; rounds: Figures[]; prepared?: Prepared | undefined }[] = [];
  try {
    for (const start of starts) candidates.push({ server: await start(), rounds: [] });
    for (const candidate of candidates) {
      const { server } = candidate;
      candidate.prepared = await blaming(server, async () => prepare?.(server));
    }
    for (let round = 0; round < count; round++) {
      for (const { server, rounds, prepared } of inOrder(candidates, round)) {
        rounds.push(await blaming(server, () => measure(server, round, prepared as Prepared)));
      }
    }
    return candidates.map(({ server: { name, version }, rounds }) => ({
      server: name,
      version,
      rounds,
    }));
  } finally {
    await Promise.all(candidates.map(({ server }) => server.dispose()));
  }
}

/**
 * The same with a server of its own for each measurement, alone on the machine: for what leaves its
 * mark on a process, or is more than the machine holds twice.
 */
export async function separateRounds<Figures>(
  starts: readonly (() => Promise<Server>)[],
  { rounds: count, measure }: Pick<Interleaved<Figures>, 'rounds' | 'measure'>,
): Promise<ServerRounds<Figures>[]> {
  const columns: { server: string; version: string | undefined; rounds: Figures[] }[] = [];
  for (let round = 0; round < count; round++) {
    for (const [index, start] of inOrder([...starts.entries()], round)) {
      const server = await start();
      const { name, version } = server;
      const column = (columns[index] ??= { server: name, version, rounds: [] });
      try {
        column.rounds.push(await blaming(server, () => measure(server, round, undefined)));
      } finally {
        await server.dispose();
      }
    }
  }
  return columns;
}

/**
 * A new server for each measurement, and `parallel` rounds of all servers at the same time. No
 * server starts or stops during a measurement, since that takes much more CPU than a light load.
 */
export async function batchedRounds<Figures>(
  starts: readonly (() => Promise<Server>)[],
  options: { rounds: number; parallel: number; measure: (server: Server) => Promise<Figures> },
): Promise<ServerRounds<Figures>[]> {
  const columns: { server: string; version: string | undefined; rounds: Figures[] }[] = [];
  for (let left = options.rounds; left > 0; left -= options.parallel) {
    const batch = Array.from({ length: Math.min(left, options.parallel) }, () => starts).flat();
    const servers: Server[] = [];
    try {
      await settled(batch.map(async (start, at) => (servers[at] = await start())));
      await settled(
        servers.map(async (server, at) => {
          const { name, version } = server;
          const column = (columns[at % starts.length] ??= { server: name, version, rounds: [] });
          column.rounds.push(await blaming(server, () => options.measure(server)));
        }),
      );
    } finally {
      await Promise.all(servers.flatMap((server) => server.dispose()));
    }
  }
  return columns;
}

/** Like `Promise.all`, but a failure waits for the others. */
async function settled<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}

function inOrder<T>(candidates: readonly T[], round: number): readonly T[] {
  return round % 2 === 0 ? candidates : candidates.toReversed();
}
