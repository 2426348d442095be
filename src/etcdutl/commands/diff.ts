import { CommandError } from '../../cli/cobra/flag.ts';
import { UNVERIFIED_READ } from '../../member/api/redirect/eligibility.ts';
import { ClusterService, type Member } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import { Comparison, type Side } from '../diff/compare-sides.ts';
import { fileSide } from '../diff/file-side.ts';
import { MemberSide, pinRevision } from '../diff/member-side.ts';
import { withDatabase } from '../offline/open-data-dir.ts';
import { withRateLimitRetry } from '../restore/rate-limit-retry.ts';
import { CLIENT_FLAGS, clientOptions } from './client-flags.ts';
import { atMostOne, type Command, type CommandCall } from './command.ts';
import { DIFF_FORMATS } from './diff-formats.ts';
import { checkExists } from './file-errors.ts';
import { MemberSessions } from './member-sessions.ts';
import { PREFIX_ESCAPES, prefixOf } from './prefix-flag.ts';
import { unsupportedFormat } from './printer.ts';
import { progressLog } from './progress.ts';

/** As `diff` has them. */
const EXIT = { same: 0, different: 1, trouble: 2 } as const;

export const diffCommand: Command = {
  name: 'diff',
  takes: ' [snapshot file] [flags]',
  about:
    'Show the keys that differ between running members, or between members and a snapshot file',
  flags: [
    { name: 'cluster', type: 'bool', about: 'Also compare all members in the member list' },
    {
      name: 'prefix',
      type: 'string',
      about: `Compare only the keys with this prefix. ${PREFIX_ESCAPES}`,
    },
    {
      name: 'current',
      type: 'bool',
      about:
        "Show what has changed since the file was saved, instead of comparing at the file's revision",
    },
    { name: 'show-values', type: 'bool', about: 'Print the values that differ' },
    ...CLIENT_FLAGS,
  ],
  commands: [],
  failureCode: EXIT.trouble,
  validateArgs: atMostOne,
  run: async (call) => {
    const [path] = call.args;
    if (path !== undefined) checkExists(path, call.ports.files, 'give members with --endpoints');
    if (path !== undefined && call.ports.files.stat(path)?.isDirectory === true)
      throw new CommandError(
        `${path} is a directory`,
        EXIT.trouble,
        'first run "etcdutl-ts snapshot save FILE --data-dir DIR"',
      );
    if (path === undefined && call.flags.isSet('current'))
      throw new CommandError('--current requires a snapshot file', EXIT.trouble);
    const metadata = { [UNVERIFIED_READ]: 'true' };
    using sessions = new MemberSessions({ ...(await clientOptions(call)), metadata });
    const { members, isComplete } = await membersOf(sessions, call);
    const codeOf = (code: number): number =>
      code === EXIT.same && !isComplete ? EXIT.trouble : code;
    if (path === undefined) return codeOf(await compare(members, undefined, call));
    const query = { prefix: prefixOf(call), onProgress: progressLog('reading the file', call) };
    return await withDatabase(path, call.ports, async (file) =>
      codeOf(await compare(members, await fileSide(path, file, query), call)),
    );
  },
};

/** One side for each member at the endpoints. A member that has several is compared once. */
async function membersOf(
  sessions: MemberSessions,
  { flags, logger, ports }: CommandCall,
): Promise<{ members: MemberSide[]; isComplete: boolean }> {
  const byId = new Map<string, MemberSide>();
  const add = async (session: Session): Promise<void> => {
    const side = new MemberSide(
      session.options.endpoints.join(),
      withRateLimitRetry(session, ports.pause),
    );
    await sessions.logIn(session);
    const { header } = await side.status();
    const id = `${header?.clusterId}/${header?.memberId}`;
    if (!byId.has(id)) byId.set(id, side);
  };
  for (const session of sessions.all) await add(session);
  if (!flags.isSet('cluster')) return { members: [...byId.values()], isComplete: true };
  const { header, members } = await sessions.atVoter((voter) =>
    voter.call(ClusterService.methods.MemberList, {}),
  );
  const isKnown = ({ ID }: Member): boolean => byId.has(`${header?.clusterId}/${ID}`);
  for (const member of members)
    if (!isKnown(member) && member.clientURLs.length > 0)
      await add(sessions.open(member.clientURLs));
  const missing = members.filter((member) => !isKnown(member));
  for (const { name } of missing)
    logger.warn(
      'a member is not compared, since no client URL leads to it; add its endpoint to --endpoints',
      { name },
    );
  return { members: [...byId.values()], isComplete: missing.length === 0 };
}

async function compare(
  members: readonly MemberSide[],
  file: Side | undefined,
  call: CommandCall,
): Promise<number> {
  const { flags, print, logger } = call;
  const format = DIFF_FORMATS.get(flags.text('write-out'));
  if (format === undefined)
    throw unsupportedFormat(flags.text('write-out'), [...DIFF_FORMATS.keys()]);
  const isFile = !flags.isSet('current');
  const sides = file === undefined ? members : [...members, { ...file, isFile }];
  if (sides.length < 2)
    throw new CommandError(
      'there is only one member to compare',
      EXIT.trouble,
      'add --cluster, more --endpoints, or a snapshot file',
    );
  const waiting = { timeoutMs: flags.ms('command-timeout'), pause: call.ports.pause };
  const limit = (isFile ? file?.revision : undefined) ?? Infinity;
  const highest = await pinRevision(members, { ...waiting, limit });
  const outvoted = new Map<string, number>();
  const progress = progressLog('comparing', call);
  const totals = await new Comparison(sides, {
    pinAgain: async () => {
      await pinRevision(members, waiting);
      logger.info('the revision has been compacted; continuing at the current one');
    },
    onDifference: (difference) => {
      const [first, ...others] = difference.variants;
      for (const name of first?.isMajority === true ? others.flatMap((one) => one.sides) : [])
        outvoted.set(name, (outvoted.get(name) ?? 0) + 1);
      print(format.difference(difference, flags.isSet('show-values')));
    },
    onProgress: ({ keys }) => progress(keys, 'keys'),
  }).run(prefixOf(call));
  print(
    format.summary(
      { ...totals, newer_revision: highest > limit ? highest : undefined },
      sides,
      outvoted,
    ),
  );
  if (totals.differing > 0) return EXIT.different;
  return totals.undecided > 0 ? EXIT.trouble : EXIT.same;
}
