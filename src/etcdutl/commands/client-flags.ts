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

/** Reads {@link CLIENT_FLAGS}. */
export async function clientOptions({
  flags,
  environment,
  logger,
}: CommandCall): Promise<Session['options']> {
  const text = (name: string): string =>
    (flags.isGiven(name) ? undefined : environment[`ETCDCTL_${name.toUpperCase()}`]) ??
    flags.text(name);
  const [trustedCaFile, certFile, keyFile] = [text('cacert'), text('cert'), text('key')];
  if ((certFile === '') !== (keyFile === ''))
    throw new CommandError('--cert and --key must be given together', ExitCode.badArguments);
  const shown = certFile === '' ? undefined : { certFile, keyFile };
  const tls = { shown, trustedCaFile, serverName: '', verifiesServer: true };
  // As for etcdctl, this asks for TLS at endpoints without a scheme.
  const wantsTls = readBoolean(environment['ETCDCTL_INSECURE_TRANSPORT'] ?? '') === false;
  for (const name of ['dial-timeout', 'command-timeout'])
    if (flags.ms(name) < 0)
      throw new CommandError(`--${name} must not be negative`, ExitCode.badArguments);
  return {
    endpoints: splitList(text('endpoints')),
    tls: wantsTls || trustedCaFile + certFile !== '' ? await clientDialTls(tls, logger) : undefined,
    user: userOf(text('user'), text('password')),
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

function userOf(name: string, password: string): Session['options']['user'] {
  if (name === '') return undefined;
  if (password !== '') return { name, password };
  const colon = name.indexOf(':');
  if (colon < 0)
    throw new CommandError(
      '--user needs a password: name:password, --password or ETCDCTL_PASSWORD',
      ExitCode.badArguments,
    );
  return { name: name.slice(0, colon), password: name.slice(colon + 1) };
}
