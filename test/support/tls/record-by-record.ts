/** A connection that delivers what a TLS client sends one record at a time, as a network may. */
import { connect } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';

const HEADER_BYTES = 5;

export function recordByRecord(port: number): Duplex {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true });
  let rest = Buffer.alloc(0);
  async function send(bytes: Buffer): Promise<void> {
    rest = Buffer.concat([rest, bytes]);
    while (rest.length >= HEADER_BYTES && rest.length >= HEADER_BYTES + rest.readUInt16BE(3)) {
      const record = rest.subarray(0, HEADER_BYTES + rest.readUInt16BE(3));
      rest = rest.subarray(record.length);
      await new Promise((written) => socket.write(record, written));
      // The server is in this process, and reads in the poll phase between two turns.
      await nextTurn();
      await nextTurn();
    }
  }
  const stream = new Duplex({
    read: () => undefined,
    write: (bytes: Buffer, _encoding, done) => void send(bytes).then(() => done()),
    destroy: (error, done) => {
      socket.destroy();
      done(error);
    },
  });
  socket.on('data', (bytes) => stream.push(bytes));
  socket.on('error', () => undefined).on('close', () => stream.destroy());
  return stream;
}
