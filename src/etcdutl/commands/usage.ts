import { copyBytes } from '../../base/bytes.ts';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { RpcError } from '../../grpc/index.ts';
import { SpaceService, type UsageReport, UsageRequest, UsageResponse } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import { InUseError } from '../offline/errors.ts';
import { dataDirPaths } from '../offline/open-data-dir.ts';
import { type UsageQuery, usageOfPath } from '../offline/usage.ts';
import { CLIENT_FLAGS, clientOptions } from './client-flags.ts';
import { atMostOne, type Command, type CommandCall } from './command.ts';
import { checkExists } from './file-errors.ts';
import { isMemberFailure, MemberSessions } from './member-sessions.ts';
import { PREFIX_ESCAPES, prefixOf } from './prefix-flag.ts';
import { unsupportedFormat } from './printer.ts';
import { progressLog } from './progress.ts';
import { usageJson, usageText } from './usage-formats.ts';

const RUNNING_HINT = 'for a running member, use --endpoints';
const FORMATS = new Map([
  ['simple', usageText],
  ['table', usageText],
  ['json', usageJson],
]);

export const usageCommand: Command = {
  name: 'usage',
  takes: ' [data directory or snapshot file] [flags]',
  about: 'Show what fills the database of a running member, a stopped one, or a snapshot file',
  flags: [
    {
      name: 'data-dir',
      type: 'string',
      about: 'Path to the data directory of a stopped member, instead of the argument',
    },
    {
      name: 'prefix',
      type: 'string',
      about: `Descend into this prefix. ${PREFIX_ESCAPES}`,
    },
    ...CLIENT_FLAGS.map((flag) =>
      flag.name === 'endpoints'
        ? {
            ...flag,
            about:
              'Client endpoints, comma-separated. The report is of the first member that gives one',
          }
        : flag,
    ),
  ],
  commands: [],
  validateArgs: atMostOne,
  run,
};

async function run(call: CommandCall): Promise<void> {
  const { flags, ports, logger, print } = call;
  const format = FORMATS.get(flags.text('write-out'));
  if (format === undefined) throw unsupportedFormat(flags.text('write-out'), [...FORMATS.keys()]);
  const query = { prefix: prefixOf(call), onProgress: progressLog('measuring the usage', call) };
  const path = pathOf(call);
  if (path === undefined) return print(format(await usageOfMember(call, query)));
  checkPath(path, call);
  const report = await usageOfPath(path, query, ports, logger).catch((error: unknown) => {
    if (!(error instanceof InUseError)) throw error;
    throw new CommandError(error.message, ExitCode.error, RUNNING_HINT);
  });
  print(format(report));
}

/** Undefined if the report is of a running member. */
function pathOf({ args: [path], flags }: CommandCall): string | undefined {
  const sources = ['data-dir', 'endpoints']
    .filter((one) => flags.isGiven(one))
    .map((one) => `--${one}`);
  if (path !== undefined) sources.unshift('a path');
  if (sources.length > 1)
    throw new CommandError(
      `${sources.join(' and ')} exclude each other`,
      ExitCode.badArguments,
      path === undefined ? undefined : 'to descend into a prefix, use --prefix',
    );
  return flags.isGiven('data-dir') ? flags.text('data-dir') : path;
}

function checkPath(path: string, { ports: { files } }: CommandCall): void {
  checkExists(path, files, RUNNING_HINT);
  if (files.stat(path)?.isDirectory !== true) return;
  checkExists(dataDirPaths(path).member, files, 'give the data directory, which contains "member"');
}

async function usageOfMember(call: CommandCall, query: UsageQuery): Promise<UsageReport> {
  using sessions = new MemberSessions(await clientOptions(call));
  try {
    return await firstReport(sessions, query, call.logger);
  } catch (error) {
    if (!(error instanceof RpcError && error.code === 'Unimplemented')) throw error;
    throw new CommandError(
      'this member does not report its usage: it runs etcd',
      ExitCode.error,
      'run "etcdctl snapshot save db", and then "etcdutl-ts usage db"',
    );
  }
}

/** Tries the members in order. If none gives a report, rejects with the failure of the last. */
async function firstReport(
  sessions: MemberSessions,
  query: UsageQuery,
  logger: CommandCall['logger'],
): Promise<UsageReport> {
  let failure: unknown;
  for (const member of sessions.all) {
    try {
      await sessions.logIn(member);
      return await requestUsage(member, query);
    } catch (error) {
      if (!isMemberFailure(error)) throw error;
      failure = error;
      const fields = { endpoint: member.options.endpoints[0], error: error.message };
      if (member !== sessions.all.at(-1))
        logger.warn('failed to get a report; trying the next endpoint', fields);
    }
  }
  throw failure;
}

function requestUsage(session: Session, { prefix, onProgress }: UsageQuery): Promise<UsageReport> {
  return new Promise((resolve, reject) => {
    const call = session.open(SpaceService.methods.Usage.path, {
      onMessage: (message) => {
        const { report, scannedKeys } = UsageResponse.decode(copyBytes(message));
        if (report === undefined) onProgress(scannedKeys, 'keys');
        else resolve(report);
      },
      onEnd: (failure) =>
        reject(
          new RpcError(
            failure?.code ?? 'Unavailable',
            failure?.message ?? 'the member sent no report',
          ),
        ),
    });
    call.send(UsageRequest.encode({ prefix }));
    call.halfClose();
  });
}
