/** The connections of all members, with their calls, watches and leases. */
import { Unplug } from 'lucide';
import { useState } from 'preact/hooks';
import { call } from '../../api/calls.ts';
import { etcdutl } from '../../api/commands.ts';
import { mayAdminister } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import type { Answered } from '../../api/wire.ts';
import { idText, shown, visible } from '../../bytes/text.ts';
import { href, route } from '../../frame/route.ts';
import { Choice, Table } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { Menu } from '../../parts/menu.tsx';
import { ForRoot, Loaded } from '../../parts/states.tsx';
import { brief, duration, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';

type Listing = Answered<'ListClients'>;
type Client = Listing['rows'][number];

function askToClose({ id, address, user, member }: Client): void {
  ask({
    title: t.clients.closeTitle(address),
    action: t.clients.close,
    isDanger: true,
    command: etcdutl('clients close', [id]),
    body: <p>{t.clients.closeMeans(visible(user) || t.anonymous, visible(member))}</p>,
    run: () => call('CloseClient', { id }),
  });
}

const Text = ({ of }: { of: string }) =>
  of === '' ? null : <code class="line">{visible(of)}</code>;

function Details({ client }: { client: Client }) {
  const { id, watchers, firstWatchers, leases, firstLeases } = client;
  const hidden = watchers - firstWatchers.length + leases - firstLeases.length;
  return (
    <>
      {firstWatchers.map(({ key, rangeEnd, lag }) => (
        <span class="line">
          <code>
            {rangeEnd === ''
              ? shown(key)
              : `${shown(key)} … ${rangeEnd === '\0' ? '' : shown(rangeEnd)}`}
          </code>{' '}
          {lag > 0 && <span class="bad-text">{t.clients.lag(lag)}</span>}
        </span>
      ))}
      {firstLeases.map((lease) => (
        <a class="line" href={href('leases', { item: idText(lease) })}>
          {t.leaseNamed(idText(lease))}
        </a>
      ))}
      {hidden > 0 &&
        (id === '' ? (
          t.andMore(hidden)
        ) : (
          <a href={href('clients', { item: id })}>{t.andMore(hidden)}</a>
        ))}
    </>
  );
}

function Row({ client }: { client: Client }) {
  const { id, openConnections, closedConnections } = client;
  const { columns } = t.clients;
  const close = {
    label: t.clients.close,
    icon: Unplug,
    isDanger: true,
    run: () => askToClose(client),
  };
  return (
    <tr>
      <th scope="row" class="wraps">
        <Text of={client.address} />
        <Text of={client.member} />
        <small>
          {id === '' ? (
            t.clients.connections(openConnections, closedConnections)
          ) : (
            <time>{duration(client.ageMs)}</time>
          )}
        </small>
      </th>
      <td class="wraps" data-label={columns.user}>
        <Text of={client.user} />
        <Text of={client.certificate === client.user ? '' : client.certificate} />
      </td>
      <td class="wraps" data-label={columns.agent}>
        <Text of={client.agent} />
        <Text of={client.protocol} />
      </td>
      <td data-label={columns.calls}>
        <data>{brief(client.callsPerMinute / 60)}</data>
        <Text of={client.method} />
      </td>
      <td data-label={columns.errors}>
        <data>{brief(client.errorsPerMinute / 60)}</data>
      </td>
      <td data-label={columns.bytes}>
        <data>{size(Math.round(client.bytesPerMinute / 60))}</data>
      </td>
      <td class="wraps">
        <Details client={client} />
      </td>
      <td class="end">
        <Menu subject={client.address} of={id !== '' && mayAdminister() ? [close] : []} />
      </td>
    </tr>
  );
}

export function ClientTable({
  listing: { rows, more, notAsked },
  none,
}: {
  listing: Listing;
  none: string;
}) {
  const { address, user, agent, calls, errors, bytes } = t.clients.columns;
  const heads = [address, user, agent, calls, errors, bytes, t.clients.details, t.actions];
  return (
    <>
      {rows.length === 0 ? (
        <p>{none}</p>
      ) : (
        <Table label={t.pages.clients} heads={heads}>
          {rows.map((client) => (
            <Row key={client.id || undefined} client={client} />
          ))}
        </Table>
      )}
      {more && <p class="quiet">{t.clients.more(rows.length)}</p>}
      <NotAsked members={notAsked} />
    </>
  );
}

export function NotAsked({ members }: { members: Listing['notAsked'] }) {
  return members.map(({ name, reason }) => (
    <p class="box warn">
      {t.clients.notAsked(visible(name))} <code>{visible(reason)}</code>
    </p>
  ));
}

function Clients() {
  const { item: id } = route.value;
  const [sort, setSort] = useState('calls');
  const [group, setGroup] = useState('');
  const load = useLoad(
    (stop) => call('ListClients', { sort, group, id }, stop),
    [sort, group, id],
    2000,
  );
  return (
    <>
      <div class="bar">
        <Choice
          label={t.clients.sortBy}
          name="sort"
          value={sort}
          options={t.clients.columns}
          onChoice={setSort}
        />
        <Choice
          label={t.clients.groupBy}
          name="group"
          options={t.clients.groups}
          onChoice={setGroup}
        />
        {id !== '' && <a href={href('clients')}>{t.showAll}</a>}
      </div>
      <Loaded of={load}>
        {(listing) => (
          <section class="box cards">
            <ClientTable listing={listing} none={t.clients.none} />
            <p class="quiet">{t.clients.period}</p>
          </section>
        )}
      </Loaded>
    </>
  );
}

export function ClientsPage() {
  return (
    <ForRoot what={t.pages.clients}>
      <Clients />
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
        {(listing) => <ClientTable listing={listing} none={t.clients.noRenewer} />}
      </Loaded>
    </section>
  );
}
