/**
 * Writes the log to the systemd journal, for `--log-outputs=systemd/journal`. etcd sends a datagram
 * per line, but Node has no Unix datagram sockets. This uses journald's stdout stream protocol
 * instead: a header, then log lines with a priority prefix such as `<6>`.
 */
import { writeSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { basename } from 'node:path';
import { messageOf } from '../../../base/error-text.ts';
import { descriptorOf } from '../socket-descriptor.ts';
import { LogOutputError, PipeOutput } from './logger-outputs.ts';

const JOURNAL_SOCKET = '/run/systemd/journal/stdout';

/** Syslog priorities by log level. */
const PRIORITIES: Readonly<Record<string, number>> = {
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  fatal: 2,
};
const PRIORITY_DEFAULT = 6;

/** Extracts the level from a line in JSON or console format. */
const LEVEL = /^(?:\{"level":"|[^\t]*\t)(\w+)/;

/** The syslog identifier: the name that this program was invoked as. */
const identifier = basename(process.argv[1] ?? 'etcd-ts', '.js');

/**
 * Connects to the journal, and resolves with a function that writes a line to it. Once the journal is
 * gone, lines go to stderr, as with etcd. Rejects with LogOutputError if there is no journal.
 */
export async function openJournal(path: string = JOURNAL_SOCKET): Promise<(line: string) => void> {
  const socket = await connectJournal(path);
  const stderr = new PipeOutput((rest) => writeSync(process.stderr.fd, rest));
  const journal = new PipeOutput((rest) => writeSync(descriptorOf(socket), rest));
  // The header: identifier, unit, default priority, whether lines have a priority prefix, and
  // whether to forward them to syslog, kmsg and the console.
  journal.write(Buffer.from(`${identifier}\n\n${PRIORITY_DEFAULT}\n1\n0\n0\n0\n`));
  return (line) => {
    if (socket.destroyed) stderr.write(Buffer.from(line));
    else journal.write(Buffer.from(withPriority(line)));
  };
}

function connectJournal(path: string): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ path });
    socket.once('connect', () => {
      socket.unref();
      resolve(socket);
    });
    // Later errors only close the socket.
    socket.on('error', (error) => {
      reject(new LogOutputError(`can't find journal (${messageOf(error)})`, error));
    });
  });
}

/** The journal makes an entry of each line of a multi-line message, so each needs the prefix. */
function withPriority(line: string): string {
  const level = LEVEL.exec(line)?.[1] ?? '';
  const prefix = `<${PRIORITIES[level] ?? PRIORITY_DEFAULT}>`;
  return `${prefix}${line.slice(0, -1).replaceAll('\n', `\n${prefix}`)}\n`;
}
