// run: with and without threads

/** Request logging (slow requests, audit log, traces), and gRPC reflection. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Metadata } from '@grpc/grpc-js';
import protobuf from 'protobufjs';
import descriptors from 'protobufjs/ext/descriptor.js';
import { ServerReflectionRequest, ServerReflectionResponse } from '../../../src/pb/index.ts';
import { call, callBytes, grpcClient, openStream } from '../../support/clients/grpc-client.ts';
import { TraceCollector } from '../../support/fakes/trace-collector.ts';
import { MemberProcess, temporaryFolder } from '../../support/processes.ts';

const PUT = '/etcdserverpb.KV/Put';
const RANGE = '/etcdserverpb.KV/Range';
const TRACE = '0af7651916cd43dd8448eb211c80319c';

describe('request logging', () => {
  it('a put -> a slow request warning, an audit log line, and a trace span', async () => {
    const collector = new TraceCollector();
    const folder = temporaryFolder();
    const audit = join(folder, 'audit.log');
    const member = await MemberProcess.start({
      kind: 'etcd-ts',
      folder,
      flags: [
        '--warning-apply-duration=0',
        '--warning-unary-request-duration=0',
        `--audit-log-path=${audit}`,
        '--enable-distributed-tracing',
        `--distributed-tracing-address=${await collector.listen()}`,
      ],
    });
    const client = grpcClient(member.endpoint);
    try {
      const metadata = new Metadata();
      metadata.set('traceparent', `00-${TRACE}-b7ad6b7169203331-01`);
      const key = Buffer.from('k');
      await call(client, PUT, { key, value: Buffer.from('hunter2') }, metadata);
      await call(client, RANGE, { key });
      await member.stop();
      const spans = collector.received.flatMap((traces) => traces.spans);
      assert.deepEqual(
        spans.map(({ name, trace_id }) => [name, trace_id]),
        [['etcdserverpb.KV/Put', TRACE]],
      );
      const lines = readFileSync(audit, 'utf8');
      assert.match(
        lines,
        /"call":"\/etcdserverpb.KV\/Put",.*"revision":2,"changed":true,"code":"OK"/,
      );
      assert.match(lines, /"call":"\/etcdserverpb.KV\/Range"/);
      assert.match(member.log, /"msg":"apply request took too long".* put:<key:/);
      assert.match(member.log, /"msg":"request stats".*"response type":"\/etcdserverpb.KV\/Put"/);
      assert.doesNotMatch(lines + member.log, /hunter2/);
    } finally {
      client.close();
      collector.close();
      await member.dispose();
    }
  });

  it('the audit log marks the txns and deletes that changed keys, however long their responses', async () => {
    const folder = temporaryFolder();
    const audit = join(folder, 'audit.log');
    const flags = [`--audit-log-path=${audit}`, '--max-txn-ops=1000'];
    const member = await MemberProcess.start({ kind: 'etcd-ts', folder, flags });
    const client = grpcClient(member.endpoint);
    try {
      const txn = (...success: object[]) => call(client, '/etcdserverpb.KV/Txn', { success });
      const all = { key: 'k', rangeEnd: 'l', prevKv: true };
      const puts = Array.from({ length: 1000 }, (_, at) => ({ requestPut: { key: `k${at}` } }));
      for (const deleteAll of [
        () => txn({ requestTxn: { success: [{ requestDeleteRange: all }] } }),
        () => call(client, '/etcdserverpb.KV/DeleteRange', all),
      ]) {
        await txn(...puts);
        await deleteAll();
        await deleteAll();
      }
      await member.stop();
      const lines = readFileSync(audit, 'utf8').split('\n');
      assert.deepEqual(
        lines
          .filter((line) => /KV\/(Txn|DeleteRange)/.test(line))
          .map((line) => line.includes('"changed":true')),
        [true, true, false, true, true, false],
      );
    } finally {
      client.close();
      await member.dispose();
    }
  });

  it('a client can put using only the schema from gRPC reflection', async () => {
    const member = await MemberProcess.start({ kind: 'etcd-ts' });
    const client = grpcClient(member.endpoint);
    try {
      const path = '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo';
      const stream = openStream(client, path);
      const answer = new Promise<Uint8Array>((resolve) => stream.once('data', resolve));
      const fileContainingSymbol = 'etcdserverpb.KV';
      const request = ServerReflectionRequest.create({ fileContainingSymbol });
      stream.write(Buffer.from(ServerReflectionRequest.encode(request)));
      const response = ServerReflectionResponse.decode(await answer);
      stream.end();
      const files = response.fileDescriptorResponse?.fileDescriptorProto ?? [];
      const file = files.map((bytes) => descriptors.FileDescriptorProto.decode(bytes));
      const root = protobuf.Root.fromDescriptor({
        file: file as descriptors.IFileDescriptorProto[],
      });
      root.resolveAll();
      const put = root.lookupService('etcdserverpb.KV').methods['Put']?.resolvedRequestType;
      const body = put?.encode({ key: Buffer.from('k'), value: Buffer.from('v') }).finish();
      await callBytes(client, PUT, Buffer.from(body ?? []));
      const { count } = await call(client, RANGE, { key: Buffer.from('k') });
      assert.equal(count, '1');
    } finally {
      client.close();
      await member.dispose();
    }
  });
});
