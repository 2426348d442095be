/** The user of this page, and the clock by which the page asks again. */
import { computed, signal } from '@preact/signals';
import { holds, partsOf } from '../bytes/ranges.ts';
import type { Bytes } from '../bytes/text.ts';
import { call, isLoginNeeded } from './calls.ts';
import type { Answered } from './wire.ts';

type PageSession = Answered<'Session'>;

/** After so long without a person the page asks no more, so that its token ends. */
const IDLE_MS = 15 * 60_000;

/** The last session that was let in, once there was one: a page stays as it is behind a login. */
export const lastSession = signal<PageSession | undefined>(undefined);
/** Counts the changes that this page has made: all that it shows is loaded again. */
export const changesMade = signal(0);
export const isIdle = signal(false);
export const hasLeader = computed(() => lastSession.value?.hasLeader === true);

let seenMs = Date.now();
let aheadMs = 0;

for (const type of ['pointerdown', 'pointermove', 'keydown']) {
  addEventListener(type, () => {
    seenMs = Date.now();
    isIdle.value = false;
  });
}

export function isAttended(): boolean {
  isIdle.value = Date.now() - seenMs > IDLE_MS;
  return !isIdle.value && !document.hidden && !isLoginNeeded.value;
}

/** Pages are shown only when there is one. */
export function session(): PageSession {
  return lastSession.value as PageSession;
}

export async function loadSession(stop?: AbortSignal): Promise<PageSession> {
  const next = await call('Session', {}, stop);
  isLoginNeeded.value = !next.isIn && !next.isClosed;
  if (!isLoginNeeded.value || lastSession.value?.isIn !== true) lastSession.value = next;
  if (next.isIn) aheadMs = next.nowMs - Date.now();
  return next;
}

/** The time by the member's clock. */
export function nowMs(): number {
  return Date.now() + aheadMs;
}

export function mayChange(): boolean {
  return !session().isReadOnly && session().hasLeader;
}

export function mayAdminister(): boolean {
  return mayChange() && session().isRoot;
}

export function mayWrite(key: Bytes): boolean {
  return mayChange() && partsOf('', session().writable).some((range) => holds(range, key));
}

export function mayWriteBelow(prefix: Bytes): boolean {
  return mayChange() && partsOf(prefix, session().writable).length > 0;
}
