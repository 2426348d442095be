import { randomUUID } from 'node:crypto';
import { resolve } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';
import { CommandError, type CommandFlag, ExitCode } from '../../cli/cobra/flag.ts';
import { parseIdentities } from '../../features/backup/encryption.ts';
import { loadCatalog } from '../../features/backup/manifest.ts';
import { openStore } from '../../features/backup/stores/open-store.ts';
import { backupLocation } from '../../member/config/backup-url.ts';
import { ownHash } from '../../member/runtime/corruption/peer-hashes.ts';
import { MvccError } from '../../mvcc/index.ts';
import type { RestoreOptions } from '../offline/restore-snapshot.ts';
import { checkDestinationEmpty } from '../offline/write-data-dir.ts';
import type { BackupSource } from '../restore/archived-log.ts';
import { keysUnder } from '../restore/differences.ts';
import { checkNotRepeated, checkPlan } from '../restore/omitted-writes.ts';
import { PointInTimeState } from '../restore/point-in-time-state.ts';
import {
  historyText,
  planRestore,
  restorePointText,
  selectHistories,
} from '../restore/restore-plan.ts';
import { warnOfPlan } from '../restore/restore-warnings.ts';
import { type RestoredState, writeRestoredMember } from '../restore/restored-member.ts';
import { DEFAULT_BUMP } from '../restore/revision-bump.ts';
import { CLIENT_FLAGS, withSession } from './client-flags.ts';
import { type Command, type CommandCall, exactly } from './command.ts';
import { PREFIX_ESCAPES, prefixOf } from './prefix-flag.ts';
import { restoreKeys, WRITE_BACK_FLAGS } from './restore-keys.ts';
import { targetOf } from './restore-target.ts';
import { NEW_MEMBER_FLAGS, restoreOptions } from './snapshot-restore.ts';

/** The flags that choose a point in a backup, and decrypt it. */
export const POINT_FLAGS: readonly CommandFlag[] = [
  {
    name: 'to-revision',
    type: 'uint',
    about: 'Revision to restore. Without this or --to-time, the latest is restored',
  },
  {
    name: 'to-time',
    type: 'string',
    about:
      'Point in time to restore: a timestamp such as 2026-03-01T09:30:00Z, or an age such as 15m',
  },
  {
    name: 'series',
    type: 'string',
    about: 'Use only the backup series whose names start with this prefix; see --list',
  },
  {
    name: 'age-identity',
    type: 'strings',
    about: 'Path to a file of age private keys, to decrypt the backup. May be repeated',
  },
];

export const restoreCommand: Command = {
  name: 'restore',
  takes: ' --backup-url {url} {--data-dir {dir} | --prefix {prefix} | --trial | --list} [flags]',
  about:
    'Restore a continuous backup to a point in time; for a snapshot file, see "snapshot restore"',
  flags: [
    {
      name: 'backup-url',
      type: 'string',
      about: "Location of the backup, as in the members' --backup-url (required)",
      isRequired: true,
    },
    ...POINT_FLAGS,
    {
      name: 'list',
      type: 'bool',
      about:
        'Only list the range of times and revisions that can be restored, for each cluster history',
    },
    {
      name: 'trial',
      type: 'bool',
      about:
        'Test the backup: restore it, print its revision, key count and hash, and discard the result',
    },
    {
      name: 'prefix',
      type: 'string',
      about: `Restore only the keys with this prefix, into the running cluster at --endpoints. ${PREFIX_ESCAPES}`,
    },
    {
      name: 'work-dir',
      type: 'string',
      about: 'Directory for temporary files. Needs free space of twice the database size',
      defaultText: '.',
    },
    {
      name: 'if-missing',
      type: 'bool',
      about:
        "Do nothing, and exit with 0, if --data-dir already contains a member's data. Else restore a single member with new IDs. For init containers",
    },
    ...NEW_MEMBER_FLAGS,
    {
      name: 'bump-revision',
      type: 'uint',
      about:
        'Add at least this to the revision in --data-dir, and mark all earlier ones as compacted, so that watchers resync. 0 keeps the revision and the key history',
      defaultText: String(DEFAULT_BUMP),
    },
    {
      name: 'mark-compacted',
      type: 'bool',
      about: 'Implied unless --bump-revision is 0. Accepted as for "snapshot restore"',
    },
    ...WRITE_BACK_FLAGS,
    ...CLIENT_FLAGS,
  ],
  commands: [],
  mustFinish: (flags) => flags.isSet('apply'),
  validateArgs: exactly(0),
  argumentHint: ([file = '']) =>
    'restore reads a continuous backup from --backup-url. For a snapshot file, run: ' +
    `etcdutl-ts snapshot restore ${shellQuote(file)} --data-dir NEW_DIRECTORY --bump-revision ${DEFAULT_BUMP} --mark-compacted`,
  run,
};

async function run(call: CommandCall): Promise<void> {
  const { flags, print } = call;
  const modes = [
    flags.isGiven('data-dir'),
    flags.isGiven('prefix'),
    flags.isSet('trial'),
    flags.isSet('list'),
  ];
  if (modes.filter(Boolean).length !== 1) {
    throw new CommandError(
      'give exactly one of --data-dir, --prefix, --trial and --list',
      ExitCode.badArguments,
    );
  }
  if (flags.isSet('if-missing') && hasMember(call)) {
    return print(
      `${flags.text('data-dir')} already contains a member's data; nothing was restored.\n`,
    );
  }
  const workDir = resolve(flags.text('work-dir'), `restore-${randomUUID()}.tmp`);
  const [isUnattended, lists] = [flags.isSet('if-missing'), flags.isSet('list')];
  const writeState = await prepareDestination(call, workDir);
  const url = flags.text('backup-url');
  await withRestoredState(call, { url, workDir, isUnattended, lists }, writeState);
}

interface BackupRequest {
  readonly url: string;
  readonly workDir: string;
  readonly isUnattended?: boolean;
  /** Only lists the histories. */
  readonly lists?: boolean;
}

/** Restores the point that {@link POINT_FLAGS} choose into `workDir`, for the duration of `writeState`. */
export async function withRestoredState(
  call: CommandCall,
  { url, workDir, isUnattended = false, lists = false }: BackupRequest,
  writeState: WriteState | undefined,
): Promise<void> {
  const { flags, ports, logger, print } = call;
  const nowMs = ports.clock.wallMs();
  const request = { target: targetOf(flags, nowMs), series: flags.text('series'), nowMs };
  const identities = await readIdentities(call);
  const backup = openStore(backupLocation(url));
  try {
    const all = await loadCatalog(backup);
    const histories = selectHistories(all, request.series);
    if (lists && histories.length > 0)
      return print(histories.map((history) => `${historyText(history)}\n`).join(''));
    const plan = planRestore(all, request);
    const source = { backup, identities };
    await checkPlan(plan, { selected: histories, isUnattended }, source);
    warnOfPlan(plan, histories, logger);
    const past = new PointInTimeState(plan, {
      clock: ports.clock,
      files: ports.files,
      yieldTurn: ports.yieldTurn,
      openBackend: ports.openBackend,
      ...source,
      logger,
    });
    await past.lend(workDir, async (state, point) => {
      if (isUnattended && request.series === '') await checkNotRepeated(plan, point, source);
      const { hash } = await ownHash(state.store);
      print(
        `The state of ${restorePointText(point)} has ${state.store.keyCount} keys and the hash ${hash}.\n`,
      );
      await writeState?.({ state, plan, point }, source);
    });
  } finally {
    // Not awaited: a failed decryption may have abandoned its read.
    void backup.close();
  }
}

/**
 * A restore renames `member` into place last, so an existing `member` is never a partial restore.
 */
function hasMember({ flags, ports }: CommandCall): boolean {
  if (flags.text('data-dir') === '') {
    throw new CommandError('--if-missing requires --data-dir', ExitCode.badArguments);
  }
  return ports.files.stat(resolve(flags.text('data-dir'), 'member')) !== undefined;
}

/**
 * An init container also runs after a member has lost its volume. That member has forgotten its
 * votes and the entries that it acknowledged, so it must not return with the IDs that it had.
 */
function withNewIds(options: RestoreOptions): RestoreOptions {
  if (options.cluster.members.length > 1) {
    throw new CommandError(
      '--if-missing needs an --initial-cluster of one member, since it would revive a member that has lost its data; ' +
        'restore one member and add the others, or restore all of them once without --if-missing',
      ExitCode.badArguments,
    );
  }
  return { ...options, token: randomUUID() };
}

async function readIdentities({ flags, ports }: CommandCall): Promise<string[]> {
  const paths = flags.texts('age-identity');
  const keys = paths.map((path) => parseIdentities(ports.files.readFile(path), path));
  return (await Promise.all(keys)).flat();
}

type WriteState = (restored: RestoredState, source: BackupSource) => Promise<void>;

/**
 * Validates the destination flags before anything is downloaded. Returns the function that writes
 * the restored state there; undefined for `--trial` and `--list`.
 */
async function prepareDestination(
  call: CommandCall,
  workDir: string,
): Promise<WriteState | undefined> {
  const {
    flags,
    ports: { files },
    logger,
  } = call;
  if (flags.isGiven('prefix')) return (restored) => restoreIntoCluster(call, restored);
  if (!flags.isGiven('data-dir')) return undefined;
  const given = await restoreOptions(call, `${workDir}/moment.db`, bumpOf(call));
  const options = flags.isSet('if-missing') ? withNewIds(given) : given;
  checkDestinationEmpty(options, files);
  if (workDir.startsWith(`${resolve(options.dataDir)}/`)) {
    throw new CommandError('--work-dir must be outside --data-dir', ExitCode.badArguments);
  }
  return (restored, source) => writeRestoredMember(restored, options, { ...source, files, logger });
}

/** Only a compaction tells the watchers of a bump, so one is never made without the other. */
function bumpOf({ flags }: CommandCall): number {
  const bump = flags.number('bump-revision');
  if (!flags.isGiven('mark-compacted') || bump > 0 === flags.isSet('mark-compacted')) return bump;
  if (!flags.isGiven('bump-revision')) return 0;
  throw new CommandError(
    '--mark-compacted contradicts --bump-revision; omit it, or give --bump-revision 0 to keep the revision',
    ExitCode.badArguments,
  );
}

function restoreIntoCluster(
  call: CommandCall,
  { state: { store }, plan, point }: RestoredState,
): Promise<void> {
  const prefix = prefixOf(call);
  const past = keysUnder(prefix, 0, async (request) => {
    const found = await store.range(request);
    if (found instanceof MvccError) throw found;
    return found;
  });
  const isNewest = plan.target.revision === Infinity && plan.target.atMs === Infinity;
  const end = isNewest ? ', where the backup ends; it lacks any later write' : '';
  const pointText = `${restorePointText(point)}${end}`;
  return withSession(call, (session) => restoreKeys(call, session, prefix, { past, pointText }));
}
