/** HTTP calls to the JSON gateway, and what a member answers. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';

export interface HttpStep {
  readonly path: string;
  /** POST unless given. */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** JSON of an object; a text as it is. */
  readonly body?: object | string;
  /** Of a stream: so many lines are read, then it is cut. */
  readonly lines?: number;
  /** How long to wait for an answer that may not come; then its status is 0. */
  readonly patienceMs?: number;
  /** The same for etcd alone, where etcd-ts does respond. */
  readonly etcdPatienceMs?: number;
}

export interface HttpAnswer {
  readonly step: string;
  readonly status: number;
  readonly type: string;
  /** The values that the body consists of, or its text when it is no JSON. */
  readonly body: unknown;
}

const PATIENCE_MS = 20_000;

/** Makes a call, and waits for its whole answer or the lines that are asked for. */
export async function httpCall(endpoint: string, step: HttpStep): Promise<HttpAnswer> {
  const { path, method = 'POST', headers = {}, lines = Number.POSITIVE_INFINITY } = step;
  const body = typeof step.body === 'string' ? step.body : JSON.stringify(step.body ?? {});
  const [host, port] = endpoint.split(':');
  const name = `${method} ${path} ${body.length > 200 ? `${body.slice(0, 200)}...` : body}`;
  const signal = AbortSignal.timeout(step.patienceMs ?? PATIENCE_MS);
  const asked = request({ host, port, path, method, headers, signal, agent: false });
  asked.end(method === 'GET' ? undefined : body);
  try {
    const [response] = (await once(asked, 'response')) as [IncomingMessage];
    let text = '';
    for await (const chunk of response) {
      text += String(chunk);
      if (text.split('\n').length > lines) {
        // The chunk may end in the middle of a later line, which would be invalid JSON.
        text = text.slice(0, text.lastIndexOf('\n') + 1);
        break;
      }
    }
    const type = response.headers['content-type'] ?? '';
    return { step: name, status: response.statusCode ?? 0, type, body: valuesOf(text) };
  } catch (error) {
    if (!signal.aborted) throw error;
    return { step: name, status: 0, type: '', body: 'no answer' };
  } finally {
    asked.destroy();
  }
}

function valuesOf(text: string): unknown {
  try {
    // Go's decoder varies the space in its errors, so that nobody compares them.
    return text
      .replaceAll('\u00a0', ' ')
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line) as unknown);
  } catch {
    return text;
  }
}

/** As JSON has bytes. */
export function b64(text: string): string {
  return Buffer.from(text).toString('base64');
}
