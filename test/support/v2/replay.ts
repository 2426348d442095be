/** Sends the requests of the corpus to a member, and tells where its answers differ. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import type { CorpusCase, Placeholders } from './corpus.ts';

export interface ReplayOptions {
  readonly endpoint: string;
  readonly placeholders: Placeholders;
  readonly sleep: (ms: number) => Promise<void>;
}

export interface Difference {
  readonly name: string;
  readonly wanted: string;
  readonly got: string;
}

/** More than the second that a node lives whose end is waited for. */
const EXPIRY_MS = 2000;

/** A case shows only TTLs that were set in this many latest cases. */
const TTL_CASES = 8;
const TTL = /(?<="ttl":)\d+/g;

interface Sent {
  readonly asked: ClientRequest;
  readonly response: IncomingMessage;
}

export async function replay(
  cases: readonly CorpusCase[],
  options: ReplayOptions,
): Promise<Difference[]> {
  const differences: Difference[] = [];
  const waiting: { readonly watch: CorpusCase; readonly sent: Sent }[] = [];
  const startsMs: number[] = [];
  const compared = (wanted: CorpusCase, sent: Sent, body: string): Difference[] => {
    const ageMs = performance.now() - Math.min(...startsMs.slice(-TTL_CASES));
    return differenceOf(wanted, sent, withRecordedTtls(body, wanted, ageMs), options);
  };
  for (const each of cases) {
    if (each.sleep_ms !== undefined) await options.sleep(each.sleep_ms);
    startsMs.push(performance.now());
    for (let at = 1; at < (each.repeat ?? 1); at++) await bodyOf(await send(each, options, at - 1));
    const sent = await send(each, options, (each.repeat ?? 1) - 1);
    if (each.answered_by !== undefined) {
      waiting.push({ watch: each, sent });
      continue;
    }
    differences.push(...compared(each, sent, await bodyOf(sent)));
    for (const { watch, sent: open } of waiting) {
      if (watch.answered_by !== each.name) continue;
      if (watch.response_body.includes('"action":"expire"')) await options.sleep(EXPIRY_MS);
      differences.push(...compared(watch, open, await eventsOf(watch, open)));
    }
  }
  return differences;
}

async function send(each: CorpusCase, options: ReplayOptions, turn: number): Promise<Sent> {
  const { endpoint, placeholders } = options;
  const [host, port] = endpoint.split(':');
  const { method, headers } = each;
  const path = placeholders.filled(each.path);
  const asked = request({ host, port, path, method, headers: { ...headers }, agent: false });
  const body = each.body?.replace('{I}', String(turn));
  if (body === undefined) asked.end();
  else {
    const bytes = Buffer.from(placeholders.filled(body));
    asked.setHeader('Content-Length', bytes.length);
    asked.end(bytes);
  }
  const signal = AbortSignal.timeout(20_000);
  const [response] = (await once(asked, 'response', { signal })) as [IncomingMessage];
  return { asked, response };
}

async function bodyOf({ response }: Sent): Promise<string> {
  const pieces: Buffer[] = [];
  for await (const piece of response) pieces.push(piece as Buffer);
  return Buffer.concat(pieces).toString();
}

/** A watch ends after one event; a stream goes on, and is left after the events that are wanted. */
async function eventsOf(watch: CorpusCase, sent: Sent): Promise<string> {
  if (!watch.path.includes('stream=true')) return bodyOf(sent);
  const count = watch.response_body.split('\n').length - 1;
  assert.ok(count > 0, 'a stream has events');
  let events = '';
  for await (const piece of sent.response) {
    events += String(piece);
    if (events.split('\n').length > count) break;
  }
  return events;
}

/** Restores each TTL that is below the recorded one by at most the whole seconds of `ageMs`. */
function withRecordedTtls(body: string, wanted: CorpusCase, ageMs: number): string {
  const recorded = [...(wanted.response_body.match(TTL) ?? [])];
  return body.replace(TTL, (ttl) => {
    const expected = recorded.shift() ?? ttl;
    const lostS = Number(expected) - Number(ttl);
    return lostS > 0 && lostS <= ageMs / 1000 ? expected : ttl;
  });
}

function differenceOf(
  wanted: CorpusCase,
  { response }: Sent,
  body: string,
  { placeholders }: ReplayOptions,
): Difference[] {
  const headersOf = (valueOf: (name: string) => string): string =>
    Object.keys(wanted.response_headers)
      .map((name) => `${name}: ${valueOf(name)}\n`)
      .join('');
  const wantedHead = `${wanted.status}\n${headersOf((name) => wanted.response_headers[name] ?? '')}`;
  const head = `${response.statusCode}\n${headersOf((name) => String(response.headers[name.toLowerCase()]))}`;
  const ordered = wanted.unordered === true ? inOrder : (text: string): string => text;
  const [wantedBody, gotBody] = [placeholders.filled(wanted.response_body), body].map(ordered);
  const isSame =
    placeholders.matches(wantedHead, head) && placeholders.matches(wantedBody ?? '', gotBody ?? '');
  if (isSame) return [];
  return [{ name: wanted.name, wanted: wantedHead + wantedBody, got: head + gotBody }];
}

/** A text with the objects or words of its list in order. */
function inOrder(text: string): string {
  return text
    .split(/(?<=\}),(?=\{)|(?<=\[)(?=\{)|(?<=\})(?=\])|, /)
    .sort()
    .join('\n');
}
