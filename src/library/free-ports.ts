/**
 * Finds ports for members. A URL has to be known before its member starts, and a stopped member
 * needs its ports again, so port 0 would not do: the kernel hands such ports to any outgoing
 * connection as soon as they are free.
 */
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';
import { listenError } from '../server/net/listen-on.ts';

export const LOOPBACK = '127.0.0.1';

/** Below the ephemeral ports of Linux, macOS and Windows, and above those that `fetch` blocks. */
const FIRST_PORT = 11_000;
export const END_PORT = 22_000;
const ATTEMPTS = 100;

/** The ports of this process's members, including stopped ones. */
const reserved = new Set<number>();

/** The caller must release the port. Rejects with ListenError. */
export async function reservePort(): Promise<number> {
  for (let attempts = 1; ; attempts++) {
    const port = randomInt(FIRST_PORT, END_PORT);
    if (reserved.has(port)) continue;
    reserved.add(port);
    const error = await probe(port);
    if (error === undefined) return port;
    reserved.delete(port);
    // Windows denies access to the port ranges that it has reserved for Hyper-V.
    if (!['EADDRINUSE', 'EACCES'].includes(error.code ?? '') || attempts >= ATTEMPTS)
      throw listenError(`${LOOPBACK}:${port}`, error);
  }
}

export function releasePort(port: number): void {
  reserved.delete(port);
}

function probe(port: number): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).once('error', resolve);
    server.listen(port, LOOPBACK, () => server.close(() => resolve(undefined)));
  });
}
