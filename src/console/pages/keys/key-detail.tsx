/** One key: its value, its past, and who made it so. */
import { useState } from 'preact/hooks';
import { fromLatin1 } from '../../../base/bytes.ts';
import { call } from '../../api/calls.ts';
import type { KeyChange } from '../../api/keys.ts';
import { mayWrite, nowMs, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import type { Answered } from '../../api/wire.ts';
import { type Bytes, idText, shown, visible } from '../../bytes/text.ts';
import { isKubernetes } from '../../bytes/value.ts';
import { go, href, route } from '../../frame/route.ts';
import { moved } from '../../frame/shortcuts.ts';
import { Button, copy, download, More } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { Loaded } from '../../parts/states.tsx';
import { Diff, ValueView } from '../../parts/value-view.tsx';
import { count } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { editKey } from './edit-dialog.tsx';
import { askToDeleteKeys, carryOut } from './key-actions.tsx';

type Version = Answered<'History'>['versions'][number];

interface KeyProps {
  name: Bytes;
  folder: Bytes;
}

interface Past {
  /** The newest version, and some that follow one another, the newest first. */
  readonly newest: Version | undefined;
  readonly versions: readonly Version[];
  readonly more: boolean;
  /** The revision of the version behind the first of them; 0 for none. */
  readonly newer: number;
}

const valueIn = (version: Version | undefined): Bytes | undefined =>
  version?.isDelete === false ? version.value : undefined;

/** Has the version at `wanted` and the one before it: among the newest, or else from there on. */
async function pastOf(key: Bytes, wanted: number, stop: AbortSignal): Promise<Past> {
  let { versions, more, newer } = await call('History', { key }, stop);
  const [newest] = versions;
  const reached = (): number =>
    versions.filter(({ revision }) => wanted === 0 || revision <= wanted).length;
  if (more && reached() === 0)
    ({ versions, more, newer } = await call('History', { key, revision: wanted }, stop));
  if (!more || reached() > 1) return { newest, versions, more, newer };
  const older = await call(
    'History',
    { key, revision: (versions.at(-1)?.revision ?? 0) - 1 },
    stop,
  );
  return { newest, versions: [...versions, ...older.versions], more: older.more, newer };
}

function authorship({ author, isDelete }: Version, before?: Version): string {
  if (author === undefined) return isDelete ? t.deletedUnknown : t.authorUnknown;
  const ageMs = nowMs() - author.timeMs;
  if (author.isLeaseEnd)
    return t.endedWithLease(ageMs, before === undefined ? '' : idText(before.lease));
  return (isDelete ? t.deletedBy : t.changedBy)(
    ageMs,
    visible(author.user) || t.noLogin,
    author.member || '?',
  );
}

export function KeyDetail({ name, folder }: KeyProps) {
  const { revision } = route.value;
  const [anchor, setAnchor] = useState(revision);
  const [held] = useState<{ past?: Past; anchor?: number; seen?: number | undefined }>({});
  // A list of names tells for a fraction of the price whether there is anything new.
  const load = useLoad(
    async (stop) => {
      const seen = (await call('Range', { key: name, keysOnly: true, serializable: true }, stop))
        .kvs[0]?.modRevision;
      if (held.past === undefined || seen !== held.seen || anchor !== held.anchor)
        Object.assign(held, { seen, anchor, past: await pastOf(name, anchor, stop) });
      return held.past as Past;
    },
    [anchor],
    3000,
  );
  const { past } = held;
  if (past !== undefined && anchor !== revision && !covers(past, revision)) setAnchor(revision);
  return (
    <>
      <div class="head">
        <h2>
          <code>{shown(name.slice(0, 2000))}</code>
        </h2>
        <Button letter="Escape" act={() => go('keys', { folder })}>
          {t.close}
        </Button>
      </div>
      <Loaded of={{ ...load, result: past && { data: past } }}>
        {(data) => <Versions name={name} folder={folder} past={data} />}
      </Loaded>
    </>
  );
}

function covers({ newest, versions, more }: Past, wanted: number): boolean {
  const revision = wanted || (newest?.revision ?? 0);
  return (
    revision <= (versions[0]?.revision ?? 0) &&
    (!more || revision > (versions.at(-1)?.revision ?? 0))
  );
}

function Versions({ past, ...props }: KeyProps & { past: Past }) {
  const { name, folder } = props;
  const { revision } = route.value;
  const at = past.versions.findIndex((one) => revision === 0 || one.revision <= revision);
  const [version, before, { newest }] = [past.versions[at], past.versions[at + 1], past];
  if (newest === undefined)
    return (
      <p>
        {t.noSuchKey}{' '}
        {mayWrite(name) && <Button act={() => editKey(name, undefined)}>{t.newKey}</Button>}
      </p>
    );
  const toNewest = <a href={href('keys', { item: name, folder })}>{t.toNewest}</a>;
  if (version === undefined)
    return (
      <p>
        {t.errors.compacted} {toNewest}
      </p>
    );
  const isOld = version.revision !== newest.revision;
  return (
    <>
      {isOld && (
        <p class="box warn">
          {t.oldVersion(version.revision)} {toNewest}
        </p>
      )}
      <Actions name={name} newest={newest} version={version.isDelete ? before : version} />
      {version.isDelete ? (
        <p class="box">{authorship(version, before)}</p>
      ) : (
        <>
          <p class="quiet">
            {t.aboutValue(version.value.length, version.revision)}{' '}
            {version.lease !== 0n && (
              <a href={href('leases', { item: idText(version.lease) })}>
                {t.leaseNamed(idText(version.lease))}
              </a>
            )}
          </p>
          <ValueView name={name} value={version.value} />
        </>
      )}
      <History {...props} past={past} at={at} />
      {session().isRoot && <Origin revision={version.revision} />}
      {before === undefined ? (
        <p class="quiet">{t.oldestVersion}</p>
      ) : (
        <Diff name={name} before={valueIn(before)} after={valueIn(version)} />
      )}
    </>
  );
}

function Actions({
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
  const { value = '', revision = 0 } = version ?? {};
  const isOpen = version !== undefined && mayWrite(name) && !isKubernetes(name, value);
  const restore = (): void =>
    ask({
      title: t.restoreTitle(revision),
      action: t.restore,
      body: <Diff name={name} before={was?.value} after={value} />,
      run: () =>
        carryOut([{ key: name, was, value, lease: was?.lease ?? 0n }]).then(() =>
          go('keys', { ...route.value, revision: 0 }),
        ),
    });
  return (
    <div class="bar">
      {isOpen &&
        (revision === newest.revision ? (
          <Button letter="e" act={() => editKey(name, was)}>
            {t.edit}
          </Button>
        ) : (
          <Button letter="r" act={restore}>
            {t.restore}
          </Button>
        ))}
      <Button letter="w" act={() => go('live', { item: name })}>
        {t.watch}
      </Button>
      {isOpen && was !== undefined && (
        <Button act={() => askToDeleteKeys([{ ...was, key: name }])}>{t.delete}</Button>
      )}
      <More>
        <Button act={() => download(`${shown(name).split('/').at(-1)}.bin`, fromLatin1(value))}>
          {t.download}
        </Button>
        <Button act={() => copy(btoa(value))}>{t.copyBase64}</Button>
      </More>
    </div>
  );
}

function History({
  name,
  folder,
  past: { versions, more, newer },
  at,
}: KeyProps & { past: Past; at: number }) {
  const show = (number: number | undefined): void => {
    const revision = number === -1 && newer > 0 ? newer : versions[number ?? -1]?.revision;
    if (revision === undefined) return;
    go('keys', { item: name, folder, revision });
    document.getElementById(`version-${number}`)?.scrollIntoView({ block: 'nearest' });
  };
  return (
    <>
      <div class="head">
        <h3>{t.history}</h3>
        {versions.length > 1 && (
          <>
            <Button letter="[" act={() => show(at + 1)}>
              {t.older}
            </Button>
            <Button letter="]" act={() => show(at - 1)}>
              {t.newer}
            </Button>
          </>
        )}
      </div>
      <div
        class="options versions"
        role="listbox"
        tabIndex={0}
        data-key="h"
        aria-label={t.history}
        aria-activedescendant={`version-${at}`}
        onKeyDown={(event) => show(moved(event, at, versions.length))}
      >
        {versions.map((version, number) => (
          <div
            id={`version-${number}`}
            role="option"
            aria-selected={number === at}
            onClick={() => show(number)}
            title={version.author && new Date(version.author.timeMs).toLocaleString()}
          >
            <data>{count(version.revision)}</data>{' '}
            <small>
              {authorship(version, versions[number + 1])}
              {more && number === versions.length - 1 && ' ⋯'}
            </small>
          </div>
        ))}
      </div>
    </>
  );
}

/** The line of an audit log about a revision, if any member has one. */
function Origin({ revision }: { revision: number }) {
  const found = useLoad((stop) => call('Origin', { revision }, stop), [revision]).result?.data;
  if (found === undefined || found.timeMs === 0) return null;
  return (
    <p class="quiet">
      {t.audited(
        nowMs() - found.timeMs,
        visible(found.user) || t.noLogin,
        found.address,
        found.member,
      )}
    </p>
  );
}
