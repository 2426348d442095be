/** Adds a learner, and shows the command that starts it. */
import { call, UserError } from '../../api/calls.ts';
import { etcdctl } from '../../api/commands.ts';
import { bytesOf, idText, shellLine } from '../../bytes/text.ts';
import { Field, type FormValues } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { t } from '../../texts/texts.ts';
import type { ClusterFacts } from './member-actions.tsx';

/** A member listens only on an IP address or on localhost. */
function listenUrlOf(peerUrl: string): string {
  return peerUrl.replace(/(?<=\/\/)(?!localhost:|[\d.]+:|\[)[^:]+/, '0.0.0.0');
}

/**
 * The page does not know how the other members protect their client URLs, so the learner serves
 * clients only on a socket of its own user.
 */
function startCommand(name: string, peerUrl: string, { members }: ClusterFacts): string {
  const others = members.flatMap((member) =>
    member.peerUrls.map((url) => `${member.name || idText(member.id)}=${url}`),
  );
  const flags = [
    `--name=${name}`,
    `--data-dir=${name}.etcd`,
    `--initial-cluster=${[...others, `${name}=${peerUrl}`].join()}`,
    '--initial-cluster-state=existing',
    `--listen-peer-urls=${listenUrlOf(peerUrl)}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--listen-client-urls=unix://${name}.sock`,
    '--advertise-client-urls=none',
  ];
  return `umask 077; ${shellLine(['etcd-ts', ...flags].map(bytesOf))}`;
}

async function addLearner(values: FormValues): Promise<void> {
  const [name, peerUrl] = [values('name'), values('peerUrl')];
  const cluster = await call('Members', {});
  const isTls = (url: string): boolean => url.startsWith('https:');
  if (cluster.members.some((member) => member.name === name)) throw new UserError(t.errors.exists);
  if (!isTls(peerUrl) && cluster.members.every(({ peerUrls }) => peerUrls.every(isTls)))
    throw new UserError(t.learner.needsTls);
  await call('MemberAdd', { peerURLs: [peerUrl], isLearner: true });
  ask({
    title: t.learner.startTitle(name),
    body: (
      <>
        <p>{t.learner.startMeans}</p>
        {isTls(peerUrl) && <p class="box warn">{t.learner.addTlsFlags}</p>}
      </>
    ),
    command: startCommand(name, peerUrl, cluster),
  });
}

export function askToAddLearner(): void {
  ask({
    title: t.learner.add,
    action: t.learner.add,
    body: (
      <>
        <p>{t.learner.means}</p>
        <Field label={t.name} name="name" pattern="\w[\w.\-]*" required />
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
