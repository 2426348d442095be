/**
 * Passes accepted sockets to another thread, as descriptors over a unix socket (SCM_RIGHTS). Node has
 * a public way to do so between processes alone; this file uses the handles beneath it, and is the
 * only one that does. `docs/decisions/0014-connection-threads.md` says why.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, Socket, type SocketConstructorOpts } from 'node:net';
import { descriptorOf } from '../platform/socket-descriptor.ts';

interface HandleRequest {
  oncomplete: () => void;
}

/** A libuv pipe that carries descriptors. Numbers that are returned are 0, or an error. */
interface PassingPipe {
  open(descriptor: number): number;
  unref(): void;
  writeLatin1String(request: HandleRequest, text: string, passed: unknown): number;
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

/** Whether this system and this version of Node have all that it takes. */
export function canPassSockets(): boolean {
  try {
    const parts = [binding('pipe_wrap').Pipe, binding('stream_wrap').WriteWrap];
    return process.platform === 'linux' && parts.every((part) => typeof part === 'function');
  } catch {
    return false;
  }
}

/** Any process can connect to `address`; only the thread knows `secret`. */
export interface HandoffSocket {
  readonly address: string;
  readonly secret: string;
}

/**
 * Handles that share a descriptor, two for each thread. They stay for the life of the process: the second
 * to be closed would close whatever file has got that number since.
 */
const neverClosed: unknown[] = [];

/** The main thread's side. */
export class SocketSender {
  readonly point: HandoffSocket = { address: `\0etcd-ts-${randomUUID()}`, secret: randomUUID() };
  /** Resolves when the other thread has connected, and rejects if listening for it fails. */
  readonly met: Promise<unknown>;
  readonly #server = createServer((socket) => this.#examine(socket));
  readonly #strangers = new Set<Socket>();
  readonly #pipe = passingPipe();
  readonly #WriteWrap = binding('stream_wrap').WriteWrap;

  constructor() {
    this.#pipe.unref();
    this.met = once(this.#server.listen(this.point.address).unref(), 'met');
  }

  /** Passes a socket from which nothing was read, with a number below 256, and closes it here. */
  send(socket: Socket, tag: number): void {
    const request = new this.#WriteWrap();
    request.oncomplete = () => socket.destroy();
    const { _handle: handle } = socket as unknown as { _handle: unknown };
    const error = this.#pipe.writeLatin1String(request, String.fromCharCode(tag), handle);
    if (error !== 0) socket.destroy();
  }

  /** Stops listening for the other thread. */
  close(): void {
    this.#server.close();
    for (const socket of this.#strangers) socket.destroy();
  }

  #examine(socket: Socket): void {
    this.#strangers.add(socket);
    socket.unref().on('error', () => socket.destroy());
    socket.once('data', (said: Buffer) => {
      this.#strangers.delete(socket);
      if (said.toString() !== this.point.secret) return void socket.destroy();
      // A handle that Node has accepted cannot carry descriptors: one that can takes its place.
      (socket as unknown as { _handle: { readStop(): void } })._handle.readStop();
      neverClosed.push(socket, this.#pipe);
      const error = this.#pipe.open(descriptorOf(socket));
      this.#server.emit(error === 0 ? 'met' : 'error', error);
      this.close();
    });
  }
}

/**
 * The connection thread's side: calls `take` for each socket that was sent, with undefined if the process
 * had no descriptor left for it.
 */
export function receiveSockets(
  { address, secret }: HandoffSocket,
  take: (socket: Socket | undefined, tag: number) => void,
): void {
  const pipe = passingPipe();
  // The system never joins messages that carry descriptors, so each read is one of them.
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
