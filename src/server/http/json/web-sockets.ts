/**
 * Calls of the JSON gateway over WebSockets: each message is one JSON value, in both directions.
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type * as Ws from 'ws';
import type { WebSocket, WebSocketServer } from 'ws';
import { requirePackage } from '../../platform/installed-files.ts';
import type { ChannelUser, ClientChannel } from './client-channel.ts';

/**
 * The subprotocol behind which a browser sends its token: `new WebSocket(url, ['Bearer', token])`.
 * It cannot set headers on such a request.
 */
const TOKEN_PROTOCOL = 'Bearer';

const NOT_LOADED =
  'HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\n\r\nfailed to load the package ws\n';

/**
 * A request to turn its connection into a WebSocket, as the `upgrade` event of `node:http` has it.
 */
export interface Upgrade {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  /** Bytes that were read behind the request. */
  readonly head: Buffer;
}

/**
 * Turns connections into WebSockets. The package `ws` is loaded in the background: the start does
 * not wait for it, and it is in memory before an upgrade can replace its files.
 */
export class WebSocketUpgrades {
  readonly #messageBytesMax: number;
  /** Undefined in the promise if the package could not be loaded. */
  readonly #server: Promise<WebSocketServer | undefined>;

  /** `messageBytesMax`: a client that sends a longer message is disconnected. */
  constructor({ messageBytesMax }: { readonly messageBytesMax: number }) {
    this.#messageBytesMax = messageBytesMax;
    this.#server = this.#load().catch(() => undefined);
  }

  /** Calls `open` when the WebSocket is there; a malformed request is refused here instead. */
  async accept(
    { request, socket, head }: Upgrade,
    open: (channel: WebSocketChannel) => void,
  ): Promise<void> {
    const server = await this.#server;
    if (server === undefined) socket.on('error', () => socket.destroy()).end(NOT_LOADED);
    else
      server.handleUpgrade(request, socket, head, (client) => open(new WebSocketChannel(client)));
  }

  async #load(): Promise<WebSocketServer> {
    await nextTurn();
    const { WebSocketServer } = requirePackage('ws') as typeof Ws;
    return new WebSocketServer({
      noServer: true,
      clientTracking: false,
      maxPayload: this.#messageBytesMax,
      // A browser closes the connection unless the answer names one of its protocols.
      handleProtocols: (protocols) => (protocols.has(TOKEN_PROTOCOL) ? TOKEN_PROTOCOL : false),
    });
  }
}

/**
 * Most bytes that wait for a slow client: at so many, its call writes no more until all are gone.
 */
export const SOCKET_WAITING_BYTES_MAX = 65_536;

const LINE_END = Uint8Array.of(0x0a);

/** The channel of a call over a WebSocket. */
export class WebSocketChannel implements ClientChannel {
  readonly #socket: WebSocket;
  #user: ChannelUser | undefined;
  /**
   * Length of the texts that are not reported as sent. `bufferedAmount` stays 0 for a fast client,
   * so with it a long response would be written in one turn.
   */
  #waiting = 0;
  #isFull = false;

  constructor(socket: WebSocket) {
    this.#socket = socket;
    // `ws` has told the client its mistake, such as a message that is too long, in a close frame.
    socket.on('error', () => socket.close());
  }

  /** Begins to read messages, for `user`. */
  attach(user: ChannelUser): void {
    this.#user = user;
    this.#socket.on('close', () => user.closed());
    this.#socket.on('message', (message: Buffer) => {
      user.take(message);
      user.take(LINE_END);
    });
  }

  /** Does nothing: a WebSocket has no place for a status or headers. */
  begin(): void {}

  write(text: string): boolean {
    const isWhole = text.endsWith('\n');
    const { length } = text;
    this.#waiting += length;
    this.#socket.send(isWhole ? text.slice(0, -1) : text, { fin: isWhole }, () =>
      this.#sent(length),
    );
    this.#isFull ||= this.#waiting >= SOCKET_WAITING_BYTES_MAX;
    return !this.#isFull;
  }

  end(text?: string): void {
    if (text !== undefined) this.write(text.endsWith('\n') ? text : `${text}\n`);
    this.#socket.close(1000);
  }

  cut(): void {
    this.#socket.terminate();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  #sent(length: number): void {
    this.#waiting -= length;
    if (!this.#isFull || this.#waiting > 0) return;
    this.#isFull = false;
    // In the next turn, for the same reason as in `HttpChannel`.
    setImmediate(() => this.#user?.drained());
  }
}
