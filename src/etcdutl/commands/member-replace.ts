import { hexId } from '../../member/cluster/member.ts';
import { hintOnError } from '../../member/config/errors.ts';
import { parseMemberUrl } from '../../member/config/member-url.ts';
import { urlsHint } from '../../member/config/value-hints.ts';
import type { Session } from '../../server/client/session.ts';
import { memberProbe } from '../member-replace/member-probe.ts';
import { replaceMember } from '../member-replace/replace-member.ts';
import { CLIENT_FLAGS, withSession } from './client-flags.ts';
import { type Command, type CommandCall, exactly } from './command.ts';

export const memberReplaceCommand: Command = {
  name: 'replace',
  takes: ' <name or id> [flags]',
  about: 'Remove a dead member, given by name or ID, and add a new one in its place',
  flags: [
    {
      name: 'name',
      type: 'string',
      about: "Name of the new member, if it differs from the old one's",
    },
    {
      name: 'peer-urls',
      type: 'strings',
      about: "Peer URLs of the new member, if they differ from the old one's",
    },
    ...CLIENT_FLAGS,
  ],
  commands: [],
  validateArgs: exactly(1),
  run: (call) => withSession(call, (session) => replace(call, session)),
};

async function replace(
  { args: [member = ''], flags, ports, print }: CommandCall,
  session: Session,
): Promise<void> {
  const peerURLs = hintOnError(urlsHint(flags.text('peer-urls')), () =>
    flags.texts('peer-urls').map((url) => parseMemberUrl(url.trim()).text),
  );
  const {
    oldMember,
    added = oldMember,
    others,
  } = await replaceMember(
    session,
    { member, name: flags.text('name'), peerURLs },
    { probe: memberProbe(session.options), pause: ports.pause },
  );
  const name = flags.text('name') || oldMember.name || hexId(added.ID);
  const all = [...others, { ...added, name }].flatMap((one) =>
    one.peerURLs.map((url) => `${one.name || hexId(one.ID)}=${url}`),
  );
  const variables = {
    NAME: name,
    INITIAL_CLUSTER: all.sort().join(),
    INITIAL_ADVERTISE_PEER_URLS: added.peerURLs.join(),
    INITIAL_CLUSTER_STATE: 'existing',
  };
  print(
    `# Member ${hexId(added.ID)} has replaced ${hexId(oldMember.ID)}. Start it on an empty data directory with:\n`,
  );
  for (const [variable, value] of Object.entries(variables))
    print(`ETCD_${variable}="${value.replace(/["$`\\]/g, '\\$&')}"\n`);
}
