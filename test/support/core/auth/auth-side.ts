/** One of two members that are asked the same, with the tokens that it has given. */
import { Metadata } from '@grpc/grpc-js';
import {
  type CallError,
  call,
  type Fields,
  type GrpcClient,
  grpcClient,
  openStream,
} from '../../clients/grpc-client.ts';
import type { MemberProcess } from '../../processes.ts';
import type { Step } from './auth-workload.ts';
import { UserStream } from './user-stream.ts';

export class AuthSide {
  readonly member: MemberProcess;
  readonly #client: GrpcClient;
  readonly #tokens: Map<string, string>;

  /** With the tokens of another member of its cluster, if there are any. */
  constructor(member: MemberProcess, former?: AuthSide) {
    this.member = member;
    this.#tokens = former === undefined ? new Map() : former.#tokens;
    this.#client = grpcClient(member.endpoint);
  }

  /** The answer, or code and text of the error. */
  async send({ path, request }: Step, user: string | undefined): Promise<unknown> {
    try {
      const metadata = this.#metadata(user);
      const { header, token, ...rest } = await call(this.#client, path, request, metadata);
      if (token !== undefined) this.setToken(request['name'] as string, token as string);
      return { ...rest, revision: (header as Fields | undefined)?.['revision'] };
    } catch (error) {
      const { code, details } = error as CallError;
      return `${code} ${details}`;
    }
  }

  /** A stream of the user, with its token as it is now. */
  open(path: string, user: string | undefined): UserStream {
    return new UserStream(path, openStream(this.#client, path, this.#metadata(user)));
  }

  get tokens(): readonly string[] {
    return [...this.#tokens.values()];
  }

  setToken(user: string, token: string): void {
    this.#tokens.set(user, token);
  }

  close(): void {
    this.#client.close();
  }

  #metadata(user: string | undefined): Metadata {
    const metadata = new Metadata();
    const token = user === undefined ? undefined : this.#tokens.get(user);
    if (token !== undefined) metadata.set('token', token);
    return metadata;
  }
}
