// run: with threads

/** Compares headers, limits, malformed requests and the minor services of etcd and etcd-ts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type CallError,
  callBytes,
  grpcClient,
  observe,
} from '../../support/clients/grpc-client.ts';
import { etcdLine, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { linesOfBoth, type RawScript } from './raw-script.ts';

const skip = liveSkipReason('etcd');

const bytes = (text: string): Buffer => Buffer.from(text);
const RANGE = '/etcdserverpb.KV/Range';
const PUT = '/etcdserverpb.KV/Put';
const TXN = '/etcdserverpb.KV/Txn';

async function headers(script: RawScript): Promise<void> {
  const request = { key: bytes('a') };
  await script.call(RANGE, request, { hasleader: 'true' });
  await script.call(RANGE, request, { hasleader: 'no' });
  await script.call(RANGE, request, { 'client-api-version': '3.5.1' });
  await script.call(RANGE, request, { 'client-api-version': 'anything' });
}

async function healthAndAuth(script: RawScript): Promise<void> {
  const health = '/grpc.health.v1.Health/';
  await script.call(`${health}Check`, {});
  await script.call(`${health}Check`, { service: 'etcdserverpb.KV' });
  await script.call(`${health}List`, {});
  for (const request of [{}, { service: 'x' }]) {
    const stream = observe(script.client, `${health}Watch`, request);
    await until('the first health status', () => stream.messages.length > 0);
    // A little longer, so that a message too many is seen as well.
    await sleep(150);
    stream.cancel();
    script.lines.push(`${health}Watch <- ${JSON.stringify(stream.messages)}`);
  }
  await script.call('/etcdserverpb.Auth/AuthStatus', {});
  await script.call('/etcdserverpb.Auth/Authenticate', { name: 'root', password: 'x' });
  await script.call('/etcdserverpb.Auth/Authenticate', {});
}

async function limits(script: RawScript): Promise<void> {
  const puts = (count: number): Record<string, unknown> => ({
    success: Array.from({ length: count }, (_, i) => ({ requestPut: { key: bytes(`k${i}`) } })),
  });
  for (const count of [128, 129]) await codeOf(script, TXN, puts(count));
  // The entry is the request and its id, so the limit is somewhat below max-request-bytes.
  for (const below of [40, 26, 25, 24, 23, 22, 0]) {
    const value = Buffer.alloc(1_572_864 - below);
    await codeOf(script, PUT, { key: bytes('big'), value });
  }
}

/** As `call`, but writes down nothing of the request, which may be large. */
async function codeOf(
  script: RawScript,
  path: string,
  request: Record<string, unknown>,
): Promise<void> {
  const from = script.lines.length;
  await script.call(path, request);
  script.lines.push(...script.lines.splice(from).map((line) => line.replace(/^.* -> /, '')));
}

describe('behaviour common to all RPCs: etcd and etcd-ts', { skip }, () => {
  for (const script of [headers, healthAndAuth, limits]) {
    it(`${script.name}: same responses`, async () => {
      const { real, ours } = await linesOfBoth(script);
      assert.deepEqual(ours, real);
    });
  }

  it("malformed protobuf -> Internal, with grpc-go's message except for Go types", async () => {
    const malformed = {
      truncated: '0a05616263',
      'truncated varint': '18ff',
      'endless varint': '18ffffffffffffffffffff01',
      'unknown field, truncated': 'fa0105',
      'open group': '0a0161fb01',
      'field number 0': '00',
      'wire type 7': '0f',
      'wrong wire type': '0801',
    };
    const outcomes = async (kind: 'etcd' | 'etcd-ts'): Promise<Record<string, string>> => {
      const member = await MemberProcess.start({ kind });
      const client = grpcClient(member.endpoint);
      const told: Record<string, string> = {};
      try {
        for (const [name, hex] of Object.entries(malformed)) {
          told[name] = await callBytes(client, RANGE, Buffer.from(hex, 'hex')).then(
            () => 'OK',
            ({ code, details }: CallError) => `${code} ${details}`.replace(/proto:\s.*$/, 'proto:'),
          );
        }
        return told;
      } finally {
        client.close();
        await member.dispose();
      }
    };
    const [ours, real] = await Promise.all([outcomes('etcd-ts'), outcomes('etcd')]);
    const prefix = '13 grpc: error unmarshalling request:';
    const [eof, invalid] = [`${prefix} unexpected EOF`, `${prefix} proto:`];
    // As etcd up to 3.6, which decodes with gogo/protobuf.
    const expected = {
      truncated: eof,
      'truncated varint': eof,
      'endless varint': invalid,
      'unknown field, truncated': eof,
      'open group': eof,
      'field number 0': invalid,
      'wire type 7': invalid,
      'wrong wire type': invalid,
    };
    assert.deepEqual(ours, expected);
    // A difference from 3.7: it decodes with protobuf-go, which has one text for all malformed
    // input, and skips a field with the wrong wire type as if it were unknown.
    const of37 = {
      ...Object.fromEntries(Object.keys(malformed).map((name) => [name, invalid])),
      'wrong wire type': '3 etcdserver: key is not provided',
    };
    assert.deepEqual(real, etcdLine() === '3.7' ? of37 : expected);
  });
});
