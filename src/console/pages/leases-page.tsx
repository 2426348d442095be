/** Leases, their time, and the keys that hang on them. */
import { useEffect, useState } from 'preact/hooks';
import { call, Objection } from '../api/calls.ts';
import { readKey } from '../api/keys.ts';
import { hasLeader, mayChange } from '../api/session.ts';
import { useLoad } from '../api/use-load.ts';
import type { Answered } from '../api/wire.ts';
import { idText, leaseOf, shown, typed } from '../bytes/text.ts';
import { go, href, route } from '../frame/route.ts';
import { Button, Command, Field, submitted, Table } from '../parts/controls.tsx';
import { ask } from '../parts/dialog.tsx';
import { tellChange } from '../parts/notice.tsx';
import { Loaded } from '../parts/states.tsx';
import { countdown } from '../texts/numbers.ts';
import { t } from '../texts/texts.ts';
import { carryOut, SomeKeys } from './keys/key-actions.tsx';

const PAGE_LEASES = 25;

type ShownLease = Answered<'LeaseTimeToLive'> & { readonly endMs: number };

/** `wanted` is empty for all leases, or a lease, or the start of keys whose leases are meant. */
async function idsOf(wanted: string, stop: AbortSignal): Promise<bigint[]> {
  if (wanted === '') return (await call('LeaseLeases', {}, stop)).leases.map(({ ID }) => ID);
  const ID = leaseOf(wanted);
  if (ID !== undefined && (await call('LeaseTimeToLive', { ID }, stop)).grantedTTL > 0) return [ID];
  const { rows } = await call('Page', { prefix: wanted }, stop);
  return [...new Set(rows.map(({ lease }) => lease))].filter((lease) => lease !== 0n);
}

async function leasesOf(wanted: string, from: number, stop: AbortSignal) {
  if (!hasLeader.value) throw new Objection(t.leasesNeedLeader);
  const ids = (await idsOf(wanted, stop)).sort((a, b) => (a < b ? 1 : -1));
  const found = await Promise.all(
    ids
      .slice(from, from + PAGE_LEASES)
      .map((ID) => call('LeaseTimeToLive', { ID, keys: true }, stop)),
  );
  const leases = found
    .filter(({ grantedTTL }) => grantedTTL > 0)
    .map((one) => ({ ...one, endMs: Date.now() + 1000 * one.TTL }));
  return { total: ids.length, leases };
}

function askToGrant(): void {
  ask({
    title: t.grantLease,
    action: t.grant,
    command: 'etcdctl lease grant 60',
    body: <Field label={t.seconds} name="ttl" type="number" min={1} defaultValue="60" required />,
    run: async (given) =>
      go('leases', { item: idText((await call('LeaseGrant', { TTL: Number(given('ttl')) })).ID) }),
  });
}

function askToAttach({ ID }: ShownLease): void {
  ask({
    title: t.attachTitle(idText(ID)),
    action: t.attach,
    command: `etcdctl put --ignore-value --lease=${idText(ID)} KEY`,
    body: (
      <>
        <Field label={t.key} name="key" required />
        <p>{t.attachMeans}</p>
      </>
    ),
    run: async (given) => {
      const was = await readKey(typed(given('key')));
      if (was === undefined) throw new Objection(t.noSuchKey);
      await carryOut([{ ...was, was, lease: ID }]);
    },
  });
}

async function askToRevoke({ ID }: ShownLease): Promise<void> {
  const { keys } = await call('LeaseTimeToLive', { ID, keys: true });
  ask({
    title: t.revokeTitle(idText(ID)),
    action: t.revoke,
    command: `etcdctl lease revoke ${idText(ID)}`,
    body: (
      <>
        <p>{t.revokeMeans(keys.length)}</p>
        <SomeKeys keys={keys} />
      </>
    ),
    run: () => call('LeaseRevoke', { ID }).then(() => go('leases')),
  });
}

function TimeLeft({ endMs }: { endMs: number }) {
  const [, setTicks] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  return <time>{countdown(endMs - Date.now())}</time>;
}

function Row({ lease, keysShown }: { lease: ShownLease; keysShown: number }) {
  const { ID, keys } = lease;
  const renew = async (): Promise<void> =>
    tellChange((await call('LeaseKeepAlive', { ID })).TTL > 0 ? t.done : t.errors.lease);
  return (
    <tr>
      <th scope="row">
        <a href={href('leases', { item: idText(ID) })}>
          <code>{idText(ID)}</code>
        </a>
      </th>
      <td>
        <TimeLeft endMs={lease.endMs} />
      </td>
      <td>{countdown(1000 * lease.grantedTTL)}</td>
      <td>
        {keys.slice(0, keysShown).map((key) => (
          <a class="line" href={href('keys', { item: key })}>
            <code>{shown(key)}</code>
          </a>
        ))}
        {keys.length > keysShown && t.andMore(keys.length - keysShown)}
      </td>
      {mayChange() && (
        <td>
          <Button act={renew}>{t.keepAlive}</Button>{' '}
          <Button act={() => askToAttach(lease)}>{t.attach}</Button>{' '}
          <Button act={() => askToRevoke(lease)}>{t.revoke}</Button>
        </td>
      )}
    </tr>
  );
}

function Leases({ wanted }: { wanted: string }) {
  const [from, setFrom] = useState(0);
  const load = useLoad((stop) => leasesOf(wanted, from, stop), [from, hasLeader.value], 5000);
  return (
    <Loaded of={load}>
      {({ total, leases }) =>
        total === 0 ? (
          <div class="box">
            <p>{wanted === '' ? t.noLeases : t.nothingFound}</p>
            <Command line="etcdctl lease grant 60" />
          </div>
        ) : (
          <section class="box">
            <div class="head">
              <h2>{t.leaseCount(total)}</h2>
              {from > 0 && <Button act={() => setFrom(from - PAGE_LEASES)}>{t.newer}</Button>}
              {from + PAGE_LEASES < total && (
                <Button act={() => setFrom(from + PAGE_LEASES)}>{t.older}</Button>
              )}
            </div>
            <Table
              label={t.pages.leases}
              heads={[
                t.lease,
                t.timeLeft,
                t.granted,
                t.pages.keys,
                ...(mayChange() ? [t.action] : []),
              ]}
            >
              {leases.map((lease) => (
                <Row key={String(lease.ID)} lease={lease} keysShown={total === 1 ? 1000 : 3} />
              ))}
            </Table>
          </section>
        )
      }
    </Loaded>
  );
}

export function LeasesPage() {
  const { item } = route.value;
  return (
    <>
      <form
        class="bar"
        onSubmit={(event) => go('leases', { item: typed(submitted(event)('wanted')) })}
      >
        <Field
          key={item}
          label={t.leaseOrKey}
          name="wanted"
          data-key="/"
          defaultValue={shown(item)}
        />
        <button type="submit">{t.find}</button>
        {item !== '' && <Button act={() => go('leases')}>{t.showAll}</Button>}
        {mayChange() && (
          <Button isMain letter="n" act={askToGrant}>
            {t.grantLease}
          </Button>
        )}
      </form>
      <Leases key={item} wanted={item} />
    </>
  );
}
