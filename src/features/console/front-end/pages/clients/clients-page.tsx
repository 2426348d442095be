/** The connections of all members, with their calls, watches and leases. */
import { ArrowDownWideNarrow } from 'lucide';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { call } from '../../api/calls.ts';
import { useLoad } from '../../api/use-load.ts';
import { href, route } from '../../frame/route.ts';
import { Button, Choice, Field } from '../../parts/controls.tsx';
import { ForRoot, Loaded } from '../../parts/states.tsx';
import { t } from '../../texts/texts.ts';
import { type Client, inPlace, matches } from './client-rows.ts';
import { ClientDetails, ClientTable, NotAsked } from './client-table.tsx';

const ROWS = 200;
/** The page selects the rows that match, so it asks for as many as the server allows, and less often. */
const SEARCHED_ROWS = 20_000;
const POLL_MS = { list: 2000, search: 5000 };
const TYPING_MS = 300;

/** Whether the user may be about to press something in a row. */
function isAimedAt(): boolean {
  return document.querySelector('.client-table :is(tbody:hover, :popover-open)') !== null;
}

/** The rows are sorted when the question changes or `sorts` is incremented, and otherwise stay in place. */
function useClients(query: { sort: string; group: string; search: string; limit: number }) {
  const { sort, group, search, limit } = query;
  const [sorts, setSorts] = useState(0);
  const isSearch = search !== '';
  const load = useLoad(
    async (stop) => {
      if (isSearch) await new Promise((resolve) => setTimeout(resolve, TYPING_MS));
      return call(
        'ListClients',
        { sort, group, search, limit: isSearch ? SEARCHED_ROWS : limit },
        stop,
      );
    },
    [sort, group, isSearch],
    isSearch ? POLL_MS.search : POLL_MS.list,
  );
  // The members choose by the search which watchers and leases a row names. Meanwhile, the last listing is searched.
  useEffect(() => {
    if (isSearch) load.reload();
  }, [search]);
  const listing = load.result?.data;
  const placed = useMemo(() => ({ rows: [] as Client[] }), [sort, group, search, sorts]);
  const { rows, found } = useMemo(() => {
    const hits = listing?.rows.filter((client) => matches(client, search)) ?? [];
    // A pointer that is left over the table must not make it grow without end.
    const keepsGone = isAimedAt() && placed.rows.length < 2 * limit;
    placed.rows = inPlace(placed.rows, hits.slice(0, limit), { group, keepsGone });
    return { rows: placed.rows, found: hits.length };
  }, [listing, placed, limit]);
  return { load, rows, found, sortAgain: () => setSorts(sorts + 1) };
}

function Clients({ isHidden }: { isHidden: boolean }) {
  const [sort, setSort] = useState('calls');
  const [group, setGroup] = useState('');
  const [search, setSearch] = useState('');
  const [limit, setLimit] = useState(ROWS);
  const { load, rows, found, sortAgain } = useClients({ sort, group, search, limit });
  const showMore = (): void => {
    setLimit(2 * limit);
    load.reload();
  };
  if (isHidden) return null;
  return (
    <>
      <div class="bar">
        <Field
          label={t.find}
          type="search"
          data-key="/"
          value={search}
          onInput={({ currentTarget }) => setSearch(currentTarget.value)}
        />
        <Choice
          label={t.clients.groupBy}
          value={group}
          options={t.clients.groups}
          onChoice={setGroup}
        />
        <Choice
          label={t.clients.sortBy}
          value={sort}
          options={t.clients.columns}
          onChoice={setSort}
        />
        <Button icon={ArrowDownWideNarrow} act={sortAgain}>
          {t.clients.sortAgain}
        </Button>
      </div>
      <Loaded of={load}>
        {({ more, notAsked }) => (
          <section class="box cards">
            {rows.length > 0 && <ClientTable rows={rows} group={group} />}
            <div class="head">
              <p class="quiet">
                {(more ? t.clients.atLeast : t.clients.rows)(found)} {t.clients.period}
              </p>
              {(search === '' ? more : found > limit) && (
                <Button act={showMore}>{t.clients.showMore(limit)}</Button>
              )}
            </div>
            <NotAsked members={notAsked} />
          </section>
        )}
      </Loaded>
    </>
  );
}

function Connection({ id }: { id: string }) {
  const load = useLoad((stop) => call('ListClients', { id }, stop), [id], POLL_MS.list);
  return (
    <>
      <a href={href('clients')}>{t.showAll}</a>
      <Loaded of={load}>
        {({ rows: [client], notAsked }) => (
          <section class="box cards">
            {client === undefined ? (
              <p>{t.clients.notOpen}</p>
            ) : (
              <>
                <ClientTable rows={[client]} />
                <ClientDetails client={client} />
              </>
            )}
            <NotAsked members={notAsked} />
          </section>
        )}
      </Loaded>
    </>
  );
}

export function ClientsPage() {
  const { item: id } = route.value;
  // The list stays mounted, so that its search and order are there after a look at one connection.
  return (
    <ForRoot what={t.pages.clients}>
      {id !== '' && <Connection id={id} />}
      <Clients isHidden={id !== ''} />
    </ForRoot>
  );
}

/** The clients that have last renewed a lease, at each member. */
export function Renewers({ lease }: { lease: bigint }) {
  const load = useLoad((stop) => call('ListClients', { lease }, stop), [lease], 5000);
  return (
    <section class="box cards">
      <h2>{t.clients.renewedBy}</h2>
      <Loaded of={load}>
        {({ rows, notAsked }) => (
          <>
            {rows.length === 0 ? (
              <p>{t.clients.noRenewer}</p>
            ) : (
              <ClientTable
                rows={rows.toSorted((a, b) => a.member.localeCompare(b.member))}
                areRenewers
              />
            )}
            <NotAsked members={notAsked} />
          </>
        )}
      </Loaded>
    </section>
  );
}
