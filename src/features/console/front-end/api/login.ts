/**
 * Logging in, and renewing the token. Every change to users or roles invalidates all JWTs, so, like
 * etcd's Go client, the page keeps the password in memory and authenticates again when needed.
 */
import { signal } from '@preact/signals';
import { CallError, send, storeToken } from './transport.ts';

export const isLoginNeeded = signal(false);

/** Never stored: a reload, a logout or 15 idle minutes discard it. */
let credentials: { readonly name: string; readonly password: string } | undefined;
let renewal: Promise<boolean> | undefined;

/** Whether the server rejected the token. It has then not run the request. */
export function isTokenError(error: unknown): boolean {
  const pattern = /invalid auth token|user name is empty|revision of auth store is old/;
  return error instanceof CallError && pattern.test(error.message);
}

export async function logIn(name: string, password: string): Promise<void> {
  storeToken((await send('Authenticate', { name, password })).token);
  credentials = { name, password };
}

export function forgetPassword(): void {
  credentials = undefined;
}

export function forgetLogin(): void {
  forgetPassword();
  storeToken('');
}

/** Identifies the last logout in any tab. A duplicated tab has its own copy of the token. */
const LOGOUT = `logout ${location.pathname}`;
const lastLogout = (): string => localStorage.getItem(LOGOUT) ?? '';
const logoutAtLoad = lastLogout();

// The tab may have shown another site during the logout.
if (sessionStorage.getItem(LOGOUT) !== logoutAtLoad) storeToken('');
sessionStorage.setItem(LOGOUT, logoutAtLoad);

export function announceLogout(): void {
  localStorage.setItem(LOGOUT, String(Math.random()));
}

/** Whether any tab has logged out since this page was loaded. */
export function hasLoggedOut(): boolean {
  return lastLogout() !== logoutAtLoad;
}

/** Resolves to false if the user has to log in. Rejects if the cluster could not check the password. */
export function renewToken(): Promise<boolean> {
  const renew = async (): Promise<boolean> => {
    if (credentials === undefined) return false;
    try {
      await logIn(credentials.name, credentials.password);
      return true;
    } catch (error) {
      if (!/authentication (?:failed|is not enabled)/.test((error as Error).message)) throw error;
      forgetPassword();
      return false;
    }
  };
  renewal ??= renew().finally(() => {
    renewal = undefined;
  });
  return renewal;
}
