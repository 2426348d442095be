/** One connection to a member. With auth, it logs in whenever it has no valid token. */
import { type ClientDuplexStream, Metadata, status } from '@grpc/grpc-js';
import {
  type CallError,
  decodeResponse,
  encodeRequest,
  type Fields,
  type GrpcClient,
  grpcClient,
} from '../../support/clients/grpc-client.ts';

export const ROOT = { name: 'root', password: 'history' };
/** Shorter than a fault, so that a paused or isolated member has recent requests when it returns. */
const CALL_MS_MAX = 3000;
export const SLOW_CALL_MS_MAX = 30_000;

const same = (bytes: Buffer): Buffer => bytes;

export function isCallError(error: unknown): error is CallError {
  return error instanceof Error && 'details' in error && 'metadata' in error;
}

/** For `catch`: any call can fail during a fault, but other exceptions fail the test. */
export function ignoreCallError(error: unknown): undefined {
  if (!isCallError(error) || error.code === status.DATA_LOSS) throw error;
  return undefined;
}

export class Session {
  readonly #client: GrpcClient;
  readonly #hasAuth: boolean;
  #login: Promise<Fields> | undefined;

  constructor(endpoint: string, hasAuth: boolean) {
    this.#client = grpcClient(endpoint);
    this.#hasAuth = hasAuth;
  }

  /** Also for a stream that responds to one request with one message. */
  async call(method: string, request: Fields, timeoutMs: number = CALL_MS_MAX): Promise<Fields> {
    return this.#send(`/${method}`, request, await this.#metadata(), timeoutMs);
  }

  async open(method: string, timeoutMs: number): Promise<ClientDuplexStream<Buffer, Buffer>> {
    const metadata = await this.#metadata();
    const deadline = Date.now() + timeoutMs;
    return this.#client.makeBidiStreamRequest(`/${method}`, same, same, metadata, { deadline });
  }

  close(): void {
    this.#client.close();
  }

  async #metadata(): Promise<Metadata> {
    const metadata = new Metadata();
    if (!this.#hasAuth) return metadata;
    this.#login ??= this.#send('/etcdserverpb.Auth/Authenticate', ROOT, metadata, SLOW_CALL_MS_MAX);
    const { token } = await this.#login.catch((error: unknown) => {
      this.#login = undefined;
      throw error;
    });
    metadata.set('token', String(token));
    return metadata;
  }

  async #send(
    path: string,
    request: Fields,
    metadata: Metadata,
    timeoutMs: number,
  ): Promise<Fields> {
    const body = encodeRequest(path, request);
    const options = { deadline: Date.now() + timeoutMs };
    const response = await new Promise<Buffer>((resolve, reject) => {
      this.#client.makeUnaryRequest(path, same, same, body, metadata, options, (error, bytes) => {
        if (error?.code === status.UNAUTHENTICATED) this.#login = undefined;
        if (error === null) resolve(bytes as Buffer);
        else reject(error);
      });
    });
    return decodeResponse(path, response);
  }
}
