/** Finds the handler of a request by its path. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { requestTarget } from '../net/request-target.ts';
import { allowMethod, sendText } from './responses.ts';

/** One request and its response. */
export interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The path of the URL, without its query. */
  readonly path: string;
  readonly query: URLSearchParams;
}

/** Handles the requests for one path, for example `/health`. */
export type PageHandler = (exchange: Exchange) => void;

/** A path and its handler. Only the exact path matches, nothing below it. */
export type Route = readonly [path: string, handler: PageHandler];

/** Dispatches a request by its path. An unknown path gets a 404. */
export function dispatchByPath(
  routes: ReadonlyMap<string, PageHandler>,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const url = requestUrl(request);
  if (url === undefined) {
    sendText(response, 400, '400 Bad Request');
    return;
  }
  const { pathname: path, searchParams: query } = url;
  const handler = routes.get(path);
  if (handler === undefined) sendText(response, 404, '404 page not found\n');
  else handler({ request, response, path, query });
}

/** Restricts a handler to GET. Other methods get a 405. */
export function onGet(handler: PageHandler): PageHandler {
  return (exchange) => {
    if (allowMethod(exchange.request, exchange.response, 'GET')) handler(exchange);
  };
}

/** The decoded path and the query of a request; undefined if the request target is invalid. */
export function requestUrl(
  request: IncomingMessage,
): { readonly pathname: string; readonly searchParams: URLSearchParams } | undefined {
  const target = requestTarget(request);
  if (target === undefined) return undefined;
  return { pathname: target.path, searchParams: new URLSearchParams(target.search) };
}
