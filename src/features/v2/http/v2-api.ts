/** The v2 API, at the paths below `/v2/`, with `--enable-v2`. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { posix } from 'node:path';
import { sendText } from '../../../server/http/responses.ts';
import { redirect, requestTarget } from '../../../server/net/request-target.ts';
import type { AuthHandler } from './auth-handler.ts';
import { containerFor, type ReportBug } from './contain.ts';
import type { KeysHandler } from './keys-handler.ts';
import { MEMBERS_PATH, type MembersHandler } from './members-handler.ts';
import type { StatsHandler } from './stats-handler.ts';

const KEYS_PATH = '/v2/keys';
const STATS_PATH = '/v2/stats/';
const AUTH_PATH = '/v2/auth/';

export interface V2Ports {
  readonly keys: Pick<KeysHandler, 'serve'>;
  readonly members: Pick<MembersHandler, 'serve' | 'serveMachines'>;
  readonly stats: Pick<StatsHandler, 'serve'>;
  readonly auth: Pick<AuthHandler, 'serve'>;
  readonly reportBug: ReportBug;
}

export class V2Api {
  readonly #ports: V2Ports;

  constructor(ports: V2Ports) {
    this.#ports = ports;
  }

  /** Handles a request for `/v2`, or a path below it. */
  serve(request: IncomingMessage, response: ServerResponse): void {
    containerFor(response, this.#ports.reportBug)(() => this.#route(request, response))();
  }

  #route(request: IncomingMessage, response: ServerResponse): void {
    const target = requestTarget(request);
    if (target === undefined) return sendText(response, 400, '400 Bad Request');
    const { path, search } = target;
    const clean = posix.normalize(path);
    if (clean !== path) return redirect(request, response, { path: clean, search, status: 301 });
    const { keys, members, stats, auth } = this.#ports;
    const below = pathBelow(KEYS_PATH, path);
    if (below !== undefined) {
      const sentKey = path.slice(KEYS_PATH.length) || '/';
      keys.serve({ request, response, key: `/${below}`, sentKey, search });
    } else if (path === '/v2/machines') members.serveMachines(request, response);
    else if (path.startsWith(AUTH_PATH))
      auth.serve(request, response, path.slice(AUTH_PATH.length));
    else if (path.startsWith(STATS_PATH))
      stats.serve(request, response, path.slice(STATS_PATH.length));
    else {
      const name = pathBelow(MEMBERS_PATH, path);
      if (name === undefined) sendText(response, 404, '404 page not found\n');
      else members.serve({ request, response, name });
    }
  }
}

/** The path after `start`, without surrounding slashes; undefined if it is not under `start`. */
function pathBelow(start: string, path: string): string | undefined {
  if (path !== start && !path.startsWith(`${start}/`)) return undefined;
  return path.slice(start.length).replace(/^\/|\/$/g, '');
}
