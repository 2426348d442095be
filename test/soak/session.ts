/** One connection of a logged-in user. */
import { Metadata } from '@grpc/grpc-js';
import {
  call,
  encodeRequest,
  type Fields,
  type GrpcClient,
  grpcClient,
  openStream,
} from '../support/grpc-client.ts';

export const ROOT = { name: 'root', password: 'soak' };
const TIMEOUT_MS = 60_000;

export class Session {
  readonly #client: GrpcClient;
  readonly #metadata = new Metadata();

  private constructor(endpoint: string) {
    this.#client = grpcClient(endpoint);
  }

  static async login(endpoint: string): Promise<Session> {
    const session = new Session(endpoint);
    try {
      const { token } = await session.call('etcdserverpb.Auth/Authenticate', ROOT);
      session.#metadata.set('token', String(token));
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }

  call(method: string, request: Fields): Promise<Fields> {
    return call(this.#client, `/${method}`, request, this.#metadata);
  }

  /** Sends one request on a stream, and reads until the stream ends or `durationMs` has passed. */
  read(method: string, request: Fields, durationMs = TIMEOUT_MS): Promise<void> {
    const stream = openStream(this.#client, `/${method}`, this.#metadata);
    stream.end(encodeRequest(`/${method}`, request));
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        resolve();
        stream.cancel();
      }, durationMs);
      stream.on('error', reject).on('end', resolve);
      stream.on('status', () => clearTimeout(timer)).resume();
    });
  }

  close(): void {
    this.#client.close();
  }
}
