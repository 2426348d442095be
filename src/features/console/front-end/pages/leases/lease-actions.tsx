/** Granting, renewing and revoking leases, and attaching keys to them. */
import { Link, Plus, RefreshCw, Trash } from 'lucide';
import { call, UserError } from '../../api/calls.ts';
import { etcdctl } from '../../api/commands.ts';
import { type KeyChange, readKey } from '../../api/keys.ts';
import { mayChange } from '../../api/session.ts';
import { type Bytes, leaseText, shown, typed } from '../../bytes/text.ts';
import { go } from '../../frame/route.ts';
import type { Action, ActionList } from '../../parts/actions.ts';
import { Field } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { notifyChange } from '../../parts/notice.tsx';
import { t } from '../../texts/texts.ts';
import { applyChanges } from '../keys/apply-changes.tsx';
import { LeaseEffect } from '../keys/change-plan.tsx';
import { SomeKeys } from '../keys/key-actions.tsx';

/** etcdctl parses lease IDs as signed numbers. */
const idArgument = (ID: bigint): string => ID.toString(16);

function askToGrant(): void {
  ask({
    title: t.grantLease,
    action: t.grant,
    command: (values) =>
      /^\d+$/.test(values('ttl')) ? etcdctl('lease grant', [values('ttl')]) : undefined,
    body: (
      <Field label={t.ttlSeconds} name="ttl" type="number" min={1} defaultValue="60" required />
    ),
    run: async (values) =>
      go('leases', {
        item: leaseText((await call('LeaseGrant', { TTL: Number(values('ttl')) })).ID),
      }),
  });
}

/** It has no shortcut: its form is complete when it opens, so a stray Enter would submit it. */
export function grantLeaseAction(): Action | false {
  return mayChange() && { label: t.grantLease, icon: Plus, isMain: true, run: askToGrant };
}

function askToMove(change: KeyChange): void {
  ask({
    title: t.moveTitle(shown(change.key)),
    action: t.attach,
    isDanger: true,
    body: <LeaseEffect {...change} />,
    run: () => applyChanges([change]),
  });
}

function askToAttach(ID: bigint): void {
  ask({
    title: t.attachTitle(leaseText(ID)),
    action: t.attach,
    command: (values) =>
      values('key') === ''
        ? undefined
        : etcdctl(`put --ignore-value --lease=${idArgument(ID)}`, [typed(values('key'))]),
    body: (
      <>
        <Field label={t.key} name="key" required />
        <p>{t.attachMeans}</p>
      </>
    ),
    run: async (values, { stop }) => {
      const was = await readKey(typed(values('key')));
      stop?.throwIfAborted();
      if (was === undefined) throw new UserError(t.noSuchKey);
      const change = { ...was, was, lease: ID };
      if (was.lease !== 0n && was.lease !== ID) return askToMove(change);
      await applyChanges([change]);
    },
  });
}

async function keysOf(ID: bigint, stop?: AbortSignal): Promise<Bytes[]> {
  return (await call('LeaseTimeToLive', { ID, keys: true }, stop)).keys;
}

/** A revocation cannot be guarded like a transaction, so its keys are read again just before it. */
function askToRevoke(ID: bigint, keys: readonly Bytes[], hasGrown = false): void {
  ask({
    title: t.revokeTitle(leaseText(ID)),
    action: t.revokeLease,
    isDanger: true,
    word: keys.length > 1 ? String(keys.length) : undefined,
    command: etcdctl('lease revoke', [idArgument(ID)]),
    body: (
      <>
        {hasGrown && <p class="box warn">{t.leaseHasGrown}</p>}
        <p>{t.revokeMeans(keys.length)}</p>
        <SomeKeys keys={keys} />
      </>
    ),
    run: async (_, { stop }) => {
      const [confirmed, current] = [new Set(keys), await keysOf(ID, stop)];
      if (current.some((key) => !confirmed.has(key))) return askToRevoke(ID, current, true);
      await call('LeaseRevoke', { ID });
      go('leases');
    },
  });
}

async function renew(ID: bigint): Promise<void> {
  const { TTL } = await call('LeaseKeepAlive', { ID });
  notifyChange(TTL > 0 ? t.renewed(leaseText(ID)) : t.errors.lease);
}

export function leaseActions(ID: bigint): ActionList {
  return [
    { label: t.attach, icon: Link, run: () => askToAttach(ID) },
    { label: t.keepAlive, icon: RefreshCw, run: () => renew(ID) },
    {
      label: t.revokeLease,
      icon: Trash,
      isDanger: true,
      run: async () => askToRevoke(ID, await keysOf(ID)),
    },
  ];
}
