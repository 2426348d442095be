/** The body of a request that names peer URLs: `{"peerURLs":["http://10.0.0.4:2380"]}`. */

import { fromLatin1 } from '../../../base/bytes.ts';
import { utf8Text } from '../../../base/utf8.ts';

/** Returns the URLs or an error text. Common errors use the wording of Go's JSON decoder. */
export function peerUrlsOf(body: string): string[] | string {
  const text = utf8Text(fromLatin1(body)) ?? '';
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (error) {
    const truncatedPattern = /end of (?:JSON input|data)|Unterminated|Expected property name/i;
    const reason = error instanceof SyntaxError ? error.message : String(error);
    return truncatedPattern.test(reason) ? 'unexpected end of JSON input' : reason;
  }
  const urls = (document as { peerURLs?: unknown } | null)?.peerURLs ?? [];
  const isList = Array.isArray(urls) && urls.every((url) => typeof url === 'string');
  return isList ? urls : 'json: cannot unmarshal peerURLs into a list of strings';
}
