/** The flags of commands that talk to a running cluster: etcdctl's, with its `ETCDCTL_` variables. */

import { CommandError, type CommandFlag, ExitCode } from '../../cli/cobra/flag.ts';
import { readBoolean } from '../../member/config/go-values.ts';
import { splitList } from '../../member/config/secrets.ts';
import { clientDialTls } from '../../server/client/dial-tls.ts';
import { Session } from '../../server/client/session.ts';
import type { CommandCall } from './command.ts';

export const CLIENT_FLAGS: readonly CommandFlag[] = [
  {
    name: 'endpoints',
    type: 'string',
    about: 'Client endpoints of the running cluster, comma-separated',
    defaultText: '127.0.0.1:2379',
  },
  {
    name: 'cacert',
    type: 'string',
    about: "Path to the CA bundle (PEM) used to verify the members' certificates",
  },
  { name: 'cert', type: 'string', about: 'Path to the client certificate (PEM)' },
  { name: 'key', type: 'string', about: 'Path to the private key (PEM) for --cert' },
  {
    name: 'user',
    type: 'string',
    about: 'User to authenticate as: name:password, or a name together with --password',
  },
  { name: 'password', type: 'string', about: 'Password for --user' },
  {
    name: 'dial-timeout',
    type: 'duration',
    about: 'Timeout for connecting to the cluster',
    defaultText: '2s',
  },
  {
    name: 'command-timeout',
    type: 'duration',
    about: 'Timeout for each request to the cluster',
    defaultText: '1m0s',
  },
];

const CREDENTIALS = ['cacert', 'cert', 'key', 'user', 'password'];

/** The flags of `etcdctl make-mirror` for a second cluster. */
export const DESTINATION_FLAGS: readonly CommandFlag[] = [
  ...CREDENTIALS.map(
    (name): CommandFlag => ({
      name: `dest-${name}`,
      type: 'string',
      about: `As --${name}, for the destination`,
    }),
  ),
  {
    name: 'dest-insecure-transport',
    type: 'bool',
    about: 'If false, use TLS for a destination without a scheme',
    defaultText: 'true',
  },
];

/** Reads {@link CLIENT_FLAGS}. */
export function clientOptions(call: CommandCall): Promise<Session['options']> {
  // As for etcdctl, this asks for TLS at endpoints without a scheme.
  const wantsTls = readBoolean(call.environment['ETCDCTL_INSECURE_TRANSPORT'] ?? '') === false;
  return optionsOf(call, '', settingOf(call, 'endpoints'), wantsTls);
}

/** Reads {@link DESTINATION_FLAGS}. */
export function destinationOptions(
  call: CommandCall,
  endpoints: string,
): Promise<Session['options']> {
  return optionsOf(call, 'dest-', endpoints, !call.flags.isSet('dest-insecure-transport'));
}

function settingOf({ flags, environment }: CommandCall, name: string): string {
  const variable = `ETCDCTL_${name.toUpperCase().replace('-', '_')}`;
  return (flags.isGiven(name) ? undefined : environment[variable]) ?? flags.text(name);
}

async function optionsOf(
  call: CommandCall,
  side: '' | 'dest-',
  endpoints: string,
  wantsTls: boolean,
): Promise<Session['options']> {
  const { flags, logger } = call;
  const text = (name: string): string => settingOf(call, side + name);
  const [trustedCaFile, certFile, keyFile] = [text('cacert'), text('cert'), text('key')];
  if ((certFile === '') !== (keyFile === ''))
    throw new CommandError(
      `--${side}cert and --${side}key must be given together`,
      ExitCode.badArguments,
    );
  const shown = certFile === '' ? undefined : { certFile, keyFile };
  const tls = { shown, trustedCaFile, serverName: '', verifiesServer: true };
  for (const name of ['dial-timeout', 'command-timeout'])
    if (flags.ms(name) < 0)
      throw new CommandError(`--${name} must not be negative`, ExitCode.badArguments);
  return {
    endpoints: splitList(endpoints),
    tls: wantsTls || trustedCaFile + certFile !== '' ? await clientDialTls(tls, logger) : undefined,
    user: userOf(text('user'), text('password'), side),
    dialTimeoutMs: flags.ms('dial-timeout'),
    timeoutMs: flags.ms('command-timeout'),
  };
}

export async function withSession(
  call: CommandCall,
  use: (session: Session) => Promise<void>,
): Promise<void> {
  const session = new Session({ ...(await clientOptions(call)), waitForReady: 'once-connected' });
  await use(session).finally(() => session.close());
}

function userOf(name: string, password: string, side: string): Session['options']['user'] {
  if (name === '') return undefined;
  if (password !== '') return { name, password };
  const colon = name.indexOf(':');
  if (colon < 0)
    throw new CommandError(
      `--${side}user needs a password: name:password, --${side}password or ETCDCTL_${side === '' ? '' : 'DEST_'}PASSWORD`,
      ExitCode.badArguments,
    );
  return { name: name.slice(0, colon), password: name.slice(colon + 1) };
}
