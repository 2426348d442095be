/** Changes as they happen, or replayed from a past revision. */
import { History, Pause, Play, Radio } from 'lucide';
import { useEffect, useState } from 'preact/hooks';
import { etcdctl } from '../../api/commands.ts';
import { hasLeader, mayReadAllBelow, session } from '../../api/session.ts';
import { shown, typed } from '../../bytes/text.ts';
import { go, href, type Place, route } from '../../frame/route.ts';
import { Command } from '../../parts/command.tsx';
import { Button, Field, submitted } from '../../parts/controls.tsx';
import { Buttons } from '../../parts/menu.tsx';
import { Empty, Failure, NotOnLearner, Spinner } from '../../parts/states.tsx';
import { Diff, ValueView } from '../../parts/value-view.tsx';
import { clockTime } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { FEED_CHANGES_MAX, type Feed, type SeenChange } from './feed.ts';
import { useFeed, type WatchState } from './use-feed.ts';

const ANNOUNCE_MS = 10_000;
const ROWS = 50;
const STATE_STYLES = {
  connecting: '',
  live: 'good',
  reconnecting: 'warn',
  paused: '',
  failed: 'bad',
};

/** `etcdctl watch` runs whatever follows `--` as a command, so a key cannot begin with a dash. */
function watchCommand({ item, folder = '', revision }: Place): string | undefined {
  if ((item || folder).startsWith('-') || (item === '' && !mayReadAllBelow(folder)))
    return undefined;
  const flags = `${item === '' ? ' --prefix' : ''}${revision > 0 ? ` --rev=${revision}` : ''}`;
  return etcdctl(`watch --prev-kv${flags}`, [item || folder]);
}

/** The previous value is missing if it was compacted. */
function Values({ change: { key, isCreate, before, after } }: { change: SeenChange }) {
  if (isCreate || before !== undefined) return <Diff name={key} before={before} after={after} />;
  return after === undefined ? null : <ValueView name={key} value={after} />;
}

function Change({ change }: { change: SeenChange }) {
  const { key, revision, timeMs, isCreate, before, after } = change;
  const kind = (after === undefined && 'deleted') || (isCreate && 'created') || 'changed';
  const [isOpen, setOpen] = useState((before?.length ?? 0) + (after?.length ?? 0) < 2000);
  return (
    <li>
      <div class="head">
        <span class={`tag ${{ deleted: 'bad', created: 'good', changed: '' }[kind]}`}>
          {t[kind]}
        </span>
        <a href={href('keys', { item: key, revision })}>
          <code>{shown(key)}</code>
        </a>
        <small>
          {t.revisionNamed(revision)} {timeMs !== undefined && <time>· {clockTime(timeMs)}</time>}
        </small>
        {!isOpen && <Button act={() => setOpen(true)}>{t.changes}</Button>}
      </div>
      {isOpen && <Values change={change} />}
    </li>
  );
}

/** An open watch receives nothing without a leader, or before its start revision exists. */
function statusOf(state: WatchState, { revision }: Place, { seen }: Feed) {
  const status = { style: STATE_STYLES[state], tag: t.watchStates[state], empty: t.notWatching };
  if (state !== 'live') return status;
  if (!hasLeader.value) return { ...status, style: 'warn', tag: t.noLeader };
  const current = session().revision;
  if (seen === 0 && revision > current + 1)
    return { style: 'warn', tag: t.waiting, empty: t.waitsForRevision(revision, current) };
  return { ...status, empty: t.noChanges };
}

/** Tells screen readers the number of events, at a rate that they can follow. */
function Announcement({ feed }: { feed: Feed }) {
  const [announced, setAnnounced] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setAnnounced(feed.seen), ANNOUNCE_MS);
    return () => clearInterval(timer);
  }, [feed]);
  return (
    <p class="unseen" role="status">
      {t.changeCount(announced)}
    </p>
  );
}

function Watching({ place }: { place: Place }) {
  const [isPaused, setPaused] = useState(false);
  const [rows, setRows] = useState(ROWS);
  const { feed, state, error, retry, replay } = useFeed(place, isPaused);
  const [filter, setFilter] = useState(shown(feed.filter));
  const { changes, skipped } = feed.matching(typed(filter));
  const { style, tag, empty } = statusOf(state, place, feed);
  const replayNow = (): void => {
    replay();
    setPaused(false);
  };
  const pause = {
    label: isPaused ? t.resume : t.pause,
    icon: isPaused ? Play : Pause,
    shortcut: 'p',
    run: () => setPaused(!isPaused),
  };
  return (
    <section class="box">
      <div class="head bar">
        <h2>
          {t.changeCount(feed.seen)} <span class={`tag ${style}`}>{tag}</span>
        </h2>
        <Buttons of={[feed.lacks(changes) && { label: t.replay, icon: History, run: replayNow }]} />
        <Field
          label={t.filter}
          data-key="/"
          value={filter}
          onInput={({ currentTarget }) => setFilter(currentTarget.value)}
        />
        <Buttons of={[pause]} />
      </div>
      <Announcement feed={feed} />
      <Failure error={error} retry={retry} />
      {skipped > 0 && <p class="box warn">{t.flood(skipped, FEED_CHANGES_MAX)}</p>}
      {feed.restoredAt > 0 && <p class="box warn">{t.watchRestored(feed.restoredAt)}</p>}
      {feed.compactedTo > 0 && <p class="box warn">{t.watchGap(feed.compactedTo)}</p>}
      {state === 'connecting' && <Spinner />}
      {changes.length === 0 && state !== 'connecting' && state !== 'failed' && (
        <Empty icon={Radio} text={empty}>
          <Command line={watchCommand(place)} />
        </Empty>
      )}
      <ol class="feed">
        {changes.slice(0, rows).map((change) => (
          <Change key={`${change.restores} ${change.revision} ${change.key}`} change={change} />
        ))}
      </ol>
      {changes.length > rows && (
        <Button
          act={() => {
            setRows(2 * rows);
            setPaused(true);
          }}
        >
          {t.older}
        </Button>
      )}
    </section>
  );
}

export function WatchPage() {
  if (session().isLearner) return <NotOnLearner icon={Radio} />;
  const place = route.value;
  const isOne = place.item !== '';
  const onSubmit = (event: Event): void => {
    const given = submitted(event);
    go('live', {
      [isOne ? 'item' : 'folder']: typed(given('name')),
      revision: Number(given('from')),
    });
  };
  return (
    <div class="stack" key={href('live', place)}>
      <form class="bar" onSubmit={onSubmit}>
        <Field
          label={isOne ? t.key : t.prefix}
          name="name"
          placeholder={t.allKeys}
          defaultValue={shown(place.item || (place.folder ?? ''))}
        />
        <Field
          label={t.fromRevision}
          name="from"
          type="number"
          min={1}
          defaultValue={place.revision > 0 ? String(place.revision) : ''}
        />
        <button type="submit">{t.watch}</button>
      </form>
      <Watching place={place} />
    </div>
  );
}
