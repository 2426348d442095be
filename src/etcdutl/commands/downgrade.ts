/**
 * `etcdutl-ts downgrade`. It exists because etcdctl 3.5 has no such command, and the JSON gateway
 * rejects client certificates.
 */
import { messageOf } from '../../base/error-text.ts';
import { CommandError } from '../../cli/cobra/flag.ts';
import { RpcError } from '../../grpc/index.ts';
import { hexId } from '../../member/cluster/member.ts';
import { isLower, isSameMinor, parseVersion, versionText } from '../../member/cluster/versions.ts';
import {
  ClusterService,
  DowngradeAction,
  MaintenanceService,
  type Member,
} from '../../pb/index.ts';
import { Session } from '../../server/client/session.ts';
import { minorsTo, shortText } from '../offline/export/target-version.ts';
import { CLIENT_FLAGS, withSession } from './client-flags.ts';
import { type Command, type CommandCall, exactly } from './command.ts';
import { parseTargetVersion } from './migrate.ts';

const POLL_MS = 200;
const { Downgrade, Status } = MaintenanceService.methods;

export const downgradeCommand: Command = {
  name: 'downgrade',
  takes: ' <3.5 or 3.6> [flags]',
  about: 'Lower the version of a running cluster step by step, and wait for all members',
  flags: CLIENT_FLAGS,
  commands: [],
  validateArgs: exactly(1),
  run: (call) => withSession(call, (session) => downgrade(call, session)),
};

async function downgrade(call: CommandCall, session: Session): Promise<void> {
  const target = parseTargetVersion(call.args[0] ?? '');
  const { members } = await session.call(ClusterService.methods.MemberList, { linearizable: true });
  // The leader lowers the version only while it reaches all members.
  const versions = await storageVersions(members, session);
  const highest = versions.reduce((a, b) => (isLower(a, b) ? b : a), versionText(target));
  for (const step of minorsTo(parseVersion(highest) ?? target, target)) {
    const version = versionText(step);
    const { downgradeInfo } = await session.call(Status, {});
    if (!isSameMinor(downgradeInfo?.targetVersion, version))
      await session.call(Downgrade, { action: DowngradeAction.ENABLE, version });
    const deadlineMs = call.ports.clock.monotonicMs() + session.options.timeoutMs;
    while ((await storageVersions(members, session)).some((found) => isLower(version, found))) {
      if (call.ports.clock.monotonicMs() > deadlineMs)
        throw new CommandError(
          `not all members reached ${shortText(step)} within --command-timeout; run the command again`,
        );
      await call.ports.pause(POLL_MS);
    }
  }
  call.print(`All members can go back to etcd ${shortText(target)}.\n`);
}

/** The storage version of each member; an empty string for a member that runs etcd 3.5. */
function storageVersions(members: readonly Member[], { options }: Session): Promise<string[]> {
  const request = async ({
    name,
    ID,
    isLearner,
    clientURLs: endpoints,
  }: Member): Promise<string> => {
    const failure = (cause: string): CommandError =>
      new CommandError(`failed to get the status of member ${name || hexId(ID)}: ${cause}`);
    if (endpoints.length === 0)
      throw failure(
        isLearner && name !== ''
          ? 'it has no client URL; remove this learner first'
          : 'it has not started',
      );
    const session = new Session({ ...options, endpoints });
    try {
      return (await session.call(Status, {})).storageVersion;
    } catch (error) {
      throw error instanceof RpcError ? failure(messageOf(error)) : error;
    } finally {
      session.close();
    }
  };
  return Promise.all(members.map(request));
}
