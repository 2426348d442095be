/** Polls the user's identity and permissions. The poll also shows whether the member responds. */
import { batch, computed, effect, signal } from '@preact/signals';
import { below, holds, partsOf } from '../bytes/ranges.ts';
import type { Bytes } from '../bytes/text.ts';
import {
  contactError,
  contactMs,
  isAttended,
  isDisconnected,
  reloads,
  tickMs,
} from './freshness.ts';
import { announceLogout, forgetLogin, hasLoggedOut, isLoginNeeded, renewToken } from './login.ts';
import { abandonRequests, send, storedToken } from './transport.ts';
import type { Answered } from './wire.ts';

type PageSession = Answered<'Session'>;

const POLL_MS = 2000;

/** Keeps the user's fields while a login is needed, so that the page and any draft stay. */
export const lastSession = signal<PageSession | undefined>(undefined);
export const hasLeader = computed(() => lastSession.value?.hasLeader === true);

let clockOffsetMs = 0;

/** Pages are rendered only after the first session has loaded. */
export function session(): PageSession {
  return lastSession.value as PageSession;
}

/** The last session that was allowed to load data. The page may still hold any of that data. */
let dataOwner: PageSession | undefined;
let isDiscarded = false;

/** Drops all that the page holds, also drafts, and loads it again. */
function discardPage(): void {
  isDiscarded = true;
  lastSession.value = undefined;
  location.reload();
}

function followLogout(): void {
  if (!hasLoggedOut()) return;
  forgetLogin();
  discardPage();
}

/** Logs out every tab of this console. */
export function logOut(): void {
  announceLogout();
  followLogout();
}

/** Whether `next` is another login than `owner`, and may not see everything that `owner` has loaded. */
function mustDiscard(owner: PageSession, next: PageSession): boolean {
  if (next.user !== owner.user) return !next.isRoot;
  const rights = ({ isRoot, readable }: PageSession): string => JSON.stringify([isRoot, readable]);
  // A deleted user's name can be given to somebody else.
  return !next.isRoot && isLoginNeeded.peek() && rights(next) !== rights(owner);
}

async function fetchSession(): Promise<PageSession> {
  const token = storedToken();
  const next = await send('Session', {});
  if (next.isIn || next.isClosed || !next.hasLeader) return next;
  return token !== storedToken() || (await renewToken()) ? send('Session', {}) : next;
}

export async function loadSession(): Promise<PageSession> {
  const next = await fetchSession();
  if (!isDiscarded && next.isIn && mustDiscard(dataOwner ?? next, next)) discardPage();
  if (isDiscarded) return next;
  if (next.isIn) dataOwner = next;
  const last = lastSession.peek();
  const needsLogin = !next.isIn && !next.isClosed;
  const { hasLeader: leads, voters, connectedVoters, isLearner } = next;
  const isBack = isDisconnected.peek() || (isLoginNeeded.peek() && next.isIn);
  if (next.isIn) clockOffsetMs = next.nowMs - Date.now();
  batch(() => {
    isLoginNeeded.value = needsLogin;
    lastSession.value =
      needsLogin && last?.isIn === true
        ? { ...last, hasLeader: leads, voters, connectedVoters, isLearner }
        : next;
    contactMs.value = Date.now();
    contactError.value = undefined;
    if (isBack) reloads.value++;
  });
  return next;
}

let isPolling = false;

export async function pollSession(): Promise<void> {
  if (isPolling) return;
  isPolling = true;
  try {
    await loadSession();
  } catch (error) {
    // Abort requests only at the second failed poll, so that one slow response does not abandon a
    // running defragmentation.
    if (isDisconnected.peek()) abandonRequests();
    contactError.value = error as Error;
  }
  isPolling = false;
}

export function startSessionPolling(): void {
  // A page in the back/forward cache gets no `storage` event.
  for (const type of ['storage', 'pageshow']) addEventListener(type, followLogout);
  setInterval(() => isAttended() && void pollSession(), POLL_MS);
  effect(() => {
    if (reloads.value >= 0) void pollSession();
  });
}

/** The time on the member's clock. A component that reads it renders every second, so its ages stay true. */
export function nowMs(): number {
  return Math.max(tickMs.value, Date.now()) + clockOffsetMs;
}

export function mayChange(): boolean {
  const { isReadOnly, isLearner } = session();
  return !isReadOnly && !isLearner && hasLeader.value && !isDisconnected.value;
}

export function mayAdminister(): boolean {
  return mayChange() && session().isRoot;
}

/** A write also needs read permission, since its transaction compares the key's revision. */
export function mayWrite(key: Bytes): boolean {
  const { readable, writable } = session();
  return (
    mayChange() &&
    [readable, writable].every((spans) => partsOf('', spans).some((range) => holds(range, key)))
  );
}

export function mayWriteBelow(prefix: Bytes): boolean {
  const { readable, writable } = session();
  return mayChange() && [readable, writable].every((spans) => partsOf(prefix, spans).length > 0);
}

/** Whether the user may write every key under `prefix` that the user can see. */
export function mayWriteAllBelow(prefix: Bytes): boolean {
  const writable = partsOf(prefix, session().writable);
  return (
    mayWriteBelow(prefix) &&
    partsOf(prefix, session().readable).every(({ key, rangeEnd }) =>
      writable.some(
        (outer) =>
          outer.key <= key &&
          (outer.rangeEnd === '\0' || (rangeEnd !== '\0' && rangeEnd <= outer.rangeEnd)),
      ),
    )
  );
}

/** Whether the user sees every key under `prefix`. */
export function mayReadAllBelow(prefix: Bytes): boolean {
  const whole = below(prefix);
  const [first] = partsOf(prefix, session().readable);
  return first?.key === whole.key && first.rangeEnd === whole.rangeEnd;
}
