// run: with threads

/** Bounds the sizes, counts and headers of watch responses against etcd, which other comparisons cannot. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { RESPONSE_BYTES_MAX } from '../../../src/mvcc/index.ts';
import { Event, KeyValue, WatchResponse } from '../../../src/pb/index.ts';
import { prefix } from '../../support/clients/flow-client.ts';
import {
  call,
  decodeResponse,
  encodeRequest,
  type Fields,
  type GrpcClient,
  grpcClient,
  KV,
  openStream,
} from '../../support/clients/grpc-client.ts';
import { freePort, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { ProxyProcess } from '../../support/proxy/proxy-process.ts';
import { until } from '../../support/until.ts';
import { b64, httpCall } from './http-script.ts';

const WATCH = '/etcdserverpb.Watch/Watch';
/** What gRPC libraries accept by default. */
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
/** Around the sizes of a page, an HTTP/2 frame, and the limit of a response. */
const VALUE_BYTES = [100, 4096, 16_384, 100_000, 749_000, 1_000_000];
const WRITES_MAX = 120;
const WRITTEN_BYTES_MAX = 12_000_000;

interface Message {
  readonly bytes: number;
  readonly header: number;
  readonly revisions: readonly number[];
  readonly isCanceled: boolean;
}

class Watch {
  readonly messages: Message[] = [];
  readonly stream: ReturnType<typeof openStream>;
  readonly #events = createHash('sha256');
  #isCreated = false;

  private constructor(client: GrpcClient) {
    this.stream = openStream(client, WATCH).on('error', () => undefined);
    this.stream.on('data', (bytes: Uint8Array) => {
      const { header, events, created, canceled } = WatchResponse.decode(bytes);
      this.#isCreated ||= created;
      if (created) return;
      for (const event of events) this.#events.update(event);
      const revisions = events.map(
        (event) => KeyValue.decode(Event.decode(event).kv ?? bytes).modRevision,
      );
      this.messages.push({
        bytes: bytes.length,
        header: header?.revision ?? 0,
        revisions,
        isCanceled: canceled,
      });
    });
  }

  static async open(client: GrpcClient, createRequest: Fields): Promise<Watch> {
    const watch = new Watch(client);
    watch.stream.write(encodeRequest(WATCH, { createRequest }));
    await until('the watch is created', () => watch.#isCreated);
    return watch;
  }

  /** Reads up to the event of `revision`, or the cancellation. */
  async readTo(revision: number): Promise<{ messages: Message[]; events: string }> {
    this.stream.resume();
    await until(`the event of ${revision}`, () =>
      this.messages.some(({ revisions, isCanceled }) => isCanceled || revisions.includes(revision)),
    );
    this.stream.cancel();
    return { messages: this.messages, events: this.#events.digest('hex') };
  }
}

function assertBounded(messages: readonly Omit<Message, 'isCanceled'>[]): void {
  let position = 0;
  for (const { bytes, header, revisions } of messages) {
    assert.ok(bytes <= MESSAGE_BYTES_MAX, `a message of ${bytes} bytes`);
    const isCovered = revisions.every((revision) => revision > position && revision <= header);
    assert.ok(isCovered, `events of ${revisions.join()} between headers ${position} and ${header}`);
    position = header;
  }
}

describe('watch responses of etcd and etcd-ts', { skip: liveSkipReason('etcd') }, () => {
  const processes: (MemberProcess | ProxyProcess)[] = [];
  let own: MemberProcess;
  let clients: Record<'etcd' | 'own' | 'proxyOfEtcd' | 'proxyOfOwn', GrpcClient>;

  before(async () => {
    // The same peer URL for both, so that member and cluster ids have the same length.
    const advertisedPeerPort = await freePort();
    const start = async (kind: 'etcd' | 'etcd-ts'): Promise<[MemberProcess, ProxyProcess]> => {
      const member = await MemberProcess.start({ kind, advertisedPeerPort });
      processes.push(member);
      const proxy = await ProxyProcess.start({ kind: 'etcd-ts', endpoints: [member.endpoint] });
      processes.unshift(proxy);
      return [member, proxy];
    };
    const [[etcd, proxyOfEtcd], [member, proxyOfOwn]] = await Promise.all([
      start('etcd'),
      start('etcd-ts'),
    ]);
    own = member;
    clients = {
      etcd: grpcClient(etcd.endpoint),
      own: grpcClient(own.endpoint),
      proxyOfEtcd: grpcClient(proxyOfEtcd.endpoint),
      proxyOfOwn: grpcClient(proxyOfOwn.endpoint),
    };
  });
  after(async () => {
    for (const client of Object.values(clients ?? {})) client.close();
    for (const process of processes) await process.dispose();
  });

  const onBoth = (method: string, request: Fields): Promise<unknown> =>
    Promise.all(
      [clients.etcd, clients.own].map((client) =>
        call(client, `/etcdserverpb.KV/${method}`, request),
      ),
    );

  async function checkCatchUp(request: Fields, last: number): Promise<void> {
    const read = async (client: GrpcClient): ReturnType<Watch['readTo']> =>
      (await Watch.open(client, request)).readTo(last);
    const etcd = await read(clients.etcd);
    const bytes = etcd.messages.reduce((sum, message) => sum + message.bytes, 0);
    for (const client of [clients.own, clients.proxyOfOwn, clients.proxyOfEtcd]) {
      const { messages, events } = await read(client);
      assert.equal(events, etcd.events);
      assertBounded(messages);
      assert.equal(messages.at(-1)?.header, etcd.messages.at(-1)?.header);
      // The proxy passes on the complete revisions of each fragment, so it may send more.
      const countMax =
        etcd.messages.length +
        Math.floor(((client === clients.own ? 2 : 4) * bytes) / RESPONSE_BYTES_MAX);
      assert.ok(messages.length <= countMax, `${messages.length} messages for ${bytes} bytes`);
    }
  }

  for (const valueBytes of VALUE_BYTES) {
    it(`values of ${valueBytes} bytes: a resume is bounded, and a slow watcher gets etcd's messages after a compaction`, async () => {
      const keys = prefix(`${valueBytes}/`);
      const first = (await KV.revision(clients.own)) + 1;
      const slow = await Promise.all(
        [clients.etcd, clients.own, clients.proxyOfOwn].map((client) => Watch.open(client, keys)),
      );
      const count = Math.min(WRITES_MAX, Math.floor(WRITTEN_BYTES_MAX / valueBytes));
      const value = Buffer.alloc(valueBytes, 'v');
      const put = (at: number) => onBoth('Put', { key: `${valueBytes}/${at % 4}`, value });
      // The proxy confirms a watch before its member has it. Until then, events come in one batch.
      await put(0);
      await until('the first event', () => slow.every(({ messages }) => messages.length > 0));
      for (const { stream } of slow) stream.pause();
      for (let at = 1; at < count; at++) await put(at);
      const last = first + count - 1;
      await checkCatchUp({ ...keys, startRevision: first, prevKv: true }, last);

      await onBoth('Compact', { revision: last });
      const [etcd, ...others] = await Promise.all(slow.map((watch) => watch.readTo(last)));
      assert.equal(etcd?.messages.length, count);
      for (const other of others) assert.deepEqual(other, etcd);
    });
  }

  it('revisions of several large events stay whole, also in the JSON gateway', async () => {
    const keys = prefix('txn/');
    const startRevision = (await KV.revision(clients.own)) + 1;
    const value = 'x'.repeat(400_000);
    const success = [0, 1, 2].map((at) => ({ requestPut: { key: `txn/${at}`, value } }));
    for (const method of ['Txn', 'Txn', 'DeleteRange', 'Txn', 'Txn', 'DeleteRange'])
      await onBoth(method, method === 'Txn' ? { success } : keys);
    await checkCatchUp({ ...keys, startRevision, prevKv: true }, startRevision + 5);

    const create = {
      key: b64('txn/'),
      range_end: b64('txn0'),
      start_revision: startRevision,
      prev_kv: true,
    };
    const { body } = await httpCall(own.endpoint, {
      path: '/v3/watch',
      body: { create_request: create },
      lines: 6,
    });
    type Line = {
      result: { header: { revision: string }; events: { kv: { mod_revision: string } }[] };
    };
    const messages = (body as Line[]).slice(1).map((line) => ({
      bytes: JSON.stringify(line).length,
      header: Number(line.result.header.revision),
      revisions: line.result.events.map(({ kv }) => Number(kv.mod_revision)),
    }));
    assertBounded(messages);
    assert.equal(messages.flatMap(({ revisions }) => revisions).length, 18);
  });

  it("a lease's remaining seconds are rounded down, as in etcd", async () => {
    for (const client of [clients.etcd, clients.own]) {
      const startMs = performance.now();
      await call(client, '/etcdserverpb.Lease/LeaseGrant', { ID: 6, TTL: 600 });
      await sleep(20);
      const { TTL } = await call(client, '/etcdserverpb.Lease/LeaseTimeToLive', { ID: 6 });
      const leastS = Math.floor(600 - (performance.now() - startMs) / 1000);
      assert.ok(Number(TTL) >= leastS && Number(TTL) < 600, `${String(TTL)} s remain`);
    }
  });

  it('a keys-only range reports leases, as etcd does up to 3.6', async () => {
    await call(clients.own, '/etcdserverpb.Lease/LeaseGrant', { ID: 7, TTL: 600 });
    await call(clients.own, '/etcdserverpb.KV/Put', { key: 'leased/a', value: 'v', lease: 7 });
    const request = { ...prefix('leased/'), keysOnly: true };
    const leases = (range: unknown): unknown =>
      ((range as Fields)['kvs'] as Fields[]).map(({ lease }) => lease);
    for (const client of [clients.own, clients.proxyOfOwn]) {
      for (const more of [
        {},
        { key: 'leased/a', rangeEnd: '', serializable: true },
        { sortTarget: 3, sortOrder: 2 },
      ])
        assert.deepEqual(
          leases(await call(client, '/etcdserverpb.KV/Range', { ...request, ...more })),
          ['7'],
        );
      const txn = await call(client, '/etcdserverpb.KV/Txn', {
        success: [{ requestRange: request }],
      });
      assert.deepEqual(leases((txn['responses'] as Fields[])[0]?.['responseRange']), ['7']);
      const path = '/etcdserverpb.KV/RangeStream';
      const stream = openStream(client, path);
      stream.end(encodeRequest(path, request));
      const [chunk] = (await stream.toArray()) as Buffer[];
      assert.deepEqual(leases(decodeResponse(path, chunk ?? Buffer.alloc(0))['rangeResponse']), [
        '7',
      ]);
    }
  });
});
