/** The paths of the v2 API, which are routed also on a member without `--enable-v2`. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Logger } from '../../base/ports/logger.ts';
import { sendText } from './responses.ts';

export function isV2Path(path: string): boolean {
  return path === '/v2' || path.startsWith('/v2/');
}

/** Logs why v2 clients fail. */
export class V2DisabledHandler {
  readonly #logger: Logger;
  #hasWarned = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Responds with 404, as etcd does, and logs a hint the first time. */
  serve({ method, url }: IncomingMessage, response: ServerResponse): void {
    sendText(response, 404, '404 page not found\n');
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#logger.warn('rejected a v2 API request; start with --enable-v2 to serve that API', {
      method,
      url,
    });
  }
}
