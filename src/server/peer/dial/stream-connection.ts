/** One GET on a connection of its own, whose response is read without an allocation for each read. */
import { isIPv6, type Socket } from 'node:net';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { MemberUrl } from '../../../member/config/member-url.ts';
import type { PeerAgents } from '../../client/peer-agents.ts';
import { limitConnect } from '../../client/peer-request.ts';
import { type ResponseListener, ResponseParser } from '../wire/response-parser.ts';

/** Shared by all streams: each read is decoded before the next begins. */
const readBuffer = new Uint8Array(64 * 1024);

export interface StreamRequest {
  readonly url: MemberUrl;
  readonly path: string;
  readonly headers: Readonly<Record<string, string | number>>;
}

/** An exception from `onHead`, `onBody` or `onRead` closes the connection, and is passed to `onClose`. */
export interface StreamListener extends ResponseListener {
  /** Called after the `onBody` calls of one read. */
  onRead(): void;
  /** Called once, and last. `error` is undefined if the response was whole. */
  onClose(error: unknown): void;
}

export interface StreamConnectionPorts {
  readonly agents: PeerAgents;
  readonly dialTimeoutMs: number;
  readonly scheduler: Scheduler;
}

export class StreamConnection {
  readonly #listener: StreamListener;
  readonly #parser: ResponseParser;
  #socket: Socket | undefined;
  #dialTimer: Timer | undefined;
  #isClosed = false;

  constructor(request: StreamRequest, listener: StreamListener, ports: StreamConnectionPorts) {
    this.#listener = listener;
    this.#parser = new ResponseParser(listener);
    this.#connect(request, ports).catch((error: unknown) => this.close(error));
  }

  close(error?: unknown): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#dialTimer?.cancel();
    this.#socket?.destroy();
    this.#listener.onClose(error);
  }

  async #connect(
    request: StreamRequest,
    { agents, dialTimeoutMs, scheduler }: StreamConnectionPorts,
  ): Promise<void> {
    await agents.refreshFor(request.url);
    if (this.#isClosed) return;
    const socket = agents.connect(request.url, { buffer: readBuffer, callback: this.#read });
    this.#socket = socket;
    this.#dialTimer = limitConnect(socket, dialTimeoutMs, scheduler, (error) => this.close(error));
    socket.on('error', (error) => this.close(error));
    socket.once('close', () => {
      const reason = socket.bytesRead > 0 ? 'unexpected EOF' : 'socket hang up';
      this.close(this.#parser.mayClose ? undefined : reason);
    });
    socket.write(requestText(request));
  }

  readonly #read = (length: number): boolean => {
    if (this.#isClosed) return true;
    try {
      this.#parser.parse(readBuffer, length);
      this.#listener.onRead();
      if (this.#parser.isComplete) this.close();
    } catch (error) {
      this.close(error);
    }
    return true;
  };
}

function requestText({ url, path, headers }: StreamRequest): string {
  const host =
    'path' in url ? 'localhost' : `${isIPv6(url.host) ? `[${url.host}]` : url.host}:${url.port}`;
  const fields = Object.entries({ ...headers, Host: host, Connection: 'close' });
  return `GET ${path} HTTP/1.1\r\n${fields.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`;
}
