/** Calls to the Activity service, which any one etcd-ts member serves for the whole cluster. */
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { RpcError } from '../../grpc/index.ts';
import type { Session } from '../../server/client/session.ts';
import { clientOptions } from './client-flags.ts';
import type { CommandCall } from './command.ts';
import { MemberSessions } from './member-sessions.ts';

type Ask = <T>(call: (session: Session) => Promise<T>) => Promise<T>;

/**
 * `ask` uses the first endpoint that serves the call, so etcd members may be among them.
 * `unsupported` is the error if none does.
 */
export async function withActivity(
  call: CommandCall,
  unsupported: string,
  use: (ask: Ask) => Promise<void>,
): Promise<void> {
  using sessions = new MemberSessions({
    ...(await clientOptions(call)),
    metadata: { 'user-agent': 'etcdutl-ts' },
  });
  try {
    await use((request) => sessions.atAny(request));
  } catch (error) {
    if (!(error instanceof RpcError && error.code === 'Unimplemented')) throw error;
    throw new CommandError(
      unsupported,
      ExitCode.error,
      'add a member that runs etcd-ts to --endpoints',
    );
  }
}
