/** A typed client for CLI commands that authenticates as one user. */
import { RpcError } from '../../grpc/index.ts';
import { AuthService, KVService, type MethodDescriptor } from '../../pb/index.ts';
import { realClock, realScheduler } from '../platform/real-ports.ts';
import type { CallEvents } from './attempt.ts';
import { ClusterClient, type ClusterClientOptions } from './cluster-client.ts';
import type { RemoteCall } from './remote-call.ts';

export interface SessionOptions extends ClusterClientOptions {
  readonly user: { readonly name: string; readonly password: string } | undefined;
  readonly timeoutMs: number;
  /** Sent with each unary call. */
  readonly metadata?: Readonly<Record<string, string>>;
}

const TOKEN_IS_OLD = /invalid auth token|revision of auth store is old/;

export class Session {
  readonly options: SessionOptions;
  readonly #client: ClusterClient;
  /** Gets a token, here or at the session of {@link logInAt}. */
  #newToken = (): Promise<Record<string, string>> => this.#logIn();
  #metadata: Record<string, string> | undefined;

  /** Throws CLIENT_ENDPOINT. */
  constructor(options: SessionOptions) {
    this.options = options;
    this.#client = new ClusterClient(options, { clock: realClock, scheduler: realScheduler });
  }

  get isLoggedIn(): boolean {
    return this.#metadata !== undefined;
  }

  /** Rejects with RpcError. Authenticates again if the token has expired or is stale. */
  async call<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    fields: NoInfer<Partial<Request>>,
  ): Promise<Response> {
    this.#metadata ??= await this.#newToken();
    try {
      return await this.#call(method, fields, this.#metadata);
    } catch (error) {
      if (!(error instanceof RpcError && TOKEN_IS_OLD.test(error.message))) throw error;
      this.#metadata = await this.#newToken();
      return this.#call(method, fields, this.#metadata);
    }
  }

  /** Takes its tokens from `session`, which may have other endpoints. Rejects with RpcError. */
  async logInAt(session: Session): Promise<void> {
    this.#metadata = await session.#logIn();
    this.#newToken = () => session.#logIn();
  }

  /** Opens a stream with the token of the last call or login. */
  open(path: string, events: CallEvents, metadata: Record<string, string> = {}): RemoteCall {
    return this.#client.open(
      path,
      { metadata: { ...metadata, ...this.#metadata }, timeoutMs: this.options.timeoutMs },
      events,
    );
  }

  close(): void {
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #call<Request, Response>(
    { path, request, response }: MethodDescriptor<Request, Response>,
    fields: Partial<Request>,
    metadata: Record<string, string>,
  ): Promise<Response> {
    const { timeoutMs } = this.options;
    return response.decode(
      await this.#client.call(path, request.encode(request.create(fields)), {
        metadata: { ...this.options.metadata, ...metadata },
        timeoutMs,
        isRepeatable: path === KVService.methods.Range.path,
      }),
    );
  }

  async #logIn(): Promise<Record<string, string>> {
    const { user } = this.options;
    try {
      return user === undefined
        ? {}
        : { token: (await this.#call(AuthService.methods.Authenticate, user, {})).token };
    } catch (error) {
      if (error instanceof RpcError && /authentication is not enabled/.test(error.message))
        return {};
      throw error;
    }
  }
}
