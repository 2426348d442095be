/** The three sources of `rebuild`: the member's own data, a snapshot file, and a continuous backup. */
import { join } from 'node:path';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { isEncrypted } from '../../features/backup/catalog.ts';
import { hexId } from '../../member/cluster/member.ts';
import { type InitialCluster, initialClusterOf } from '../../member/config/initial-cluster.ts';
import type { RunInvocation } from '../../member/config/load-config.ts';
import { parseMemberUrl, urlTexts } from '../../member/config/member-url.ts';
import { SILENT } from '../offline/current-state.ts';
import type { DataDirPaths } from '../offline/open-data-dir.ts';
import type { Survivor } from '../rebuild/ask-peers.ts';
import {
  type NewDataRequest,
  stageOwnData,
  stageSnapshot,
  stagingOptions,
} from '../rebuild/new-data.ts';
import { checkOldData, type OldData, readOldData } from '../rebuild/old-data.ts';
import { writeRestoredMember } from '../restore/restored-member.ts';
import type { CommandCall } from './command.ts';
import { checkExists } from './file-errors.ts';
import { progressLog } from './progress.ts';
import { withRestoredState } from './restore.ts';

export interface RebuildSource {
  readonly old: OldData | undefined;
  readonly cluster: InitialCluster;
  /** Whether an earlier run has already done all that this one would. */
  readonly isDone: boolean;
  /** Prints what is kept and what can be lost. Resolves to a Survivor for the member's own data. */
  stage(request: NewDataRequest): Promise<Survivor | undefined>;
}

export async function sourceOf(
  call: CommandCall,
  settings: RunInvocation,
  paths: DataDirPaths,
): Promise<RebuildSource> {
  const { flags, ports, logger } = call;
  const progress = progressLog('checking the key history', call);
  const checkPorts = { ...ports, logger, onProgress: (rows: number) => progress(rows, 'rows') };
  if (!flags.isGiven('snapshot') && !flags.isGiven('from-backup'))
    return ownSource(call, settings, paths, await checkOldData(paths, checkPorts));
  if (settings.config.discovery !== undefined)
    throw new CommandError(
      'a restore needs the members of the new cluster, and cannot take them from a discovery service',
      ExitCode.badArguments,
      'replace the discovery settings with --initial-cluster',
    );
  if (isEncrypted({ name: flags.text('snapshot') }))
    throw new CommandError(
      `${flags.text('snapshot')} is encrypted`,
      ExitCode.badArguments,
      'decrypt it with age, or give its backup as --from-backup, with --age-identity',
    );
  if (flags.isGiven('snapshot'))
    checkExists(flags.text('snapshot'), ports.files, 'check --snapshot');
  const cluster = await initialClusterOf(settings.config, ports.names);
  const old = await readOldData(paths, checkPorts);
  const stage = async (request: NewDataRequest): Promise<undefined> => {
    await (flags.isGiven('snapshot') ? stageFile(call, request) : stageBackup(call, request));
    const present = old && `; the present data has revision ${old.revision}`;
    call.print(`Lost: all later writes${present ?? ''}.\n`);
  };
  return { old, cluster, isDone: false, stage };
}

function ownSource(
  { ports, print }: CommandCall,
  { config, settings }: RunInvocation,
  paths: DataDirPaths,
  old: OldData,
): RebuildSource {
  // A member with data ignores this setting, so it may have been dropped since the first start.
  const isDefault = settings['initial-advertise-peer-urls'] === 'http://localhost:2380';
  const stored = old.own?.peerURLs.map((url) => parseMemberUrl(url));
  const peerUrls = (isDefault ? stored : undefined) ?? config.initialAdvertisePeerUrls;
  const own = { name: config.name, peerUrls };
  const isMoved = urlTexts(peerUrls).sort().join() !== old.own?.peerURLs.toSorted().join();
  const isVoter = old.own?.isLearner === false;
  return {
    old,
    cluster: { own, members: [own] },
    isDone: !old.hasRun && old.others.length === 0 && !isMoved,
    stage: async (request) => {
      const quiet = { ...ports, logger: SILENT };
      const { index, revision } = await stageOwnData(paths, { ...request, old }, quiet);
      const role = `${isVoter ? 'Voter' : 'Learner'} of cluster ${hexId(old.cluster)}`;
      print(`${role}: revision ${revision}, last committed entry ${index}.\n`);
      const unsure = Math.max(0, old.lastIndex - index);
      print(
        isVoter && old.voters === 1 && unsure === 0
          ? 'Lost: nothing, since it was the only voter.\n'
          : `Lost: any write that the cluster committed after that entry. Later entries in this WAL: ${unsure}.\n`,
      );
      if (isMoved && old.own !== undefined) print(`Its peer URL was ${old.own.peerURLs.join()}.\n`);
      return { cluster: old.cluster, isVoter, voters: old.voters, index };
    },
  };
}

async function stageFile(
  { flags, ports, print }: CommandCall,
  request: NewDataRequest,
): Promise<void> {
  const file = { path: flags.text('snapshot'), skipsDigest: flags.isSet('skip-hash-check') };
  const revision = await stageSnapshot(file, request, { ...ports, logger: SILENT });
  print(`${file.path} has revision ${revision}.\n`);
}

function stageBackup(call: CommandCall, request: NewDataRequest): Promise<void> {
  const { flags, ports, logger } = call;
  const workDir = join(request.staging.scratch, 'state');
  return withRestoredState(call, { url: flags.text('from-backup'), workDir }, (restored, source) =>
    writeRestoredMember(restored, stagingOptions(request), {
      ...source,
      files: ports.files,
      logger,
    }),
  );
}
