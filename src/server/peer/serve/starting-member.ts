/** The ports of a member with auto-rejoin that does not take part in raft yet. */
import type { RequestListener } from 'node:http';
import { sendText } from '../../http/answers.ts';
import { EXTENSION_PREFIX } from '../rpc/extension-rpc-client.ts';

/** Responds to one request with what `respond` returns, if anything, and to all else with 503. */
export function startingMemberHandler(
  name: 'report' | 'bootstrap',
  respond: () => string | undefined,
): RequestListener {
  return (request, response) => {
    request.resume();
    // The next request has to reach the handler of the running member.
    response.setHeader('Connection', 'close');
    const isMeant = request.method === 'POST' && request.url === EXTENSION_PREFIX + name;
    const text = isMeant ? respond() : undefined;
    if (text === undefined) sendText(response, 503, 'the member is starting\n');
    else sendText(response, 200, text);
  };
}
