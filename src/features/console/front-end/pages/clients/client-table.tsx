/** Clients in a table with one line each, and all details of one connection. */
import { Unplug } from 'lucide';
import type { ComponentChildren } from 'preact';
import { call } from '../../api/calls.ts';
import { etcdutl } from '../../api/commands.ts';
import { mayAdminister } from '../../api/session.ts';
import { leaseText, shown, visible } from '../../bytes/text.ts';
import { href } from '../../frame/route.ts';
import { Table } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { Menu } from '../../parts/menu.tsx';
import { ago, brief, count, duration, size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { rangeInWords } from '../access/permissions.ts';
import { type Client, type Listing, nameOf } from './client-rows.ts';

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

/** It is cut off where its cell ends, so its tooltip has all of it. */
const Text = ({ of }: { of: string }) => <code title={visible(of)}>{visible(of)}</code>;

/** The server cuts both ends of a range after 128 bytes, so those of a longer prefix are equal. */
function watchedText(range: Client['firstWatchers'][number]): string {
  return range.key === range.rangeEnd && range.key !== '\0'
    ? `${shown(range.key)}…`
    : rangeInWords(range);
}

/** The watchers, those that lag most first, and then the leases. */
function holdingsOf({ firstWatchers, firstLeases }: Client): ComponentChildren[] {
  return [
    ...firstWatchers.map((watcher) => (
      <>
        {watcher.lag > 0 && <span class="bad-text">{t.clients.lag(watcher.lag)} </span>}
        <Text of={watchedText(watcher)} />
      </>
    )),
    ...firstLeases.map(leaseText).map((item) => (
      <a href={href('leases', { item })}>
        <Text of={t.leaseNamed(item)} />
      </a>
    )),
  ];
}

function FirstHolding({ client }: { client: Client }) {
  const { id, watchers, leases } = client;
  const others = watchers + leases > 1 && `+${count(watchers + leases - 1)}`;
  return (
    <div class="holding">
      <span>{holdingsOf(client)[0]}</span>
      {others !== false &&
        (id === '' ? others : <a href={href('clients', { item: id })}>{others}</a>)}
    </div>
  );
}

function ageText({ id, ageMs, openConnections, closedConnections }: Client): string {
  return id === '' ? t.clients.connections(openConnections, closedConnections) : duration(ageMs);
}

function Row({ client, isRenewer }: { client: Client; isRenewer: boolean }) {
  const { id, address, isGone = false } = client;
  const { columns } = t.clients;
  const close = {
    label: t.clients.close,
    icon: Unplug,
    isDanger: true,
    run: () => askToClose(client),
  };
  const texts = [
    [columns.member, client.member],
    [columns.user, client.user || client.certificate],
    [columns.agent, client.agent || client.protocol],
    [columns.method, client.method],
  ] as const;
  const figures = [
    [columns.age, ageText(client)],
    [columns.calls, brief(client.callsPerMinute / 60)],
    [columns.errors, brief(client.errorsPerMinute / 60)],
    [columns.bytes, size(Math.round(client.bytesPerMinute / 60))],
  ] as const;
  const last = isRenewer ? <time>{ago(client.renewedMs)}</time> : <FirstHolding client={client} />;
  return (
    <tr class={isGone ? 'quiet' : undefined}>
      <th scope="row">
        {id === '' || isGone ? (
          <Text of={address || '–'} />
        ) : (
          <a href={href('clients', { item: id })}>
            <Text of={address} />
          </a>
        )}
      </th>
      {texts.map(([label, text]) => (
        <td data-label={label}>
          <Text of={text} />
        </td>
      ))}
      {figures.map(([label, figure]) => (
        <td data-label={label}>
          <data title={figure}>{isGone ? '–' : figure}</data>
        </td>
      ))}
      <td>{isGone ? t.clients.gone : last}</td>
      <td class="end">
        <Menu subject={address} of={id !== '' && !isGone && mayAdminister() ? [close] : []} />
      </td>
    </tr>
  );
}

interface TableProps {
  rows: readonly Client[];
  group?: string;
  /** The rows are the renewers of one lease. */
  areRenewers?: boolean;
}

export function ClientTable({ rows, group = '', areRenewers = false }: TableProps) {
  const { columns, lastRenewal, details } = t.clients;
  const { address, member, user, agent, method, calls, errors, bytes } = columns;
  const age = group === '' ? columns.age : columns.connections;
  const heads = [address, member, user, agent, method, age, calls, errors, bytes];
  return (
    <div class={group === '' ? 'client-table' : 'client-table grouped'}>
      <Table
        label={t.pages.clients}
        heads={[...heads, areRenewers ? lastRenewal : details, t.actions]}
      >
        {rows.map((client) => (
          <Row key={nameOf(client, group)} client={client} isRenewer={areRenewers} />
        ))}
      </Table>
    </div>
  );
}

export function ClientDetails({ client }: { client: Client }) {
  const names = ['address', 'user', 'certificate', 'agent', 'protocol'] as const;
  const holdings = holdingsOf(client);
  const hidden = client.watchers + client.leases - holdings.length;
  return (
    <dl>
      {names
        .filter((name) => client[name] !== '')
        .map((name) => (
          <>
            <dt>{t.clients.columns[name]}</dt>
            <dd>
              <Text of={client[name]} />
            </dd>
          </>
        ))}
      {client.leases > 0 && (
        <>
          <dt>{t.clients.lastRenewal}</dt>
          <dd>{ago(client.renewedMs)}</dd>
        </>
      )}
      <dt>{t.clients.details}</dt>
      <dd>
        {holdings.length === 0 ? '–' : holdings.map((holding) => <div>{holding}</div>)}
        {hidden > 0 && t.andMore(hidden)}
      </dd>
    </dl>
  );
}

export function NotAsked({ members }: { members: Listing['notAsked'] }) {
  return members.map(({ name, reason }) => (
    <p class="box warn">
      {t.clients.notAsked(visible(name))} <code>{visible(reason)}</code>
    </p>
  ));
}
