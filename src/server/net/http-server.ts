/** The `node:http` servers behind all ports, with the limits of Go's server where Node has lower ones. */
import {
  createServer,
  type Server as HttpServer,
  type IncomingMessage,
  type RequestListener,
  type ServerOptions,
} from 'node:http';
import { HEADER_LIST_BYTES_MAX } from '../../http2/index.ts';

/** A longer header of a request is answered with 431, over HTTP/1 as over HTTP/2. */
export const HTTP_HEADER_BYTES_MAX: number = HEADER_LIST_BYTES_MAX;

interface Options extends ServerOptions {
  /** Whether a request that asks for another protocol may have it; Node has this since 22.21. */
  readonly shouldUpgradeCallback?: (request: IncomingMessage) => boolean;
}

/**
 * Makes a server that does not listen itself. It has no request or idle timeout, since a watch can
 * last for hours; TCP keepalive detects clients that are gone.
 */
export function httpServer(
  onRequest: RequestListener,
  upgrades?: (request: IncomingMessage) => boolean,
): HttpServer {
  const options: Options = {
    requestTimeout: 0,
    keepAliveTimeout: 0,
    maxHeaderSize: HTTP_HEADER_BYTES_MAX,
    ...(upgrades === undefined ? {} : { shouldUpgradeCallback: upgrades }),
  };
  return createServer(options, onRequest);
}
