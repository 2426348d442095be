/**
 * A v2 request continues in callbacks of the tree, of proposals and of its socket. Their callers, which
 * include the apply loop, must not see its exceptions.
 */
import type { ServerResponse } from 'node:http';
import { sendServerError } from './v2-responses.ts';

/** Logs and counts an exception that nothing expects. */
export type ReportBug = (error: unknown) => void;

/** Wraps a callback of one request, so that an exception fails only that request. */
export type Contain = <Arguments extends unknown[]>(
  callback: (...values: Arguments) => Promise<void> | void,
) => (...values: Arguments) => void;

export function containerFor(response: ServerResponse, reportBug: ReportBug): Contain {
  const fail = (error: unknown): void => {
    reportBug(error);
    if (response.headersSent) response.destroy();
    else sendServerError(response);
  };
  return (callback) =>
    (...values) => {
      try {
        const result = callback(...values);
        if (result instanceof Promise) result.catch(fail);
      } catch (error) {
        fail(error);
      }
    };
}
