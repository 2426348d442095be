/** Adds a learner, and shows the command that starts it. */
import { call, type Job, UserError } from '../../api/calls.ts';
import { etcdctl } from '../../api/commands.ts';
import { bytesOf, idText, shellLine } from '../../bytes/text.ts';
import { Field, type FormValues } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { t } from '../../texts/texts.ts';
import { type ClusterFacts, nameOf, type ShownMember } from './cluster-facts.ts';

const NAME = String.raw`\w[\w.\-]*`;

/** A member listens only on an IP address or on localhost. */
function listenUrlOf(peerUrl: string): string {
  return peerUrl.replace(/(?<=\/\/)(?!localhost:|[\d.]+:|\[)[^:]+/, '0.0.0.0');
}

/**
 * The page does not know how the other members protect their client URLs, so the learner serves
 * clients only on a socket of its own user.
 */
function startCommand(
  name: string,
  peerUrls: readonly string[],
  members: readonly ShownMember[],
): string {
  const others = members.flatMap((member) =>
    member.peerUrls.map((url) => `${nameOf(member)}=${url}`),
  );
  const flags = [
    `--name=${name}`,
    `--data-dir=${name}.etcd`,
    `--initial-cluster=${[...others, ...peerUrls.map((url) => `${name}=${url}`)].join()}`,
    '--initial-cluster-state=existing',
    `--listen-peer-urls=${peerUrls.map(listenUrlOf).join()}`,
    `--initial-advertise-peer-urls=${peerUrls.join()}`,
    `--listen-client-urls=unix://${name}.sock`,
    '--advertise-client-urls=none',
  ];
  return `umask 077; ${shellLine(['etcd-ts', ...flags].map(bytesOf))}`;
}

const isTls = (url: string): boolean => url.startsWith('https:');

function StartNotes({ peerUrls }: { peerUrls: readonly string[] }) {
  return (
    <>
      <p>{t.learner.startMeans}</p>
      {peerUrls.some(isTls) && <p class="box warn">{t.learner.addTlsFlags}</p>}
    </>
  );
}

/** The cluster learns a member's name only when that starts, so it is asked for again. */
export function showStartCommand({ id, peerUrls }: ShownMember, { members }: ClusterFacts): void {
  const others = members.filter((member) => member.id !== id);
  const isFree = (name: string): boolean =>
    new RegExp(`^${NAME}$`).test(name) && !others.some((member) => member.name === name);
  ask({
    title: t.learner.startCommand,
    body: (
      <>
        <Field label={t.name} name="name" defaultValue={`learner-${idText(id).slice(0, 4)}`} />
        <StartNotes peerUrls={peerUrls} />
      </>
    ),
    command: (values) =>
      isFree(values('name')) ? startCommand(values('name'), peerUrls, others) : undefined,
  });
}

/** The server counts a learner like a voter in this check, as etcd does, although no quorum is at risk. */
function explainRejection(error: Error, { members }: ClusterFacts): never {
  if (!error.message.includes('unhealthy cluster')) throw error;
  const down = members.filter(({ isConnected, isLearner }) => !isConnected && !isLearner);
  throw new UserError(
    down.length === 0
      ? t.learner.justConnected
      : `${t.membersDown(down.map(nameOf))} ${t.learner.needsVoters}`,
  );
}

async function addLearner(values: FormValues, { stop }: Job): Promise<void> {
  const [name, peerUrl] = [values('name'), values('peerUrl')];
  const cluster = await call('Members', {}, stop);
  if (cluster.members.some((member) => member.name === name)) throw new UserError(t.errors.exists);
  if (!isTls(peerUrl) && cluster.members.every(({ peerUrls }) => peerUrls.every(isTls)))
    throw new UserError(t.learner.needsTls);
  await call('MemberAdd', { peerURLs: [peerUrl], isLearner: true }).catch((error: Error) =>
    explainRejection(error, cluster),
  );
  stop?.throwIfAborted();
  ask({
    title: t.learner.startTitle(name),
    body: <StartNotes peerUrls={[peerUrl]} />,
    command: startCommand(name, [peerUrl], cluster.members),
  });
}

export function askToAddLearner(): void {
  ask({
    title: t.learner.add,
    action: t.learner.add,
    body: (
      <>
        <p>{t.learner.means}</p>
        <Field label={t.name} name="name" pattern={NAME} required />
        <Field
          label={t.learner.peerUrl}
          name="peerUrl"
          placeholder="https://10.0.0.4:2380"
          pattern="https?://[^\/,\s]+:\d+"
          required
        />
      </>
    ),
    command: (values) =>
      values('name') === '' || !/^\S+$/.test(values('peerUrl'))
        ? undefined
        : etcdctl(bytesOf(`member add --learner --peer-urls=${values('peerUrl')}`), [
            bytesOf(values('name')),
          ]),
    run: addLearner,
  });
}
