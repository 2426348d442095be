/** `etcdutl-ts mirror`: the counterpart of `etcdctl make-mirror`, with its flags. */
import { concatBytes } from '../../base/bytes.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { CommandError, type CommandFlagValues, ExitCode } from '../../cli/cobra/flag.ts';
import { Session } from '../../server/client/session.ts';
import { Mirror, type MirrorResult } from '../mirror/mirror.ts';
import { RESPONSE_BYTES_MAX, Remote } from '../mirror/remote.ts';
import {
  CLIENT_FLAGS,
  clientOptions,
  DESTINATION_FLAGS,
  destinationOptions,
} from './client-flags.ts';
import { type Command, type CommandCall, exactly } from './command.ts';
import { differenceText } from './diff-formats.ts';
import { PREFIX_ESCAPES, prefixOf, unescapeBytes } from './prefix-flag.ts';
import { progressLog } from './progress.ts';

const STATE_PREFIX = '_etcd-ts/mirror/';

export const mirrorCommand: Command = {
  name: 'mirror',
  takes: ' <destination> [flags]',
  about:
    'Copy a prefix with its leases to another cluster, and follow it. Ctrl-C makes it catch up, verify and exit',
  flags: [
    {
      name: 'prefix',
      type: 'string',
      about: `Mirror the keys with this prefix. ${PREFIX_ESCAPES}`,
    },
    { name: 'dest-prefix', type: 'string', about: 'Replace --prefix with this at the destination' },
    { name: 'no-dest-prefix', type: 'bool', about: 'Remove --prefix at the destination' },
    {
      name: 'rev',
      type: 'uint',
      about: 'Copy nothing, and mirror only the changes from this revision on',
    },
    {
      name: 'max-txn-ops',
      type: 'uint',
      about: "The destination's limit for the operations of a txn",
      defaultText: '128',
    },
    { name: 'once', type: 'bool', about: 'Verify and exit as soon as it has caught up' },
    {
      name: 'overwrite',
      type: 'bool',
      about: "Also change and delete keys under the destination's prefix that others have written",
    },
    {
      name: 'state-key',
      type: 'string',
      about: `Key at the destination that records where to resume. If empty, ${STATE_PREFIX} and the destination's prefix`,
    },
    ...DESTINATION_FLAGS,
    ...CLIENT_FLAGS,
  ],
  commands: [],
  validateArgs: exactly(1),
  mustFinish: () => true,
  run,
};

async function run(call: CommandCall): Promise<void> {
  const { args, flags, ports, logger, print } = call;
  const [prefix, maxTxnOps, once] = [
    destinationPrefix(flags),
    flags.number('max-txn-ops'),
    flags.isSet('once'),
  ];
  if (maxTxnOps < 2)
    throw new CommandError('--max-txn-ops must be at least 2', ExitCode.badArguments);
  if (flags.isSet('overwrite') && prefix.length === 0 && !flags.isSet('no-dest-prefix'))
    throw new CommandError(
      '--overwrite without a prefix would delete keys in the whole destination',
      ExitCode.badArguments,
      'give --prefix, or --no-dest-prefix if you mean all keys of the destination',
    );
  const options = await Promise.all([clientOptions(call), destinationOptions(call, args[0] ?? '')]);
  using from = openSession(options[0]);
  using to = openSession(options[1]);
  let isStopping = false;
  void call.stopSignal().then(() => {
    isStopping = true;
    logger.info('finishing; SIGQUIT (Ctrl-\\) exits at once');
  });
  const { pause, clock } = ports;
  const patienceMs = (): number => (once || isStopping ? flags.ms('command-timeout') : Infinity);
  const remotePorts = { pause, clock, logger, patienceMs };
  const passes = {
    checking: progressLog('checking the destination', call),
    copying: progressLog('copying', call),
    verifying: progressLog('verifying', call),
  };
  const given = unescapeBytes(flags.text('state-key'));
  const result = await new Mirror(
    {
      source: new Remote('source', { session: from, prefix: prefixOf(call) }, remotePorts),
      destination: new Remote('destination', { session: to, prefix }, remotePorts),
      stateKey: given.length > 0 ? given : concatBytes([utf8Bytes(STATE_PREFIX), prefix]),
      after: Math.max(0, flags.number('rev') - 1),
      overwrites: flags.isSet('overwrite'),
      maxTxnOps,
      once,
    },
    {
      ...remotePorts,
      isStopping: () => isStopping,
      onProgress: (pass, keys) => passes[pass](keys, 'keys'),
      onCaughtUp: (revision) =>
        print(
          `Caught up at revision ${revision}, and following. To verify and exit, press Ctrl-C.\n`,
        ),
      onDifference: (difference) => print(differenceText(difference, false)),
    },
  ).run();
  report(call, result);
}

function openSession(options: Session['options']): Session {
  const checksHealth = options.endpoints.length > 1;
  const messageBytesMax = RESPONSE_BYTES_MAX;
  return new Session({ ...options, waitForReady: 'once-connected', checksHealth, messageBytesMax });
}

function destinationPrefix(flags: CommandFlagValues): Uint8Array {
  if (!flags.isSet('no-dest-prefix'))
    return unescapeBytes(flags.text('dest-prefix') || flags.text('prefix'));
  if (flags.text('dest-prefix') === '') return unescapeBytes('');
  throw new CommandError('give --dest-prefix or --no-dest-prefix, not both', ExitCode.badArguments);
}

function report({ print }: CommandCall, result: MirrorResult): void {
  const { revision, keys, leases, differing, hasChanged } = result;
  if (differing > 0)
    throw new CommandError(
      `${differing} of ${keys} keys differ from the source at revision ${revision}`,
      ExitCode.error,
      'run the mirror again, without --rev',
    );
  print(
    `Verified: ${keys} keys and ${leases.size} leases equal the source at revision ${revision}.\n`,
  );
  print(
    hasChanged
      ? 'The source has changed since, and the destination lacks those writes.\n'
      : 'The source has not changed since.\n',
  );
}
