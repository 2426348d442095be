/**
 * gRPC server reflection, which lets clients such as grpcurl discover the services and messages.
 * etcd does not offer it. The schema is public, so no authentication is required.
 */
import { type BidiCall, RpcError, StatusCode } from '../../grpc/index.ts';
import {
  PROTO_FILES,
  type ProtoFile,
  SERVICES,
  ServerReflectionAlphaService,
  ServerReflectionRequest,
  ServerReflectionResponse,
  ServerReflectionService,
} from '../../pb/index.ts';
import { decoded, type ServiceEntry } from './decoded-request.ts';

export function reflectionService(): ServiceEntry[] {
  return [ServerReflectionService, ServerReflectionAlphaService].map(({ methods }) => [
    methods.ServerReflectionInfo.path,
    { kind: 'bidi', handler: serve },
  ]);
}

/** Responds to requests in order, and stops reading them under backpressure. */
function serve(call: BidiCall): void {
  call.onMessage((bytes) => {
    const request = decoded(ServerReflectionRequest, bytes, 'stream');
    if (request instanceof RpcError) return call.fail(request);
    const found = responseTo(request);
    if (found === undefined) {
      return call.fail({ code: 'InvalidArgument', message: 'invalid MessageRequest: <nil>' });
    }
    const fields = { validHost: request.host, originalRequest: request, ...found };
    const response = ServerReflectionResponse.create(fields);
    if (!call.send(ServerReflectionResponse.encode(response))) call.pause();
  });
  call.onDrain(() => call.resume());
  call.onHalfClose(() => call.end());
}

/** The response fields for a request; undefined if none of its query fields is set. */
function responseTo(
  request: ServerReflectionRequest,
): Partial<ServerReflectionResponse> | undefined {
  const { fileByFilename: name, fileContainingSymbol: symbol } = request;
  const { fileContainingExtension: extension, allExtensionNumbersOfType: type } = request;
  if (name !== undefined) return filesFrom(fileNamed(name), name);
  if (symbol !== undefined) return filesFrom(fileOf(symbol), symbol);
  if (extension !== undefined) return notFound(`extension of ${extension.containingType}`);
  if (type !== undefined) {
    if (fileOf(type) === undefined) return notFound(type);
    return { allExtensionNumbersResponse: { baseTypeName: type, extensionNumber: [] } };
  }
  if (request.listServices === undefined) return undefined;
  const names = SERVICES.map(({ typeName }) => typeName).sort();
  return { listServicesResponse: { service: names.map((service) => ({ name: service })) } };
}

function fileNamed(name: string): ProtoFile | undefined {
  return PROTO_FILES.find((file) => file.name === name);
}

/** The file that declares a symbol: a type, service, field, method or enum value. */
function fileOf(symbol: string): ProtoFile | undefined {
  const owner = symbol.slice(0, Math.max(0, symbol.lastIndexOf('.')));
  return PROTO_FILES.find(({ declares }) => declares.includes(symbol) || declares.includes(owner));
}

/** A response with the descriptor of `file`, followed by those of its transitive imports. */
function filesFrom(file: ProtoFile | undefined, query: string): Partial<ServerReflectionResponse> {
  if (file === undefined) return notFound(query);
  const files = new Set([file]);
  for (const { imports } of files) {
    for (const imported of imports.map(fileNamed)) if (imported !== undefined) files.add(imported);
  }
  const fileDescriptorProto = [...files].map(({ base64 }) => Uint8Array.fromBase64(base64));
  return { fileDescriptorResponse: { fileDescriptorProto } };
}

function notFound(what: string): Partial<ServerReflectionResponse> {
  return { errorResponse: { errorCode: StatusCode.NotFound, errorMessage: `not found: ${what}` } };
}
