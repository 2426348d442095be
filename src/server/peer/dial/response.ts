/** Reads the responses of peers, and converts error statuses to PeerErrors. */
import type { ClientRequest, IncomingMessage } from 'node:http';
import { readBody } from '../../client/peer-request.ts';
import { PeerError } from '../peer-error.ts';

/** Maximum size of a response body. A larger one closes the connection. */
export const RESPONSE_BYTES_MAX: number = 64 * 1024;

/** The whole body as text. Rejects as {@link readBody} does. */
export async function readResponseText(response: IncomingMessage): Promise<string> {
  return (await readBody(response, RESPONSE_BYTES_MAX)).toString();
}

/** The error for a 412 response, whose body gives the reason. */
export function preconditionError(text: string): PeerError {
  const reason = text.replace(/\n$/, '');
  if (reason === 'incompatible version' || reason === 'cluster ID mismatch') {
    return new PeerError('PEER_REFUSED', reason);
  }
  return new PeerError(
    'PEER_REFUSED',
    `unhandled error ${JSON.stringify(text)} when precondition failed`,
  );
}

/** Resolves when the peer has accepted the POST with 204, and rejects otherwise. */
export async function awaitPostAccepted(request: ClientRequest): Promise<void> {
  const response = await responseTo(request);
  checkPostResponse(response, await readResponseText(response));
}

/** The status of the response, whose body is discarded. Rejects when the connection breaks. */
export async function responseStatus(request: ClientRequest): Promise<number | undefined> {
  const response = await responseTo(request);
  await readResponseText(response);
  return response.statusCode;
}

export function responseTo(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.once('response', resolve);
    // Not `once`: an `error` event without a listener would throw. Once the response has arrived,
    // the reader of its body reports errors.
    request.on('error', reject);
  });
}

function checkPostResponse(response: IncomingMessage, text: string): void {
  switch (response.statusCode) {
    case 204:
      return;
    case 412:
      throw preconditionError(text);
    default:
      throw new PeerError('PEER_REFUSED', `unexpected http status ${response.statusMessage ?? ''}`);
  }
}
