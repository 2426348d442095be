/** `etcdutl-ts bootstrap`: the one-time permission for empty members to create a cluster. */
import { messageOf } from '../../base/error-text.ts';
import { CommandError } from '../../cli/cobra/flag.ts';
import { hintOnError } from '../../member/config/errors.ts';
import { parseMemberUrl } from '../../member/config/member-url.ts';
import { urlsHint } from '../../member/config/value-hints.ts';
import { PeerAgents } from '../../server/client/peer-agents.ts';
import { requestPeer } from '../../server/client/peer-request.ts';
import { EXTENSION_PREFIX } from '../../server/peer/rpc/extension-rpc-client.ts';
import { CONFIRM_EMPTY_HEADER } from '../../server/peer/serve/starting-member.ts';
import { CLIENT_FLAGS, clientOptions } from './client-flags.ts';
import { type Command, type CommandCall, exactly } from './command.ts';

const RETRY_MS = 500;

export const bootstrapCommand: Command = {
  name: 'bootstrap',
  takes: ' --endpoints {client URL of any member} [flags]',
  about: 'Let members that all wait without data create a cluster, and wait until it serves',
  flags: [
    ...CLIENT_FLAGS,
    {
      name: 'confirm-empty',
      type: 'bool',
      about:
        "Create an empty cluster even if the members' --backup-url holds keys, or cannot be listed",
    },
  ],
  commands: [],
  validateArgs: exactly(0),
  run,
};

async function run(call: CommandCall): Promise<void> {
  const { ports, logger, print } = call;
  const { endpoints, tls, timeoutMs } = await clientOptions(call);
  // Bootstrap needs all members to be up, so the first endpoint is enough.
  const [endpoint = ''] = endpoints;
  const url = endpoint.includes('://') ? endpoint : `${tls ? 'https' : 'http'}://${endpoint}`;
  const peerURL = hintOnError(urlsHint(url), () => parseMemberUrl(url).text);
  const agents = new PeerAgents(tls);
  const headers = call.flags.isSet('confirm-empty') ? { [CONFIRM_EMPTY_HEADER]: 'true' } : {};
  /** Resolves to the status, or to the reason why there is none, or why the member objects. */
  const statusOf = (method: 'GET' | 'POST', path: string): Promise<number | string> =>
    requestPeer({ peerURL, method, path, headers, timeoutMs }, agents).then(({ status, body }) => {
      if (status === 409) throw new CommandError(body.toString());
      return status === 424 ? body.toString() : status;
    }, messageOf);
  for (let logged: unknown; ; await ports.pause(RETRY_MS)) {
    const status = await statusOf('GET', '/version');
    if (status === 200) return print(`${peerURL} serves clients.\n`);
    // Repeated, since a member that restarts forgets the permission.
    const response =
      status === 503 ? await statusOf('POST', `${EXTENSION_PREFIX}bootstrap`) : status;
    // A member that began to serve between the two requests no longer has that path.
    if (response === 404 && (await statusOf('GET', '/version')) === 200) continue;
    if (response === logged) continue;
    logged = response;
    if (response === 200) logger.info('permitted the member to create a cluster');
    else logger.warn('waiting for the member; its log says what it waits for', { response });
  }
}
