import { defined } from '../../../base/assert.ts';
import { concatBytes, copyBytes } from '../../../base/bytes.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { RpcError } from '../../../grpc/index.ts';
import { SpaceService, type UsageReport, UsageRequest, UsageResponse } from '../../../pb/index.ts';
import { Session } from '../../client/session.ts';
import { dataDirPaths } from '../../offline/open-data-dir.ts';
import { type UsageQuery, usageOfPath } from '../../offline/usage.ts';
import { CommandError, ExitCode } from '../cobra/flag.ts';
import { CLIENT_FLAGS, clientOptions } from './client-flags.ts';
import type { Command, CommandCall } from './command.ts';
import { warnOfOwner } from './data-dir-flags.ts';
import { checkExists } from './file-errors.ts';
import { unsupportedFormat } from './printer.ts';
import { usageJson, usageText } from './usage-formats.ts';

const PROGRESS_MS = 2000;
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
      name: 'prefix',
      type: 'string',
      about: 'Descend into this prefix. As in the report, \\xNN stands for one byte',
    },
    ...CLIENT_FLAGS.map((flag) =>
      flag.name === 'endpoints'
        ? {
            ...flag,
            about:
              'Client endpoint of the member. Further ones, comma-separated, only serve the login',
          }
        : flag,
    ),
  ],
  commands: [],
  validateArgs: ({ length }) =>
    length > 1 ? `accepts at most 1 arg(s), received ${length}` : undefined,
  run,
};

async function run(call: CommandCall): Promise<void> {
  const { args, flags, ports, logger, print } = call;
  const format = FORMATS.get(flags.text('write-out'));
  if (format === undefined) throw unsupportedFormat(flags.text('write-out'), [...FORMATS.keys()]);
  let loggedMs = ports.clock.monotonicMs();
  const query: UsageQuery = {
    prefix: unescapeBytes(flags.text('prefix')),
    onProgress: (count, unit) => {
      if (ports.clock.monotonicMs() - loggedMs < PROGRESS_MS) return;
      loggedMs = ports.clock.monotonicMs();
      logger.info('measuring the usage', { [unit]: count });
    },
  };
  const [path] = args;
  if (path === undefined) return print(format(await usageOfMember(call, query)));
  if (flags.isGiven('endpoints'))
    throw new CommandError(
      'a path and --endpoints exclude each other',
      ExitCode.badArguments,
      'to descend into a prefix, use --prefix',
    );
  checkPath(path, call);
  print(format(await usageOfPath(path, query, ports)));
}

function checkPath(path: string, { ports: { files }, logger }: CommandCall): void {
  checkExists(path, files, 'for a running member, use --endpoints');
  if (files.stat(path)?.isDirectory !== true) return;
  const { member, kv } = dataDirPaths(path);
  checkExists(member, files, 'give the data directory, which contains "member"');
  // Opening LevelDB creates files. etcd's directories are only read.
  if (files.stat(kv) !== undefined) warnOfOwner(path, logger);
}

/** The inverse of `printableBytes`. */
function unescapeBytes(text: string): Uint8Array {
  const parts = text.split(/\\x([\da-fA-F]{2})/);
  return concatBytes(
    parts.map((part, at) =>
      at % 2 === 0 ? utf8Bytes(part) : Uint8Array.of(Number.parseInt(part, 16)),
    ),
  );
}

async function usageOfMember(call: CommandCall, query: UsageQuery): Promise<UsageReport> {
  const options = await clientOptions(call);
  const sessions = options.endpoints.map((one) => new Session({ ...options, endpoints: [one] }));
  const member = defined(sessions[0], 'splitting a text gives at least one part');
  try {
    await logIn(member, sessions);
    return await requestUsage(member, query);
  } finally {
    for (const session of sessions) session.close();
  }
}

/** A learner serves no login, but accepts a token from a voter. */
async function logIn(member: Session, sessions: readonly Session[]): Promise<void> {
  let failure = '';
  for (const session of sessions) {
    try {
      return await member.logInAt(session);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      const isOtherDown = session !== member && error.code === 'Unavailable';
      if (!isOtherDown && !error.message.includes('not supported for learner')) throw error;
      failure = error.message;
    }
  }
  throw new CommandError(
    `failed to log in: ${failure}`,
    ExitCode.error,
    "add a voter's endpoint to --endpoints, after the learner's",
  );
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
          failure?.code === 'Unimplemented'
            ? new CommandError(
                'this member does not report its usage: it runs etcd, or etcd-ts before 0.8',
                ExitCode.error,
                'run "etcdctl snapshot save db", and then "etcdutl-ts usage db"',
              )
            : new RpcError(
                failure?.code ?? 'Unavailable',
                failure?.message ?? 'the member sent no report',
              ),
        ),
    });
    call.send(UsageRequest.encode({ prefix }));
    call.halfClose();
  });
}
