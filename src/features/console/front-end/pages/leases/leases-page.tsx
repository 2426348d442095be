/** Leases, with their remaining time and their keys. */
import { Timer } from 'lucide';
import { useState } from 'preact/hooks';
import { call } from '../../api/calls.ts';
import { isStale, tickMs } from '../../api/freshness.ts';
import { hasLeader, mayChange, mayWrite, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { type Bytes, leasesOf, leaseText, shown, typed } from '../../bytes/text.ts';
import { go, href, route } from '../../frame/route.ts';
import { Button, Field, submitted, Table } from '../../parts/controls.tsx';
import { Buttons, Menu } from '../../parts/menu.tsx';
import { Empty, Loaded, NotOnLearner } from '../../parts/states.tsx';
import { countdown } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { Renewers } from '../clients/clients-page.tsx';
import { grantLeaseAction, leaseActions } from './lease-actions.tsx';

const PAGE_LEASES = 25;

interface ShownLease {
  readonly ID: bigint;
  readonly grantedTTL: number;
  /** The expiry time, on the browser's clock. */
  readonly endMs: number;
  /** Undefined if the user may not read all of them. */
  readonly keys: readonly Bytes[] | undefined;
}

function ifDenied<T>(fallback: () => T): (error: Error) => T {
  return (error) => {
    if (!error.message.includes('permission denied')) throw error;
    return fallback();
  };
}

/** `query` is a lease ID, or a key prefix. For a prefix, only its first page of keys is searched. */
async function search(query: Bytes, stop: AbortSignal) {
  for (const ID of leasesOf(query))
    if ((await call('LeaseTimeToLive', { ID }, stop)).grantedTTL > 0)
      return { ids: [ID], searchedKeys: 0 };
  const { rows, total } = await call('Page', { prefix: query }, stop).catch(
    ifDenied(() => ({ rows: [], total: 0 })),
  );
  const ids = [...new Set(rows.map(({ lease }) => lease))].filter((lease) => lease !== 0n);
  return { ids, searchedKeys: rows.length < total ? rows.length : 0 };
}

async function readLease(ID: bigint, stop: AbortSignal): Promise<ShownLease> {
  const lease = await call('LeaseTimeToLive', { ID, keys: true }, stop).catch(
    ifDenied(async () => ({ ...(await call('LeaseTimeToLive', { ID }, stop)), keys: undefined })),
  );
  return { ...lease, endMs: Date.now() + 1000 * lease.TTL };
}

async function readPage(query: Bytes, offset: number, stop: AbortSignal) {
  const found = query === '' ? undefined : await search(query, stop);
  const { ids, total } =
    found === undefined
      ? await call('Leases', { offset, limit: PAGE_LEASES }, stop)
      : { ids: found.ids.slice(offset, offset + PAGE_LEASES), total: found.ids.length };
  const leases = await Promise.all(ids.map((ID) => readLease(ID, stop)));
  return {
    total,
    searchedKeys: found?.searchedKeys ?? 0,
    leases: leases.filter(({ grantedTTL }) => grantedTTL > 0),
  };
}

/** A client may be renewing the lease, so stale data cannot be counted down. */
function TimeLeft({ endMs }: { endMs: number }) {
  return <time>{isStale.value ? '–' : countdown(endMs - Math.max(tickMs.value, Date.now()))}</time>;
}

function Row({ lease, keysShown }: { lease: ShownLease; keysShown: number }) {
  const { ID, keys } = lease;
  const isOwn = mayChange() && keys?.every(mayWrite) === true;
  return (
    <tr>
      <th scope="row">
        <a href={href('leases', { item: leaseText(ID) })}>
          <code>{leaseText(ID)}</code>
        </a>
      </th>
      <td data-label={t.timeLeft}>
        <TimeLeft endMs={lease.endMs} />
      </td>
      <td data-label={t.grantedTtl}>{countdown(1000 * lease.grantedTTL)}</td>
      <td class="wraps">
        {keys === undefined && <span class="quiet">{t.hiddenKeys}</span>}
        {keys?.slice(0, keysShown).map((key) => (
          <a class="line" href={href('keys', { item: key })}>
            <code>{shown(key)}</code>
          </a>
        ))}
        {keys !== undefined && keys.length > keysShown && t.andMore(keys.length - keysShown)}
      </td>
      <td class="end">
        <Menu subject={leaseText(ID)} of={isOwn ? leaseActions(ID) : []} />
      </td>
    </tr>
  );
}

function Leases({ query }: { query: Bytes }) {
  const [offset, setOffset] = useState(0);
  const load = useLoad((stop) => readPage(query, offset, stop), [offset], 5000);
  const lastOffset = Math.max(0, (load.result?.data.total ?? Infinity) - 1);
  if (offset > lastOffset) setOffset(lastOffset - (lastOffset % PAGE_LEASES));
  const only =
    query === '' || load.result?.data.total !== 1 ? undefined : load.result.data.leases[0];
  return (
    <>
      <Loaded of={load}>
        {({ total, leases, searchedKeys }) => (
          <section class="box cards">
            {total === 0 ? (
              <Empty icon={Timer} text={query === '' ? t.noLeases : t.nothingFound} />
            ) : (
              <>
                <div class="head">
                  <h2>{t.leaseCount(total)}</h2>
                  {offset > 0 && (
                    <Button act={() => setOffset(offset - PAGE_LEASES)}>{t.previous}</Button>
                  )}
                  {offset + PAGE_LEASES < total && (
                    <Button act={() => setOffset(offset + PAGE_LEASES)}>{t.next}</Button>
                  )}
                </div>
                <Table
                  label={t.pages.leases}
                  heads={[t.lease, t.timeLeft, t.grantedTtl, t.pages.keys, t.actions]}
                >
                  {leases.map((lease) => (
                    <Row key={String(lease.ID)} lease={lease} keysShown={total === 1 ? 1000 : 3} />
                  ))}
                </Table>
              </>
            )}
            {searchedKeys > 0 && <p class="box warn">{t.searchedKeys(searchedKeys)}</p>}
            {query === '' && !session().isRoot && <p class="quiet">{t.ownLeases}</p>}
          </section>
        )}
      </Loaded>
      {only !== undefined && session().isRoot && <Renewers lease={only.ID} />}
    </>
  );
}

export function LeasesPage() {
  if (session().isLearner) return <NotOnLearner icon={Timer} />;
  const { item } = route.value;
  return (
    <>
      <form
        class="bar"
        onSubmit={(event) => go('leases', { item: typed(submitted(event)('query')) })}
      >
        <Field
          key={item}
          label={t.leaseOrKey}
          name="query"
          data-key="/"
          defaultValue={shown(item)}
        />
        <button type="submit">{t.find}</button>
        {item !== '' && <Button act={() => go('leases')}>{t.showAll}</Button>}
        <span class="spacer" />
        <Buttons of={[grantLeaseAction()]} />
      </form>
      {hasLeader.value ? (
        <Leases key={item} query={item} />
      ) : (
        <section class="box">
          <Empty icon={Timer} text={t.leasesNeedLeader} />
        </section>
      )}
    </>
  );
}
