import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import descriptors from 'protobufjs/ext/descriptor.js';
import { reflectionService } from '../../../../src/member/api/reflection.ts';
import {
  PROTO_FILES,
  SERVICES,
  ServerReflectionRequest,
  ServerReflectionResponse,
} from '../../../../src/pb/index.ts';
import { FakeBidiCall } from '../../../support/server/fake-calls.ts';

const PATHS = ['v1', 'v1alpha'].map(
  (version) => `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
);

function openStream(path = PATHS[0]): FakeBidiCall {
  const method = new Map(reflectionService()).get(path ?? '');
  assert.ok(method?.kind === 'bidi');
  const call = new FakeBidiCall();
  method.handler(call);
  return call;
}

function query(request: Partial<ServerReflectionRequest>): ServerReflectionResponse {
  const call = openStream();
  call.receive(ServerReflectionRequest.encode(ServerReflectionRequest.create(request)));
  const [response, ...others] = call.sent;
  assert.equal(others.length, 0);
  return ServerReflectionResponse.decode(response ?? new Uint8Array());
}

/** The names of the proto files in a response. */
function filesOf({ fileDescriptorResponse }: ServerReflectionResponse): (string | undefined)[] {
  const files = fileDescriptorResponse?.fileDescriptorProto ?? [];
  return files.map((bytes) => {
    const file = descriptors.FileDescriptorProto.decode(bytes) as descriptors.IFileDescriptorProto;
    return file.name ?? undefined;
  });
}

describe('reflection', () => {
  it('list_services -> all services, including reflection, and echoes the request', () => {
    const response = query({ host: 'h', listServices: '*' });
    const names = response.listServicesResponse?.service.map(({ name }) => name);
    assert.deepEqual(names, SERVICES.map(({ typeName }) => typeName).sort());
    assert.ok(names.includes('grpc.reflection.v1alpha.ServerReflection'));
    assert.equal(response.validHost, 'h');
    assert.equal(response.originalRequest?.listServices, '*');
  });

  it('a service, type, method or field name -> its proto file and the imported files', () => {
    for (const fileContainingSymbol of [
      'etcdserverpb.KV',
      'etcdserverpb.KV.Put',
      'etcdserverpb.PutRequest',
      'etcdserverpb.PutRequest.key',
      'etcdserverpb.Compare.CompareTarget.VALUE',
    ]) {
      assert.deepEqual(filesOf(query({ fileContainingSymbol })), [
        'rpc.proto',
        'auth.proto',
        'kv.proto',
      ]);
    }
    assert.deepEqual(filesOf(query({ fileByFilename: 'kv.proto' })), ['kv.proto']);
  });

  it('unknown names and extensions -> a NotFound error response', () => {
    const requests: Partial<ServerReflectionRequest>[] = [
      { fileByFilename: 'google/protobuf/any.proto' },
      { fileContainingSymbol: 'etcdserverpb' },
      { fileContainingSymbol: '' },
      { fileContainingExtension: { containingType: 'mvccpb.Event', extensionNumber: 3 } },
      { allExtensionNumbersOfType: 'mvccpb.Nothing' },
    ];
    for (const request of requests) assert.equal(query(request).errorResponse?.errorCode, 5);
    const { allExtensionNumbersResponse } = query({ allExtensionNumbersOfType: 'mvccpb.Event' });
    const expected = { baseTypeName: 'mvccpb.Event', extensionNumber: [] };
    assert.deepEqual(allExtensionNumbersResponse, expected);
  });

  it('an empty or malformed request fails the stream', () => {
    for (const [bytes, code] of [
      [new Uint8Array(), 'InvalidArgument'],
      [Uint8Array.of(255), 'Internal'],
    ] as const) {
      const call = openStream(PATHS[1]);
      call.receive(bytes);
      assert.equal(call.failure?.code, code);
    }
  });
});

describe('PROTO_FILES', () => {
  it('the descriptors, decoded by protobufjs, have the same fields as the generated codecs', () => {
    const files = PROTO_FILES.map(({ base64 }) =>
      descriptors.FileDescriptorProto.decode(Buffer.from(base64, 'base64')),
    );
    const declared = new Map(
      (files as descriptors.IFileDescriptorProto[]).flatMap((file) =>
        (file.messageType ?? []).map((type) => [`${file.package}.${type.name}`, type]),
      ),
    );
    for (const { request, response } of SERVICES.flatMap(({ methods }) => Object.values(methods))) {
      for (const { typeName, fields } of [request, response]) {
        const found = declared.get(typeName)?.field?.map(({ name, number }) => [name, number]);
        const expected = fields.map(({ protoName, number }) => [protoName, number]);
        assert.deepEqual(new Map(found as never), new Map(expected as never), typeName);
      }
    }
  });
});
