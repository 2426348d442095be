/**
 * The standard output and error of a process. A Go program dies of SIGPIPE at its first write to a closed
 * pipe. Here that is only noted, so that a server keeps serving, and a command can finish its changes.
 */

type Stream = NodeJS.WriteStream;

/** The first failed write of each stream. */
const failures = new Map<Stream, NodeJS.ErrnoException>();

function note(stream: Stream, error: Error | null): void {
  if (error !== null && !failures.has(stream)) failures.set(stream, error);
}

/** Without this, a write to a closed pipe or terminal is an uncaught exception. */
export function catchOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr])
    stream.on('error', (error) => note(stream, error));
}

export function writeTo(stream: Stream, text: string): void {
  // Queued strings are later joined, which fails above 2 GiB. Buffers are not.
  stream.write(Buffer.from(text));
  // The event comes only in the next tick.
  note(stream, stream.errored);
}

/** Why the standard output takes no more, if so. */
export function outputFailure(): Error | undefined {
  return failures.get(process.stdout);
}

export function hasBrokenPipe(): boolean {
  return failures.values().some(({ code }) => code === 'EPIPE');
}

/** Calls `done` once a slow reader, such as a pager, has taken the queued output, or has gone. */
export function whenOutputTaken(done: () => void): void {
  const { stdout } = process;
  if (stdout.writableLength === 0 || outputFailure() !== undefined) return done();
  stdout.write('', (error) => {
    note(stdout, error ?? null);
    done();
  });
}
