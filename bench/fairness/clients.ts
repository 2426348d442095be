import { Session } from '../../src/server/client/session.ts';

const CLIENTS = 10;
export const VALUE = new Uint8Array(256);

/** `endpoints` are separated by commas. */
export function clientsOf(endpoints: string): Session[] {
  const options = {
    endpoints: endpoints.split(','),
    user: undefined,
    dialTimeoutMs: 5000,
    timeoutMs: 30_000,
  };
  return Array.from({ length: CLIENTS }, () => new Session(options));
}
