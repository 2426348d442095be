import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { recordText } from '../../../../../src/features/v2/auth-records.ts';
import {
  jsonText,
  jsonTextParts,
  SLICE_BYTES,
} from '../../../../../src/features/v2/http/go-text.ts';
import { ROW_PREFIX } from '../../../../../src/v2/index.ts';
import { until } from '../../../../support/until.ts';
import { nodeValue } from '../../../../support/v2/member-rows.ts';
import { deletion, setting } from '../../../../support/v2/requests.ts';
import { servedV2 } from '../../../../support/v2/served-v2.ts';

const MIB = 1024 * 1024;

async function served(t: TestContext) {
  const { http, tree, bugs } = await servedV2();
  t.after(() => http.close());
  return {
    http,
    tree,
    bugs,
    set: (path: string, value: string) => tree.write(setting(path, { value }), () => undefined),
    /** Resolves at the headers; nothing of the body is read. */
    open: async (path: string): Promise<IncomingMessage> => {
      const [response] = await once(
        get(`http://${http.endpoint}${path}`, { agent: false }),
        'response',
      );
      return response as IncomingMessage;
    },
  };
}

interface Node {
  readonly key: string;
  readonly value: string;
  readonly nodes: Node[];
}

const nodeOf = (json: string): Node => (JSON.parse(json) as { node: Node }).node;

describe('V2-I8 long responses', () => {
  it('a listing shows the tree as it was at the request, sorted, whatever is written meanwhile', async (t) => {
    const { tree, set, open } = await served(t);
    const names = Array.from({ length: 10_000 }, (_, at) => String((at * 7919) % 10_000));
    const row = (name: string) => ({
      key: `${ROW_PREFIX}node/1/d/e/${name}`,
      value: nodeValue(name),
    });
    set('/1/d/e/_hidden', '');
    set('/1/d/a', 'x'.repeat(MIB));
    tree.replica.load(names.map(row));
    const response = await open('/v2/keys/d?recursive=true&sorted=true');
    set('/1/d/e/new', '');
    tree.write(deletion('/1/d/e/9999'), () => undefined);
    const [a, e] = nodeOf(await text(response)).nodes;
    assert.equal(a?.value.length, MIB);
    assert.deepEqual(
      e?.nodes.map(({ value }) => value),
      names.toSorted(),
    );
  });

  it('a short one has a Content-Length', async (t) => {
    const { http, set } = await served(t);
    set('/1/d/a', '1');
    const { headers, body } = await http.ask('/v2/keys/d');
    assert.equal(headers['content-length'], String(body.length));
  });

  it('a tree 5,000 directories deep, as etcd allows it, is listed', async (t) => {
    const { http, set } = await served(t);
    set(`/1${'/a'.repeat(5000)}`, 'deep');
    let node = nodeOf((await http.ask('/v2/keys?recursive=true')).body);
    for (let depth = 0; depth < 5000; depth++) node = node.nodes[0] ?? assert.fail();
    assert.equal(node.value, 'deep');
  });

  it('a value is encoded alike wherever a slice ends', () => {
    for (const tail of [
      '\xf0\x9f\x98\x80<',
      '\xc3\xa9\xc3',
      '\x80'.repeat(9),
      '\xe2\x82\xac\x80\x80\xff',
    ])
      for (let shift = 0; shift <= tail.length; shift++) {
        const value = 'a'.repeat(SLICE_BYTES - shift) + tail;
        assert.equal([...jsonTextParts(value)].join(''), jsonText(value));
      }
  });

  it('a list of users can be longer than any string', async (t) => {
    const { set, open } = await served(t);
    const kv = { read: ['x'.repeat(MIB)], write: null };
    set('/2/roles/r', recordText({ role: 'r', permissions: { kv } }));
    for (let at = 0; at < 520; at++)
      set(`/2/users/${at}`, recordText({ user: String(at), password: 'p', roles: ['r'] }));
    let bytes = 0;
    for await (const chunk of await open('/v2/auth/users')) bytes += (chunk as Buffer).length;
    assert.ok(bytes > 520 * MIB, String(bytes));
  });

  it('a watch from a past index waits for its reader, and misses no event', async (t) => {
    const { tree, set, open } = await served(t);
    const value = 'x'.repeat(MIB);
    for (let at = 0; at < 40; at++) set(`/1/${at}`, value);
    const lookups = t.mock.method(tree.replica, 'eventSince');
    const response = await open('/v2/keys?wait=true&stream=true&recursive=true&waitIndex=4');
    assert.ok(lookups.mock.callCount() < 20, String(lookups.mock.callCount()));
    set('/1/40', '');
    const keys: string[] = [];
    let rest = '';
    response.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = chunk.split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? '';
      for (const line of lines) keys.push(nodeOf(line).key);
    });
    await until('the past events', () => keys.length === 41);
    set('/1/41', '');
    await until('a new event', () => keys.length === 42);
    response.destroy();
    assert.deepEqual(
      keys,
      Array.from({ length: 42 }, (_, at) => `/${at}`),
    );
  });

  it('an exception fails only its request, and is reported', async (t) => {
    const { http, tree, bugs } = await served(t);
    const bug = new TypeError('a bug');
    t.mock.method(tree, 'whenReady', (run: () => void) => void setImmediate(run));
    t.mock.method(tree.replica, 'list', () => assert.fail(bug), { times: 1 });
    const statuses = [(await http.ask('/v2/keys')).status, (await http.ask('/v2/keys')).status];
    assert.deepEqual([statuses, bugs], [[500, 200], [bug]]);
  });
});
