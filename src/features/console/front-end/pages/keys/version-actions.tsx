/** The actions on the version of a key that is shown. */
import { Copy, Download, Pencil, Radio, RotateCcw, Trash } from 'lucide';
import { fromLatin1 } from '../../../../../base/bytes.ts';
import { type KeyChange, unusableLeases } from '../../api/keys.ts';
import { mayWrite } from '../../api/session.ts';
import type { Answered } from '../../api/wire.ts';
import { isKubernetes } from '../../bytes/kubernetes-signature.ts';
import { type Bytes, leaseText, shown } from '../../bytes/text.ts';
import { kindOf } from '../../bytes/value.ts';
import { go, route } from '../../frame/route.ts';
import type { ActionList } from '../../parts/actions.ts';
import { writeClipboard } from '../../parts/command.tsx';
import { Consent } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { downloadBytes } from '../../parts/download.ts';
import { Buttons, Menu } from '../../parts/menu.tsx';
import { notify } from '../../parts/notice.tsx';
import { Diff } from '../../parts/value-view.tsx';
import { t } from '../../texts/texts.ts';
import { applyChanges } from './apply-changes.tsx';
import { LeaseEffect } from './change-plan.tsx';
import { editKey } from './edit-dialog.tsx';
import { askToDeleteKeys } from './key-actions.tsx';

export type Version = Answered<'History'>['versions'][number];

const EXTENSIONS = { json: 'json', yaml: 'yaml', text: 'txt', binary: 'bin', kubernetes: 'bin' };

/** The key gets the version's lease if that can be used, and otherwise keeps its current one. */
async function askToRestore(key: Bytes, was: KeyChange['was'], version: Version): Promise<void> {
  const { value, revision } = version;
  const obstacle = (await unusableLeases([version.lease])).get(version.lease);
  const lease = obstacle === undefined ? version.lease : (was?.lease ?? 0n);
  ask({
    title: t.restoreTitle(revision),
    action: t.restore,
    isDanger: true,
    body: (
      <>
        <p>
          <code>{shown(key)}</code>
        </p>
        <Diff name={key} before={was?.value} after={value} />
        <LeaseEffect was={was} value={value} lease={lease} />
        {lease === 0n && obstacle !== undefined && (
          <div class="box warn">
            <p>{t.unusableLease[obstacle](leaseText(version.lease))}</p>
            <Consent label={t.withoutLease} />
          </div>
        )}
      </>
    ),
    run: () =>
      applyChanges([{ key, was, value, lease }], { verb: 'restored' }).then(() =>
        go('keys', { ...route.value, revision: 0 }),
      ),
  });
}

/** `version` is the displayed version or, if that has no value, the last earlier one that has. */
export function VersionActions({
  name,
  newest,
  version,
}: {
  name: Bytes;
  newest: Version;
  version: Version | undefined;
}) {
  const was: KeyChange['was'] = newest.isDelete
    ? undefined
    : { ...newest, modRevision: newest.revision };
  const watch = {
    label: t.watch,
    icon: Radio,
    shortcut: 'w',
    run: () => go('live', { item: name }),
  };
  const subject = shown(name.slice(0, 200));
  if (version === undefined)
    return (
      <div class="bar">
        <Buttons of={[watch]} subject={subject} />
      </div>
    );
  const { value, revision } = version;
  const isProtected = isKubernetes(name, value) || isKubernetes(name, newest.value);
  const writes: ActionList = [
    revision === newest.revision
      ? { label: t.edit, icon: Pencil, shortcut: 'e', run: () => editKey(name, was) }
      : {
          label: t.restore,
          icon: RotateCcw,
          shortcut: 'r',
          run: () => askToRestore(name, was, version),
        },
    was !== undefined && {
      label: t.delete,
      icon: Trash,
      isDanger: true,
      run: () => askToDeleteKeys([{ ...was, key: name }]),
    },
  ];
  const download = (): void =>
    downloadBytes(fromLatin1(value), {
      subject,
      revision,
      extension: EXTENSIONS[kindOf(name, value)],
    });
  const more = [
    { label: t.download, icon: Download, run: download },
    {
      label: t.copyBase64,
      icon: Copy,
      run: async () => (await writeClipboard(btoa(value))) && notify(t.copied),
    },
  ];
  return (
    <div class="bar">
      <Buttons
        of={mayWrite(name) && !isProtected ? writes.toSpliced(1, 0, watch) : [watch]}
        subject={subject}
      />
      <Menu of={more} subject={subject} />
      {isProtected && <span class="tag">{t.managedByKubernetes}</span>}
    </div>
  );
}
