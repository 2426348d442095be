import { Session } from '../../src/server/client/session.ts';

/** Each team has a user, a role and the prefix `/NAME/`. Its password is its name. */
export const OFFENDER = 'noisy';
export const QUIET_TEAMS = ['red', 'blue'];

/** `endpoints` are separated by commas. */
export function clientOf(endpoints: string, name: string): Session {
  return new Session({
    endpoints: endpoints.split(','),
    user: { name, password: name },
    dialTimeoutMs: 5000,
    timeoutMs: 30_000,
  });
}

export function keysOf(team: string): { key: Buffer; rangeEnd: Buffer } {
  return { key: Buffer.from(`/${team}/`), rangeEnd: Buffer.from(`/${team}0`) };
}
