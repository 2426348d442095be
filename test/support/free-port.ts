/** TCP ports for the servers of a test, which no test that runs at the same time is given. */
import { createServer, type Server } from 'node:net';
import { END_PORT } from '../../src/library/free-ports.ts';

/**
 * Above the ports that the library picks at random, below the ephemeral range, and between the ports
 * that compose.yaml publishes.
 */
const PORT_FIRST = END_PORT + 400;
const BLOCK_PORTS = 64;
const BLOCKS = 150;

const unused: number[] = [];
let claiming: Promise<void> | undefined;

/**
 * A port that nobody listens on. That alone is not enough: a port is also silent before its member
 * starts and during a restart. So each test process claims whole blocks of ports, by listening on
 * the first port of a block until it exits, and hands out each port once.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = unused.shift();
    if (port === undefined) {
      claiming ??= claimBlock().finally(() => (claiming = undefined));
      await claiming;
      continue;
    }
    const probe = await listen(port);
    if (probe === undefined) continue;
    await new Promise((resolve) => probe.close(resolve));
    return port;
  }
}

async function claimBlock(): Promise<void> {
  for (let tries = 0; tries < BLOCKS; tries++) {
    const first = PORT_FIRST + ((process.pid + tries) % BLOCKS) * BLOCK_PORTS;
    const claim = await listen(first);
    if (claim === undefined) continue;
    claim.unref();
    for (let port = first + 1; port < first + BLOCK_PORTS; port++) unused.push(port);
    return;
  }
  throw new TypeError('no free block of ports');
}

function listen(port: number): Promise<Server | undefined> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}
