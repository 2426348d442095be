/** One key: its value, its history and the author of each version. */
import { ChevronDown, ChevronUp, X } from 'lucide';
import { useState } from 'preact/hooks';
import { call } from '../../api/calls.ts';
import { mayWrite, nowMs, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { type Bytes, leaseText, shown, visible } from '../../bytes/text.ts';
import { go, href, route } from '../../frame/route.ts';
import { moved } from '../../frame/shortcuts.ts';
import { Button, Field, IconButton, submitted } from '../../parts/controls.tsx';
import { Loaded, Spinner } from '../../parts/states.tsx';
import { Diff, ValueView } from '../../parts/value-view.tsx';
import { count, dateTime } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { Audited, useAuditedChanges, withAuthors } from './audited-changes.tsx';
import { editKey } from './edit-dialog.tsx';
import { type Version, VersionActions } from './version-actions.tsx';

interface KeyProps {
  name: Bytes;
  folder: Bytes;
}

interface Past {
  /** The latest version. `versions` is a page of consecutive versions, newest first. */
  readonly newest: Version | undefined;
  readonly versions: readonly Version[];
  readonly more: boolean;
  /** The revision of the next newer version after these; 0 for none. */
  readonly newer: number;
}

const valueIn = (version: Version | undefined): Bytes | undefined =>
  version?.isDelete === false ? version.value : undefined;

/** Loads a page of history that includes the version at revision `wanted` and its predecessor. */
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
  const [ageMs, user, member] = [
    nowMs() - author.timeMs,
    visible(author.user) || t.anonymous,
    author.member || '?',
  ];
  if (!author.isLeaseEnd) return (isDelete ? t.deletedBy : t.changedBy)(ageMs, user, member);
  const lease = before === undefined ? '' : leaseText(before.lease);
  if (author.isRevocation) return t.leaseRevoked(ageMs, lease, user, member);
  return author.isExpiry ? t.leaseExpired(ageMs, lease) : t.leaseEnded(ageMs, lease, user);
}

export function KeyDetail({ name, folder }: KeyProps) {
  const { revision } = route.value;
  const [anchor, setAnchor] = useState(revision);
  const [held] = useState<{ past?: Past; anchor?: number; seen?: string }>({});
  // A keys-only Range is much cheaper than History, and shows whether the key has changed.
  const load = useLoad(
    async (stop) => {
      const { kvs, header } = await call(
        'Range',
        { key: name, keysOnly: true, serializable: true },
        stop,
      );
      // A missing key may have been created and deleted in the meantime, and a compaction drops versions.
      const seen = `${kvs[0]?.modRevision ?? `-${header?.revision}`} ${session().compactRevision}`;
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
        <IconButton icon={X} label={t.close} letter="Escape" act={() => go('keys', { folder })} />
      </div>
      <Loaded
        of={{ ...load, result: past && { data: past, timeMs: load.result?.timeMs ?? Date.now() } }}
      >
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

function absenceAt(revision: number): string {
  return revision < session().compactRevision ? t.errors.compacted : t.didNotExist(revision);
}

function RevisionField({ name, folder }: KeyProps) {
  const onSubmit = (event: Event): void =>
    go('keys', { item: name, folder, revision: Number(submitted(event)('revision')) });
  return (
    <form class="bar" onSubmit={onSubmit}>
      <Field label={t.atRevision} name="revision" type="number" min={1} max={10 ** 15 - 1} />
      <button type="submit">{t.show}</button>
    </form>
  );
}

function Versions({ past: known, ...props }: KeyProps & { past: Past }) {
  const found = useAuditedChanges(known.versions);
  const past = { ...known, versions: withAuthors(known.versions, found) };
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
  if (version === undefined && past.more) return <Spinner />;
  const isFuture = revision > Math.max(session().revision, newest.revision);
  if (version === undefined || isFuture)
    return (
      <>
        <p>
          {isFuture ? t.errors.future : absenceAt(revision)} {toNewest}
        </p>
        <RevisionField {...props} />
      </>
    );
  const isOld = version.revision !== newest.revision;
  return (
    <>
      {isOld && (
        <p class="box warn">
          {t.oldVersion(version.revision)} {toNewest}
        </p>
      )}
      <VersionActions name={name} newest={newest} version={version.isDelete ? before : version} />
      {version.isDelete ? (
        <p class="box">{authorship(version, before)}</p>
      ) : (
        <>
          <p class="quiet">
            {t.aboutValue(version.value.length, version.revision)}{' '}
            {version.lease !== 0n && (
              <a href={href('leases', { item: leaseText(version.lease) })}>
                {t.leaseNamed(leaseText(version.lease))}
              </a>
            )}
          </p>
          <ValueView name={name} value={version.value} />
        </>
      )}
      <History {...props} past={past} at={at} />
      <Audited revision={version.revision} found={found} />
      {before === undefined ? (
        <p class="quiet">{t.oldestVersion}</p>
      ) : (
        <Diff name={name} before={valueIn(before)} after={valueIn(version)} />
      )}
      <RevisionField {...props} />
    </>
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
            <IconButton icon={ChevronDown} label={t.older} letter="[" act={() => show(at + 1)} />
            <IconButton icon={ChevronUp} label={t.newer} letter="]" act={() => show(at - 1)} />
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
            title={version.author && dateTime(version.author.timeMs)}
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
