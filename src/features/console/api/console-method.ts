/**
 * Wraps the console's RPC handlers with authentication and error mapping. They are not on a hot
 * path, so they may use promises.
 */
import type { Identity } from '../../../auth/index.ts';
import { BackendError } from '../../../base/ports/backend.ts';
import type { UnaryCall } from '../../../grpc/index.ts';
import type { Callers } from '../../../member/api/callers.ts';
import { type ServiceEntry, unary } from '../../../member/api/decoded-request.ts';
import { failureOf, rpcFailure } from '../../../member/api/rpc-errors.ts';
import type { MethodDescriptor } from '../../../pb/index.ts';

export interface ConsoleCaller {
  readonly call: UnaryCall;
  readonly identity: Identity;
}

export type ConsoleMethod = <Request extends object, Response extends object>(
  method: MethodDescriptor<Request, Response>,
  handler: (
    request: Request,
    caller: ConsoleCaller,
  ) => NoInfer<Response> | Promise<NoInfer<Response>>,
) => ServiceEntry;

/** Factories for methods that any user may call, and for methods that require root. */
export interface ConsoleMethods {
  readonly forUsers: ConsoleMethod;
  readonly forRoot: ConsoleMethod;
}

export function consoleMethods(
  callers: Callers,
  onError: (error: unknown, path: string) => void,
): ConsoleMethods {
  const guardedBy =
    (admit: 'admitUser' | 'admitRoot'): ConsoleMethod =>
    ({ path, request: codec, response }, handler) =>
      unary(path, codec, (call, request) => {
        const run = async (identity: Identity): Promise<void> => {
          try {
            call.reply(response.encode(await handler(request, { call, identity })));
          } catch (error) {
            const isBackendClosed =
              error instanceof BackendError && error.code === 'BACKEND_CLOSED';
            const failure = isBackendClosed ? failureOf('SERVER_STOPPED') : rpcFailure(error);
            call.fail(failure);
            if (failure.code === 'Internal') onError(error, path);
          }
        };
        callers[admit](call, (identity) => void run(identity));
      });
  return { forUsers: guardedBy('admitUser'), forRoot: guardedBy('admitRoot') };
}
