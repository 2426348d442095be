/** Serves an HTTP handler on a loopback port, and sends requests to it. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, request } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface HttpAnswer {
  readonly status: number | undefined;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

export class ServedHttp {
  readonly #server;

  private constructor(handler: RequestListener) {
    this.#server = createServer(handler);
  }

  static async open(handler: RequestListener): Promise<ServedHttp> {
    const served = new ServedHttp(handler);
    served.#server.listen(0, '127.0.0.1');
    await once(served.#server, 'listening');
    return served;
  }

  get endpoint(): string {
    const { port } = this.#server.address() as AddressInfo;
    return `127.0.0.1:${port}`;
  }

  ask(path: string, method = 'GET'): Promise<HttpAnswer> {
    return askHttp(this.endpoint, path, method);
  }

  close(): void {
    this.#server.close();
  }
}

/** Sends a request on a new connection, without normalizing the path. */
export async function askHttp(endpoint: string, path: string, method = 'GET'): Promise<HttpAnswer> {
  const [host, port] = endpoint.split(':');
  const asked = request({ host, port, path, method, agent: false });
  asked.end();
  const [response] = (await once(asked, 'response')) as [IncomingMessage];
  let body = '';
  for await (const chunk of response) body += String(chunk);
  return { status: response.statusCode, headers: response.headers, body };
}
