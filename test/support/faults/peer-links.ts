/**
 * Relays the peer connections of a cluster, and can delay what one member sends to another. Bytes
 * are never changed, lost or reordered, so it does only what a slow TCP connection can do.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { freePort } from '../free-port.ts';
import type { MemberProcess } from '../processes.ts';

interface HeldChunk {
  readonly to: Socket;
  /** Undefined for the end of the connection. */
  bytes: Buffer | undefined;
}

/** One direction between two members, over all their connections. */
export class Link {
  #held: HeldChunk[] | undefined;

  /** Delays everything that is sent from now on. */
  hold(): void {
    this.#held ??= [];
  }

  /** Delivers what is held, and stops delaying. */
  release(): void {
    for (const chunk of this.#held ?? []) deliver(chunk);
    this.#held = undefined;
  }

  /**
   * Delivers the bytes before the first `marker` that follows `after`. Returns false, and delivers
   * nothing, if there is none yet.
   */
  releaseBefore(marker: Uint8Array, after: Uint8Array): boolean {
    const held = this.#held ?? [];
    let isAfter = false;
    for (const [index, chunk] of held.entries()) {
      const { to, bytes = Buffer.alloc(0) } = chunk;
      const start = isAfter ? 0 : bytes.indexOf(after);
      if (start < 0) continue;
      isAfter = true;
      const at = bytes.indexOf(marker, start);
      if (at < 0) continue;
      for (const earlier of held.splice(0, index)) deliver(earlier);
      deliver({ to, bytes: bytes.subarray(0, at) });
      chunk.bytes = bytes.subarray(at);
      return true;
    }
    return false;
  }

  carry(chunk: HeldChunk): void {
    if (this.#held === undefined) deliver(chunk);
    else this.#held.push(chunk);
  }
}

function deliver({ to, bytes }: HeldChunk): void {
  if (bytes === undefined) to.end();
  else to.write(bytes);
}

export class PeerLinks {
  /** Delays all bytes between members, in each direction. It may be raised, but not lowered. */
  delayMs = 0;
  readonly #links = new Map<string, Link>();
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  /** Starts a relay in front of a member's peer port. Returns the port that it must advertise. */
  async relay(peerPort: number): Promise<number> {
    const port = await freePort();
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (near) => {
      this.#track(near).once('data', (head: Buffer) => {
        // Raft connections name their dialler. Probes and other requests are never held.
        const dialler = /x-peerurls: (\S+)/i.exec(head.toString('latin1'))?.[1] ?? '';
        const listener = `http://127.0.0.1:${port}`;
        const far = this.#track(
          connect({ port: peerPort, host: '127.0.0.1', allowHalfOpen: true, noDelay: true }),
        );
        const outbound = this.#link(dialler, listener);
        this.#send(outbound, { to: far, bytes: head });
        this.#pipe(near, far, outbound);
        this.#pipe(far, near, this.#link(listener, dialler));
      });
    });
    this.#servers.push(server);
    const address = { port, host: '127.0.0.1', backlog: 4096 };
    await new Promise<void>((resolve) => server.listen(address, resolve));
    return port;
  }

  between(from: MemberProcess, to: MemberProcess): Link {
    return this.#link(from.peerUrl, to.peerUrl);
  }

  /** Closes all connections; the members dial again. */
  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  dispose(): void {
    this.disconnect();
    for (const server of this.#servers) server.close();
  }

  #link(fromUrl: string, toUrl: string): Link {
    const key = `${fromUrl} ${toUrl}`;
    const link = this.#links.get(key) ?? new Link();
    this.#links.set(key, link);
    return link;
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    // 'close' follows every error.
    return socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket));
  }

  #pipe(from: Socket, to: Socket, link: Link): void {
    from.on('data', (bytes: Buffer) => this.#send(link, { to, bytes }));
    for (const event of ['end', 'close']) {
      from.on(event, () => this.#send(link, { to, bytes: undefined }));
    }
  }

  #send(link: Link, chunk: HeldChunk): void {
    if (this.delayMs === 0) link.carry(chunk);
    else setTimeout(() => link.carry(chunk), this.delayMs);
  }
}
