/**
 * Writes the log to systemd's journal, for `--log-outputs=systemd/journal`. Etcd sends a datagram for
 * each line, which Node cannot. So the lines go by a stream of our own, as systemd gives one to each
 * service for its stdout: the journal takes the first lines for a head, and `<6>` before a line for its
 * priority.
 */
import { writeSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { basename } from 'node:path';
import { messageOf } from '../../../base/error-text.ts';
import { descriptorOf } from '../socket-descriptor.ts';
import { LogOutputError, PipeOutput } from './logger-outputs.ts';

const JOURNAL_SOCKET = '/run/systemd/journal/stdout';

/** Priorities of syslog for the levels of a line. */
const PRIORITIES: Readonly<Record<string, number>> = {
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  fatal: 2,
};
const PRIORITY_DEFAULT = 6;

/** The level in a line, which is JSON or has its columns separated by tabs. */
const LEVEL = /^(?:\{"level":"|[^\t]*\t)(\w+)/;

/** Our name in the journal: the one that this program was started by. */
const identifier = basename(process.argv[1] ?? 'etcd-ts', '.js');

/**
 * Connects to the journal, and resolves with a function that writes a line to it. Once the journal is
 * gone, lines go to stderr, as with etcd. Rejects with LogOutputError if there is no journal.
 */
export async function openJournal(path: string = JOURNAL_SOCKET): Promise<(line: string) => void> {
  const socket = await connected(path);
  const stderr = new PipeOutput((rest) => writeSync(process.stderr.fd, rest));
  const journal = new PipeOutput((rest) => writeSync(descriptorOf(socket), rest));
  // Name, unit, default priority; whether lines have a priority, and whether they are passed on to
  // syslog, the kernel's log and the console.
  journal.write(Buffer.from(`${identifier}\n\n${PRIORITY_DEFAULT}\n1\n0\n0\n0\n`));
  return (line) => {
    if (socket.destroyed) stderr.write(Buffer.from(line));
    else journal.write(Buffer.from(withPriority(line)));
  };
}

function connected(path: string): Promise<Socket> {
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

/** Text with line feeds in it is several entries of the journal: each gets the priority. */
function withPriority(line: string): string {
  const level = LEVEL.exec(line)?.[1] ?? '';
  const prefix = `<${PRIORITIES[level] ?? PRIORITY_DEFAULT}>`;
  return `${prefix}${line.slice(0, -1).replaceAll('\n', `\n${prefix}`)}\n`;
}
