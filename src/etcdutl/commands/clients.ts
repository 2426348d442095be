import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { ActivityService, type ListClientsRequest } from '../../pb/index.ts';
import { withActivity } from './activity-calls.ts';
import { CLIENT_FLAGS } from './client-flags.ts';
import { clientsJson, clientsText } from './clients-formats.ts';
import { type Command, type CommandCall, exactly } from './command.ts';
import { unsupportedFormat } from './printer.ts';

const { ListClients, CloseClient } = ActivityService.methods;
const FORMATS = new Map([
  ['simple', clientsText],
  ['table', clientsText],
  ['json', clientsJson],
]);
const UNSUPPORTED = 'this member does not list its clients: it runs etcd, or etcd-ts before 0.12';
const CLEAR_SCREEN = '\x1b[H\x1b[2J';

const closeCommand: Command = {
  name: 'close',
  takes: ' <connection> [flags]',
  about: "Close a client's connection. The client may connect again",
  flags: [{ name: 'yes', type: 'bool', about: 'Do not ask for a confirmation' }, ...CLIENT_FLAGS],
  commands: [],
  validateArgs: exactly(1),
  run: (call) =>
    withActivity(call, UNSUPPORTED, async (ask) => {
      const {
        args: [id = ''],
        flags,
        ports,
        print,
      } = call;
      const found = await ask((session) => session.call(ListClients, { id }));
      print(clientsText(found));
      if (id === '' || found.rows.length === 0)
        throw new CommandError('no member has an open connection with that ID');
      if (!flags.isSet('yes') && (await ports.confirm?.('Close this connection?')) !== true)
        throw new CommandError(
          'the connection was not closed',
          ExitCode.error,
          'confirm in a terminal, or add --yes',
        );
      await ask((session) => session.call(CloseClient, { id }));
      print('Closed.\n');
    }),
};

export const clientsCommand: Command = {
  name: 'clients',
  takes: ' [flags]',
  about: 'List the clients of all members, with their calls, watches and leases',
  flags: [
    {
      name: 'sort',
      type: 'string',
      about:
        'Column to sort by: calls, errors, bytes, watchers, lag, leases, age, connections, member, address, user, certificate, agent, protocol or method',
      defaultText: 'calls',
    },
    { name: 'group-by', type: 'string', about: 'Sum up the connections of each "user" or "host"' },
    {
      name: 'limit',
      type: 'uint32',
      about: 'Maximum number of rows, up to 20000',
      defaultText: '100',
    },
    {
      name: 'id',
      type: 'string',
      about: 'Show only this connection, with up to 1000 of its watchers and leases',
    },
    { name: 'lease', type: 'string', about: 'Show only the clients that renew this lease, in hex' },
    {
      name: 'refresh',
      type: 'duration',
      about: 'Repeat at this interval, as top does',
      defaultText: '0s',
    },
    ...CLIENT_FLAGS,
  ],
  commands: [closeCommand],
  validateArgs: exactly(0),
  run: async (call) => {
    const { flags, ports, print } = call;
    const format = FORMATS.get(flags.text('write-out'));
    if (format === undefined) throw unsupportedFormat(flags.text('write-out'), [...FORMATS.keys()]);
    const request = listingOf(call);
    const intervalMs = flags.ms('refresh');
    const redraws = intervalMs > 0 && format === clientsText;
    await withActivity(call, UNSUPPORTED, async (ask) => {
      for (;;) {
        const text = format(await ask((session) => session.call(ListClients, request)));
        print(redraws ? CLEAR_SCREEN + text : text);
        if (intervalMs <= 0) return;
        await ports.pause(intervalMs);
      }
    });
  },
};

function listingOf({ flags }: CommandCall): ListClientsRequest {
  const lease = flags.text('lease');
  if (!/^[\da-f]{0,16}$/i.test(lease))
    throw new CommandError(
      '--lease must be a lease ID in hex, as etcdctl prints it',
      ExitCode.badArguments,
    );
  return {
    sort: flags.text('sort'),
    group: flags.text('group-by'),
    limit: flags.number('limit'),
    id: flags.text('id'),
    lease: BigInt.asIntN(64, BigInt(`0x0${lease}`)),
    search: '',
  };
}
