/** Runs the relays of `DistantLinks`: each message names a port, and gets that of its relay. */
import { parentPort, workerData } from 'node:worker_threads';
import { PeerLinks } from '../../test/support/faults/peer-links.ts';

const links = new PeerLinks();
links.delayMs = (workerData as number) / 2;
parentPort?.on('message', (port: number) => {
  void links.relay(port).then((relayPort) => parentPort?.postMessage([port, relayPort]));
});
