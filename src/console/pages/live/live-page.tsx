/** Changes as they happen, or played from a past revision. */
import { useEffect, useState } from 'preact/hooks';
import { CallError, isLoginNeeded, watch } from '../../api/calls.ts';
import { isIdle, nowMs, session } from '../../api/session.ts';
import { partsOf } from '../../bytes/ranges.ts';
import { shellWord, shown, typed } from '../../bytes/text.ts';
import { go, href, type Place, route } from '../../frame/route.ts';
import { Button, Command, Field, submitted } from '../../parts/controls.tsx';
import { Failure } from '../../parts/states.tsx';
import { Diff } from '../../parts/value-view.tsx';
import { clockTime, count } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { Feed, type SeenChange } from './feed.ts';

const DRAW_MS = 250;
const ANNOUNCE_MS = 10_000;
const ROWS = 50;

/** A pause closes the watch; it goes on from where it was, so nothing is missed. */
function useFeed({ item, folder = '', revision }: Place, isPaused: boolean) {
  const [feed] = useState(() => new Feed(revision));
  const [error, setError] = useState<Error>();
  const [, setDrawn] = useState(0);
  const [announced, setAnnounced] = useState(0);
  const isOn = !isPaused && error === undefined && !isIdle.value && !isLoginNeeded.value;
  useEffect(() => {
    if (!isOn) return undefined;
    const ranges = item === '' ? partsOf(folder, session().readable) : [{ key: item }];
    if (ranges.length === 0) return setError(new CallError('permission denied'));
    const requests = ranges.map((range, at) => ({
      createRequest: {
        ...range,
        prevKv: true,
        startRevision: feed.next.get(BigInt(at)) ?? revision,
      },
    }));
    const close = watch(requests, (answer) => feed.take(answer, nowMs()), setError);
    const timers = [
      setInterval(() => setDrawn(feed.seen + feed.next.size), DRAW_MS),
      setInterval(() => setAnnounced(feed.seen), ANNOUNCE_MS),
    ];
    return () => {
      close();
      timers.forEach(clearInterval);
    };
  }, [isOn]);
  return { feed, error, announced, retry: () => setError(undefined) };
}

function Change({ change }: { change: SeenChange }) {
  const { key, revision, timeMs, before, after } = change;
  const [isOpen, setOpen] = useState((before?.length ?? 0) + (after?.length ?? 0) < 2000);
  return (
    <li>
      <div class="head">
        <span class="tag">
          {(after === undefined && t.deleted) || (before === undefined && t.created) || t.changed}
        </span>
        <a href={href('keys', { item: key, revision })}>
          <code>{shown(key)}</code>
        </a>
        <small>
          {count(revision)} {timeMs !== undefined && <time>· {clockTime(timeMs)}</time>}
        </small>
        {!isOpen && <Button act={() => setOpen(true)}>{t.changes}</Button>}
      </div>
      {isOpen && <Diff name={key} before={before} after={after} />}
    </li>
  );
}

function Watching({ place }: { place: Place }) {
  const [isPaused, setPaused] = useState(false);
  const [filter, setFilter] = useState('');
  const [rows, setRows] = useState(ROWS);
  const { feed, error, announced, retry } = useFeed(place, isPaused);
  feed.filter = typed(filter);
  const changes = feed.changes.filter(({ key }) => key.includes(feed.filter));
  const command = `etcdctl watch ${place.item === '' ? `--prefix ${shellWord(place.folder ?? '')}` : shellWord(place.item)}`;
  return (
    <section class="box">
      <div class="head bar">
        <h2>{t.changeCount(feed.seen)}</h2>
        <Field
          label={t.filter}
          data-key="/"
          value={filter}
          onInput={({ currentTarget }) => setFilter(currentTarget.value)}
        />
        <Button letter="p" act={() => setPaused(!isPaused)}>
          {isPaused ? t.goOn : t.pause}
        </Button>
      </div>
      <p class="unseen" role="status">
        {t.changeCount(announced)}
      </p>
      <Failure error={error} retry={retry} />
      {feed.skipped > 0 && <p class="box warn">{t.flood(feed.skipped)}</p>}
      {feed.next.size === 0 && error === undefined && (
        <div class="loading" role="img" aria-label={t.loading} />
      )}
      {feed.next.size > 0 && changes.length === 0 && (
        <>
          <p>{t.noChanges}</p>
          <Command line={command} />
        </>
      )}
      <ol class="feed">
        {changes.slice(0, rows).map((change) => (
          <Change key={change.number} change={change} />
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

export function LivePage() {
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
