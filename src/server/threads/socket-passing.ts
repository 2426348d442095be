/**
 * Passes accepted sockets to another thread, as file descriptors over a Unix socket (SCM_RIGHTS).
 * Node's public API does this only between processes, so this file uses the internal libuv handles,
 * through `process.binding`. The README of this directory has the alternatives.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, Socket, type SocketConstructorOpts } from 'node:net';
import { descriptorOf } from '../platform/socket-descriptor.ts';

interface HandleRequest {
  oncomplete: () => void;
}

/** A libuv pipe in IPC mode, which can carry descriptors. Methods return 0 or an error code. */
interface PassingPipe {
  open(descriptor: number): number;
  unref(): void;
  writeLatin1String(request: HandleRequest, text: string, passed: unknown): number;
  /** The handle that arrived with the current read, if any. */
  pendingHandle: unknown;
}

interface Bindings {
  pipe_wrap: { Pipe: new (type: number) => PassingPipe; constants: { IPC: number } };
  stream_wrap: { WriteWrap: new () => HandleRequest };
}

function binding<Name extends keyof Bindings>(name: Name): Bindings[Name] {
  return (process as unknown as { binding(name: Name): Bindings[Name] }).binding(name);
}

function passingPipe(): PassingPipe {
  const { Pipe, constants } = binding('pipe_wrap');
  return new Pipe(constants.IPC);
}

function socketOn(handle: unknown, options: SocketConstructorOpts = {}): Socket {
  return new Socket({ ...options, handle } as SocketConstructorOpts);
}

/** Whether sockets can be passed: this needs Linux, and a Node that exposes the bindings. */
export function canPassSockets(): boolean {
  try {
    const parts = [binding('pipe_wrap').Pipe, binding('stream_wrap').WriteWrap];
    return process.platform === 'linux' && parts.every((part) => typeof part === 'function');
  } catch {
    return false;
  }
}

/**
 * The abstract Unix socket over which a thread receives its connections. It has no file
 * permissions, so any local process can connect to `address`. The thread authenticates by sending
 * `secret`.
 */
export interface HandoffSocket {
  readonly address: string;
  readonly secret: string;
}

/**
 * Two handles per thread that share one descriptor, kept reachable for the life of the process.
 * Closing both would close the descriptor twice, the second time perhaps after its number was
 * reused for a file.
 */
const neverClosed: unknown[] = [];

/** The main thread's side: listens until its one thread has connected, then sends it sockets. */
export class SocketSender {
  readonly handoff: HandoffSocket = { address: `\0etcd-ts-${randomUUID()}`, secret: randomUUID() };
  /** Resolves when the thread has connected and authenticated; rejects if the setup fails. */
  readonly connected: Promise<unknown>;
  readonly #server = createServer((socket) => this.#verify(socket));
  /** Connections that have not sent the secret yet. */
  readonly #unverified = new Set<Socket>();
  readonly #pipe = passingPipe();
  readonly #WriteWrap = binding('stream_wrap').WriteWrap;

  constructor() {
    this.#pipe.unref();
    this.connected = once(this.#server.listen(this.handoff.address).unref(), 'met');
  }

  /**
   * Passes `socket` with a one-byte `tag`, then closes this thread's descriptor. Only valid after
   * `connected`. Nothing may have been read from the socket, since buffered bytes would be lost. If
   * passing fails, the connection is closed.
   */
  send(socket: Socket, tag: number): void {
    const request = new this.#WriteWrap();
    request.oncomplete = () => socket.destroy();
    const { _handle: handle } = socket as unknown as { _handle: unknown };
    const error = this.#pipe.writeLatin1String(request, String.fromCharCode(tag), handle);
    if (error !== 0) socket.destroy();
  }

  /** Stops listening, and drops unverified connections. An established pipe stays open. */
  close(): void {
    this.#server.close();
    for (const socket of this.#unverified) socket.destroy();
  }

  #verify(socket: Socket): void {
    this.#unverified.add(socket);
    socket.unref().on('error', () => socket.destroy());
    socket.once('data', (received: Buffer) => {
      this.#unverified.delete(socket);
      if (received.toString() !== this.handoff.secret) return void socket.destroy();
      // An accepted handle is not in IPC mode, so open the IPC pipe on the same descriptor.
      (socket as unknown as { _handle: { readStop(): void } })._handle.readStop();
      neverClosed.push(socket, this.#pipe);
      const error = this.#pipe.open(descriptorOf(socket));
      this.#server.emit(error === 0 ? 'met' : 'error', error);
      this.close();
    });
  }
}

/**
 * The connection thread's side: connects to the sender, and calls `take` with each socket and its
 * tag. The socket is undefined if the kernel dropped the descriptor because the process is at its
 * open files limit.
 */
export function receiveSockets(
  { address, secret }: HandoffSocket,
  take: (socket: Socket | undefined, tag: number) => void,
): void {
  const pipe = passingPipe();
  // Each descriptor comes with one byte, and the buffer holds one, so each read is one socket.
  const callback = (_bytes: number, [tag = 0]: Uint8Array): boolean => {
    const { pendingHandle } = pipe;
    pipe.pendingHandle = undefined;
    const options = { allowHalfOpen: true, readable: true, writable: true };
    take(pendingHandle === undefined ? undefined : socketOn(pendingHandle, options), tag);
    return true;
  };
  const reading = { manualStart: true, onread: { buffer: new Uint8Array(1), callback } };
  socketOn(pipe, reading as SocketConstructorOpts)
    .connect(address)
    .write(secret);
}
