/** Tracks whether the page is in contact with its member, and how old its data is. */
import { computed, signal } from '@preact/signals';
import { forgetPassword, isLoginNeeded } from './login.ts';
import { storedToken } from './transport.ts';

/** After this long without user input, a page with a token stops polling, so that the token expires. */
const IDLE_MS = 15 * 60_000;
/** Without contact for this long, all data counts as stale, whatever the reason. */
const STALE_MS = 10_000;

/** The browser's time, updated every second. */
export const tickMs = signal(Date.now());
/** The browser's time of the last successful session poll. */
export const contactMs = signal(Date.now());
/** Why the last session poll failed; undefined if it succeeded. */
export const contactError = signal<Error | undefined>(undefined);
export const isIdle = signal(false);
/** Incrementing this reloads everything that is shown. */
export const reloads = signal(0);

export const isDisconnected = computed(() => contactError.value !== undefined);
export const isStale = computed(
  () => isDisconnected.value || isIdle.value || tickMs.value - contactMs.value > STALE_MS,
);

/** When each polled load on the page last succeeded. */
export const loadTimesMs = new Map<object, number>();

/** The browser's time of the oldest polled data on the page. */
export function dataTimeMs(): number {
  return Math.min(contactMs.value, ...loadTimesMs.values());
}

let inputMs = Date.now();

function checkIdle(): void {
  if (Date.now() - inputMs <= IDLE_MS || storedToken() === '') return;
  forgetPassword();
  isIdle.value = true;
}

/** Whether somebody may be looking at the page. */
export function isAttended(): boolean {
  return !isIdle.value && !document.hidden;
}

export function shouldPoll(): boolean {
  return isAttended() && !isLoginNeeded.value && !isDisconnected.value;
}

setInterval(() => {
  tickMs.value = Date.now();
  checkIdle();
}, 1000);

for (const type of ['pointerdown', 'pointermove', 'keydown']) {
  addEventListener(type, () => {
    // Timers do not run while the computer sleeps.
    checkIdle();
    inputMs = Date.now();
    if (!isIdle.value) return;
    isIdle.value = false;
    reloads.value++;
  });
}

document.addEventListener('visibilitychange', () => {
  if (isAttended()) reloads.value++;
});
