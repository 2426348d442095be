/** Serves the listeners of a member without data, or with auto-rejoin, before it takes part in raft. */
import type { IncomingMessage, RequestListener } from 'node:http';
import { sendText } from '../../http/responses.ts';
import { EXTENSION_PREFIX } from '../rpc/extension-rpc-client.ts';

/** Marks a `bootstrap` request that wants an empty cluster, whatever the backup holds. */
export const CONFIRM_EMPTY_HEADER = 'x-etcd-ts-confirm-empty';

/** A text alone has the status 200. */
type Reply = string | { readonly status: number; readonly text: string } | undefined;

/** Serves the extension request `name` with the result of `respond`, which must not reject. All else gets 503. */
export function startingMemberHandler(
  name: 'report' | 'bootstrap',
  respond: (request: IncomingMessage) => Reply | Promise<Reply>,
): RequestListener {
  return (request, response) => {
    request.resume();
    // The next request has to reach the handler of the running member.
    response.setHeader('Connection', 'close');
    const isMatch = request.method === 'POST' && request.url === EXTENSION_PREFIX + name;
    void Promise.resolve(isMatch ? respond(request) : undefined).then((reply) => {
      if (reply === undefined) sendText(response, 503, 'the member is starting\n');
      else if (typeof reply === 'string') sendText(response, 200, reply);
      else sendText(response, reply.status, reply.text);
    });
  };
}
