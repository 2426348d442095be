/** Reads the answers of peers to our requests, and turns refusals into errors. */
import type { ClientRequest, IncomingMessage } from 'node:http';
import { PeerError } from '../peer-error.ts';

/** The longest answer that is read; a longer one ends its connection. */
export const ANSWER_BYTES_MAX: number = 64 * 1024;

/** The whole body as text. Rejects when the connection breaks, or with PEER_TOO_LARGE. */
export function answerText(answer: IncomingMessage): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let length = 0;
    answer.on('data', (chunk: Buffer) => {
      length += chunk.length;
      if (length > ANSWER_BYTES_MAX) {
        answer.destroy(new PeerError('PEER_TOO_LARGE', "the peer's response is too large"));
      } else {
        chunks.push(chunk);
      }
    });
    answer.once('end', () => resolve(Buffer.concat(chunks).toString()));
    answer.once('error', reject);
    answer.once('close', () => reject(new PeerError('PEER_UNREACHABLE', 'connection closed')));
  });
}

/** The error for an answer of status 412, whose text says what is wrong. */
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

/** Resolves when the peer has taken what was posted; rejects in any other case. */
export async function posted(request: ClientRequest): Promise<void> {
  const answer = await responseTo(request);
  checkPosted(answer, await answerText(answer));
}

/** The status of the response, whose body is discarded. Rejects when the connection breaks. */
export async function responseStatus(request: ClientRequest): Promise<number | undefined> {
  const answer = await responseTo(request);
  await answerText(answer);
  return answer.statusCode;
}

function responseTo(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.once('response', resolve);
    // Not `once`: an `error` event without a listener would throw. After the answer, its reader
    // reports what goes wrong.
    request.on('error', reject);
  });
}

function checkPosted(answer: IncomingMessage, text: string): void {
  switch (answer.statusCode) {
    case 204:
      return;
    case 412:
      throw preconditionError(text);
    default:
      throw new PeerError('PEER_REFUSED', `unexpected http status ${answer.statusMessage ?? ''}`);
  }
}
