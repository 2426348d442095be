/** A small DNS server on a UDP port of this machine: SRV and A records, and that there are none. */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { KnownNames } from './fake-names.ts';

const TYPE = { A: 1, SRV: 33 } as const;
const NO_SUCH_NAME = 3;
const TTL_S = 60;
const HEADER_BYTES = 12;

interface Question {
  readonly name: string;
  readonly type: number;
  /** The question as it stands, to be repeated in the answer. */
  readonly bytes: Buffer;
}

export class DnsServer {
  readonly #socket: Socket;
  readonly #known: KnownNames;
  /** Names that were asked for. */
  readonly asked: string[] = [];

  /** On any port unless one is given. */
  static async start(known: KnownNames, port = 0): Promise<DnsServer> {
    const server = new DnsServer(known);
    server.#socket.bind(port, '127.0.0.1');
    await once(server.#socket, 'listening');
    return server;
  }

  private constructor(known: KnownNames) {
    this.#known = known;
    this.#socket = createSocket('udp4', (query, from) => this.#answer(query, from));
  }

  /** As resolvers are told it. */
  get address(): string {
    return `127.0.0.1:${this.#socket.address().port}`;
  }

  close(): void {
    this.#socket.close();
  }

  #answer(query: Buffer, from: RemoteInfo): void {
    const question = questionOf(query);
    this.asked.push(question.name);
    const records = this.#records(question);
    const header = Buffer.alloc(HEADER_BYTES);
    query.copy(header, 0, 0, 2);
    // An answer, with recursion, as it was asked for.
    header.writeUInt16BE(0x8180 | (records === undefined ? NO_SUCH_NAME : 0), 2);
    header.writeUInt16BE(1, 4);
    header.writeUInt16BE(records?.length ?? 0, 6);
    const answers = (records ?? []).map((data) => recordOf(question.type, data));
    this.#socket.send(Buffer.concat([header, question.bytes, ...answers]), from.port, from.address);
  }

  /** Data of the records there are; undefined for a name that is not known at all. */
  #records({ name, type }: Question): Buffer[] | undefined {
    const { hosts = {}, services = {} } = this.#known;
    const service = services[name.replace(/^_([^.]+)\._tcp\./, '$1.')];
    const host = hosts[name];
    if (service === undefined && host === undefined) return undefined;
    if (type === TYPE.A && host !== undefined) return [Buffer.from(host.split('.').map(Number))];
    if (type !== TYPE.SRV || service === undefined) return [];
    return service.map(({ target, port, priority = 0, weight = 0 }) => {
      const numbers = Buffer.alloc(6);
      for (const [at, value] of [priority, weight, port].entries()) {
        numbers.writeUInt16BE(value, 2 * at);
      }
      return Buffer.concat([numbers, encodedName(target)]);
    });
  }
}

function questionOf(query: Buffer): Question {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (let length = query[at] ?? 0; length > 0; length = query[at] ?? 0) {
    labels.push(query.toString('latin1', at + 1, at + 1 + length));
    at += 1 + length;
  }
  const type = query.readUInt16BE(at + 1);
  const bytes = query.subarray(HEADER_BYTES, at + 5);
  return { name: labels.join('.').toLowerCase(), type, bytes };
}

/** A record for the name that was asked for, which stands behind the header. */
function recordOf(type: number, data: Buffer): Buffer {
  const head = Buffer.alloc(12);
  head.writeUInt16BE(0xc000 | HEADER_BYTES, 0);
  head.writeUInt16BE(type, 2);
  head.writeUInt16BE(1, 4);
  head.writeUInt32BE(TTL_S, 6);
  head.writeUInt16BE(data.length, 10);
  return Buffer.concat([head, data]);
}

function encodedName(name: string): Buffer {
  const labels = name.split('.').filter((label) => label !== '');
  const parts = labels.map((label) => Buffer.concat([Buffer.of(label.length), Buffer.from(label)]));
  return Buffer.concat([...parts, Buffer.of(0)]);
}
