// Generated from proto/reflection.proto by tools/codegen (npm run generate); do not edit.
import type { MessageCodec, MethodDescriptor } from '../runtime/codec.ts';
import { Reader } from '../runtime/reader.ts';
import { sharedWriter, type Writer } from '../runtime/writer.ts';

/** grpc.reflection.v1.ServerReflectionRequest. */
export interface ServerReflectionRequest {
  host: string;
  /** Member of oneof message_request. */
  fileByFilename: string | undefined;
  /** Member of oneof message_request. */
  fileContainingSymbol: string | undefined;
  /** Member of oneof message_request. */
  fileContainingExtension: ExtensionRequest | undefined;
  /** Member of oneof message_request. */
  allExtensionNumbersOfType: string | undefined;
  /** Member of oneof message_request. */
  listServices: string | undefined;
}

export const ServerReflectionRequest: MessageCodec<ServerReflectionRequest> = {
  typeName: 'grpc.reflection.v1.ServerReflectionRequest',
  fields: [
    { protoName: 'host', name: 'host', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'file_by_filename', name: 'fileByFilename', number: 3, kind: 'string', presence: 'optional', oneof: 'message_request' },
    { protoName: 'file_containing_symbol', name: 'fileContainingSymbol', number: 4, kind: 'string', presence: 'optional', oneof: 'message_request' },
    { protoName: 'file_containing_extension', name: 'fileContainingExtension', number: 5, kind: 'message', presence: 'optional', oneof: 'message_request', message: () => ExtensionRequest },
    { protoName: 'all_extension_numbers_of_type', name: 'allExtensionNumbersOfType', number: 6, kind: 'string', presence: 'optional', oneof: 'message_request' },
    { protoName: 'list_services', name: 'listServices', number: 7, kind: 'string', presence: 'optional', oneof: 'message_request' },
  ],
  create: (given = {}) => ({ host: given.host ?? '', fileByFilename: given.fileByFilename, fileContainingSymbol: given.fileContainingSymbol, fileContainingExtension: given.fileContainingExtension, allExtensionNumbersOfType: given.allExtensionNumbersOfType, listServices: given.listServices }),
  decode: (bytes) => ServerReflectionRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newServerReflectionRequest();
    mergeServerReflectionRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeServerReflectionRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeServerReflectionRequest,
};

export function newServerReflectionRequest(): ServerReflectionRequest {
  return { host: '', fileByFilename: undefined, fileContainingSymbol: undefined, fileContainingExtension: undefined, allExtensionNumbersOfType: undefined, listServices: undefined };
}

const ServerReflectionRequest_NUMBERS: readonly number[] = [1, 3, 4, 5, 6, 7];

export function mergeServerReflectionRequest(m: ServerReflectionRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.host = r.string();
        break;
      }
      case 26: {
        m.fileContainingSymbol = undefined;
        m.fileContainingExtension = undefined;
        m.allExtensionNumbersOfType = undefined;
        m.listServices = undefined;
        m.fileByFilename = r.string();
        break;
      }
      case 34: {
        m.fileByFilename = undefined;
        m.fileContainingExtension = undefined;
        m.allExtensionNumbersOfType = undefined;
        m.listServices = undefined;
        m.fileContainingSymbol = r.string();
        break;
      }
      case 42: {
        m.fileByFilename = undefined;
        m.fileContainingSymbol = undefined;
        m.allExtensionNumbersOfType = undefined;
        m.listServices = undefined;
        if (m.fileContainingExtension === undefined) m.fileContainingExtension = newExtensionRequest();
        const outer = r.enter();
        mergeExtensionRequest(m.fileContainingExtension, r);
        r.leave(outer);
        break;
      }
      case 50: {
        m.fileByFilename = undefined;
        m.fileContainingSymbol = undefined;
        m.fileContainingExtension = undefined;
        m.listServices = undefined;
        m.allExtensionNumbersOfType = r.string();
        break;
      }
      case 58: {
        m.fileByFilename = undefined;
        m.fileContainingSymbol = undefined;
        m.fileContainingExtension = undefined;
        m.allExtensionNumbersOfType = undefined;
        m.listServices = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, ServerReflectionRequest_NUMBERS);
    }
  }
}

export function writeServerReflectionRequest(m: ServerReflectionRequest, w: Writer): void {
  if (m.listServices !== undefined) {
    w.string(m.listServices);
    w.tag(58);
  }
  if (m.allExtensionNumbersOfType !== undefined) {
    w.string(m.allExtensionNumbersOfType);
    w.tag(50);
  }
  if (m.fileContainingExtension !== undefined) {
    const mark = w.length;
    writeExtensionRequest(m.fileContainingExtension, w);
    w.delimit(mark);
    w.tag(42);
  }
  if (m.fileContainingSymbol !== undefined) {
    w.string(m.fileContainingSymbol);
    w.tag(34);
  }
  if (m.fileByFilename !== undefined) {
    w.string(m.fileByFilename);
    w.tag(26);
  }
  if (m.host !== '') {
    w.string(m.host);
    w.tag(10);
  }
}

/**
 * The numbers are int32 elsewhere, which is the same on the wire: none is below zero.
 * grpc.reflection.v1.ExtensionRequest.
 */
export interface ExtensionRequest {
  containingType: string;
  extensionNumber: number;
}

export const ExtensionRequest: MessageCodec<ExtensionRequest> = {
  typeName: 'grpc.reflection.v1.ExtensionRequest',
  fields: [
    { protoName: 'containing_type', name: 'containingType', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'extension_number', name: 'extensionNumber', number: 2, kind: 'uint32', presence: 'implicit' },
  ],
  create: (given = {}) => ({ containingType: given.containingType ?? '', extensionNumber: given.extensionNumber ?? 0 }),
  decode: (bytes) => ExtensionRequest.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newExtensionRequest();
    mergeExtensionRequest(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeExtensionRequest(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeExtensionRequest,
};

export function newExtensionRequest(): ExtensionRequest {
  return { containingType: '', extensionNumber: 0 };
}

const ExtensionRequest_NUMBERS: readonly number[] = [1, 2];

export function mergeExtensionRequest(m: ExtensionRequest, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.containingType = r.string();
        break;
      }
      case 16: {
        m.extensionNumber = r.uint32();
        break;
      }
      default:
        r.skipUnknown(tag, ExtensionRequest_NUMBERS);
    }
  }
}

export function writeExtensionRequest(m: ExtensionRequest, w: Writer): void {
  if (m.extensionNumber !== 0) {
    w.uint32(m.extensionNumber);
    w.tag(16);
  }
  if (m.containingType !== '') {
    w.string(m.containingType);
    w.tag(10);
  }
}

/** grpc.reflection.v1.ServerReflectionResponse. */
export interface ServerReflectionResponse {
  validHost: string;
  originalRequest: ServerReflectionRequest | undefined;
  /** Member of oneof message_response. */
  fileDescriptorResponse: FileDescriptorResponse | undefined;
  /** Member of oneof message_response. */
  allExtensionNumbersResponse: ExtensionNumberResponse | undefined;
  /** Member of oneof message_response. */
  listServicesResponse: ListServiceResponse | undefined;
  /** Member of oneof message_response. */
  errorResponse: ErrorResponse | undefined;
}

export const ServerReflectionResponse: MessageCodec<ServerReflectionResponse> = {
  typeName: 'grpc.reflection.v1.ServerReflectionResponse',
  fields: [
    { protoName: 'valid_host', name: 'validHost', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'original_request', name: 'originalRequest', number: 2, kind: 'message', presence: 'optional', message: () => ServerReflectionRequest },
    { protoName: 'file_descriptor_response', name: 'fileDescriptorResponse', number: 4, kind: 'message', presence: 'optional', oneof: 'message_response', message: () => FileDescriptorResponse },
    { protoName: 'all_extension_numbers_response', name: 'allExtensionNumbersResponse', number: 5, kind: 'message', presence: 'optional', oneof: 'message_response', message: () => ExtensionNumberResponse },
    { protoName: 'list_services_response', name: 'listServicesResponse', number: 6, kind: 'message', presence: 'optional', oneof: 'message_response', message: () => ListServiceResponse },
    { protoName: 'error_response', name: 'errorResponse', number: 7, kind: 'message', presence: 'optional', oneof: 'message_response', message: () => ErrorResponse },
  ],
  create: (given = {}) => ({ validHost: given.validHost ?? '', originalRequest: given.originalRequest, fileDescriptorResponse: given.fileDescriptorResponse, allExtensionNumbersResponse: given.allExtensionNumbersResponse, listServicesResponse: given.listServicesResponse, errorResponse: given.errorResponse }),
  decode: (bytes) => ServerReflectionResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newServerReflectionResponse();
    mergeServerReflectionResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeServerReflectionResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeServerReflectionResponse,
};

export function newServerReflectionResponse(): ServerReflectionResponse {
  return { validHost: '', originalRequest: undefined, fileDescriptorResponse: undefined, allExtensionNumbersResponse: undefined, listServicesResponse: undefined, errorResponse: undefined };
}

const ServerReflectionResponse_NUMBERS: readonly number[] = [1, 2, 4, 5, 6, 7];

export function mergeServerReflectionResponse(m: ServerReflectionResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.validHost = r.string();
        break;
      }
      case 18: {
        if (m.originalRequest === undefined) m.originalRequest = newServerReflectionRequest();
        const outer = r.enter();
        mergeServerReflectionRequest(m.originalRequest, r);
        r.leave(outer);
        break;
      }
      case 34: {
        m.allExtensionNumbersResponse = undefined;
        m.listServicesResponse = undefined;
        m.errorResponse = undefined;
        if (m.fileDescriptorResponse === undefined) m.fileDescriptorResponse = newFileDescriptorResponse();
        const outer = r.enter();
        mergeFileDescriptorResponse(m.fileDescriptorResponse, r);
        r.leave(outer);
        break;
      }
      case 42: {
        m.fileDescriptorResponse = undefined;
        m.listServicesResponse = undefined;
        m.errorResponse = undefined;
        if (m.allExtensionNumbersResponse === undefined) m.allExtensionNumbersResponse = newExtensionNumberResponse();
        const outer = r.enter();
        mergeExtensionNumberResponse(m.allExtensionNumbersResponse, r);
        r.leave(outer);
        break;
      }
      case 50: {
        m.fileDescriptorResponse = undefined;
        m.allExtensionNumbersResponse = undefined;
        m.errorResponse = undefined;
        if (m.listServicesResponse === undefined) m.listServicesResponse = newListServiceResponse();
        const outer = r.enter();
        mergeListServiceResponse(m.listServicesResponse, r);
        r.leave(outer);
        break;
      }
      case 58: {
        m.fileDescriptorResponse = undefined;
        m.allExtensionNumbersResponse = undefined;
        m.listServicesResponse = undefined;
        if (m.errorResponse === undefined) m.errorResponse = newErrorResponse();
        const outer = r.enter();
        mergeErrorResponse(m.errorResponse, r);
        r.leave(outer);
        break;
      }
      default:
        r.skipUnknown(tag, ServerReflectionResponse_NUMBERS);
    }
  }
}

export function writeServerReflectionResponse(m: ServerReflectionResponse, w: Writer): void {
  if (m.errorResponse !== undefined) {
    const mark = w.length;
    writeErrorResponse(m.errorResponse, w);
    w.delimit(mark);
    w.tag(58);
  }
  if (m.listServicesResponse !== undefined) {
    const mark = w.length;
    writeListServiceResponse(m.listServicesResponse, w);
    w.delimit(mark);
    w.tag(50);
  }
  if (m.allExtensionNumbersResponse !== undefined) {
    const mark = w.length;
    writeExtensionNumberResponse(m.allExtensionNumbersResponse, w);
    w.delimit(mark);
    w.tag(42);
  }
  if (m.fileDescriptorResponse !== undefined) {
    const mark = w.length;
    writeFileDescriptorResponse(m.fileDescriptorResponse, w);
    w.delimit(mark);
    w.tag(34);
  }
  if (m.originalRequest !== undefined) {
    const mark = w.length;
    writeServerReflectionRequest(m.originalRequest, w);
    w.delimit(mark);
    w.tag(18);
  }
  if (m.validHost !== '') {
    w.string(m.validHost);
    w.tag(10);
  }
}

/**
 * Each is an encoded google.protobuf.FileDescriptorProto.
 * grpc.reflection.v1.FileDescriptorResponse.
 */
export interface FileDescriptorResponse {
  fileDescriptorProto: Uint8Array[];
}

export const FileDescriptorResponse: MessageCodec<FileDescriptorResponse> = {
  typeName: 'grpc.reflection.v1.FileDescriptorResponse',
  fields: [
    { protoName: 'file_descriptor_proto', name: 'fileDescriptorProto', number: 1, kind: 'bytes', presence: 'repeated' },
  ],
  create: (given = {}) => ({ fileDescriptorProto: given.fileDescriptorProto ?? [] }),
  decode: (bytes) => FileDescriptorResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newFileDescriptorResponse();
    mergeFileDescriptorResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeFileDescriptorResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeFileDescriptorResponse,
};

export function newFileDescriptorResponse(): FileDescriptorResponse {
  return { fileDescriptorProto: [] };
}

const FileDescriptorResponse_NUMBERS: readonly number[] = [1];

export function mergeFileDescriptorResponse(m: FileDescriptorResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.fileDescriptorProto.push(r.bytes());
        break;
      }
      default:
        r.skipUnknown(tag, FileDescriptorResponse_NUMBERS);
    }
  }
}

export function writeFileDescriptorResponse(m: FileDescriptorResponse, w: Writer): void {
  for (let i = m.fileDescriptorProto.length - 1; i >= 0; i--) {
    w.bytes(m.fileDescriptorProto[i] as Uint8Array);
    w.tag(10);
  }
}

/** grpc.reflection.v1.ExtensionNumberResponse. */
export interface ExtensionNumberResponse {
  baseTypeName: string;
  extensionNumber: number[];
}

export const ExtensionNumberResponse: MessageCodec<ExtensionNumberResponse> = {
  typeName: 'grpc.reflection.v1.ExtensionNumberResponse',
  fields: [
    { protoName: 'base_type_name', name: 'baseTypeName', number: 1, kind: 'string', presence: 'implicit' },
    { protoName: 'extension_number', name: 'extensionNumber', number: 2, kind: 'uint32', presence: 'repeated' },
  ],
  create: (given = {}) => ({ baseTypeName: given.baseTypeName ?? '', extensionNumber: given.extensionNumber ?? [] }),
  decode: (bytes) => ExtensionNumberResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newExtensionNumberResponse();
    mergeExtensionNumberResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeExtensionNumberResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeExtensionNumberResponse,
};

export function newExtensionNumberResponse(): ExtensionNumberResponse {
  return { baseTypeName: '', extensionNumber: [] };
}

const ExtensionNumberResponse_NUMBERS: readonly number[] = [1, 2];

export function mergeExtensionNumberResponse(m: ExtensionNumberResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.baseTypeName = r.string();
        break;
      }
      case 16: {
        m.extensionNumber.push(r.uint32());
        break;
      }
      case 18: {
        const outer = r.enter();
        while (!r.done) m.extensionNumber.push(r.uint32());
        r.leave(outer);
        break;
      }
      default:
        r.skipUnknown(tag, ExtensionNumberResponse_NUMBERS);
    }
  }
}

export function writeExtensionNumberResponse(m: ExtensionNumberResponse, w: Writer): void {
  if (m.extensionNumber.length !== 0) {
    const mark = w.length;
    for (let i = m.extensionNumber.length - 1; i >= 0; i--) {
      w.uint32(m.extensionNumber[i] as number);
    }
    w.delimit(mark);
    w.tag(18);
  }
  if (m.baseTypeName !== '') {
    w.string(m.baseTypeName);
    w.tag(10);
  }
}

/** grpc.reflection.v1.ListServiceResponse. */
export interface ListServiceResponse {
  service: ServiceResponse[];
}

export const ListServiceResponse: MessageCodec<ListServiceResponse> = {
  typeName: 'grpc.reflection.v1.ListServiceResponse',
  fields: [
    { protoName: 'service', name: 'service', number: 1, kind: 'message', presence: 'repeated', message: () => ServiceResponse },
  ],
  create: (given = {}) => ({ service: given.service ?? [] }),
  decode: (bytes) => ListServiceResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newListServiceResponse();
    mergeListServiceResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeListServiceResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeListServiceResponse,
};

export function newListServiceResponse(): ListServiceResponse {
  return { service: [] };
}

const ListServiceResponse_NUMBERS: readonly number[] = [1];

export function mergeListServiceResponse(m: ListServiceResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        const item = newServiceResponse();
        const outer = r.enter();
        mergeServiceResponse(item, r);
        r.leave(outer);
        m.service.push(item);
        break;
      }
      default:
        r.skipUnknown(tag, ListServiceResponse_NUMBERS);
    }
  }
}

export function writeListServiceResponse(m: ListServiceResponse, w: Writer): void {
  for (let i = m.service.length - 1; i >= 0; i--) {
    const mark = w.length;
    writeServiceResponse(m.service[i] as ServiceResponse, w);
    w.delimit(mark);
    w.tag(10);
  }
}

/** grpc.reflection.v1.ServiceResponse. */
export interface ServiceResponse {
  name: string;
}

export const ServiceResponse: MessageCodec<ServiceResponse> = {
  typeName: 'grpc.reflection.v1.ServiceResponse',
  fields: [
    { protoName: 'name', name: 'name', number: 1, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ name: given.name ?? '' }),
  decode: (bytes) => ServiceResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newServiceResponse();
    mergeServiceResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeServiceResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeServiceResponse,
};

export function newServiceResponse(): ServiceResponse {
  return { name: '' };
}

const ServiceResponse_NUMBERS: readonly number[] = [1];

export function mergeServiceResponse(m: ServiceResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 10: {
        m.name = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, ServiceResponse_NUMBERS);
    }
  }
}

export function writeServiceResponse(m: ServiceResponse, w: Writer): void {
  if (m.name !== '') {
    w.string(m.name);
    w.tag(10);
  }
}

/** grpc.reflection.v1.ErrorResponse. */
export interface ErrorResponse {
  errorCode: number;
  errorMessage: string;
}

export const ErrorResponse: MessageCodec<ErrorResponse> = {
  typeName: 'grpc.reflection.v1.ErrorResponse',
  fields: [
    { protoName: 'error_code', name: 'errorCode', number: 1, kind: 'uint32', presence: 'implicit' },
    { protoName: 'error_message', name: 'errorMessage', number: 2, kind: 'string', presence: 'implicit' },
  ],
  create: (given = {}) => ({ errorCode: given.errorCode ?? 0, errorMessage: given.errorMessage ?? '' }),
  decode: (bytes) => ErrorResponse.decodeFrom(new Reader(bytes)),
  decodeFrom(reader) {
    const message = newErrorResponse();
    mergeErrorResponse(message, reader);
    return message;
  },
  encode(message) {
    sharedWriter.reset();
    writeErrorResponse(message, sharedWriter);
    return sharedWriter.finish();
  },
  write: writeErrorResponse,
};

export function newErrorResponse(): ErrorResponse {
  return { errorCode: 0, errorMessage: '' };
}

const ErrorResponse_NUMBERS: readonly number[] = [1, 2];

export function mergeErrorResponse(m: ErrorResponse, r: Reader): void {
  while (!r.done) {
    const tag = r.tag();
    switch (tag) {
      case 8: {
        m.errorCode = r.uint32();
        break;
      }
      case 18: {
        m.errorMessage = r.string();
        break;
      }
      default:
        r.skipUnknown(tag, ErrorResponse_NUMBERS);
    }
  }
}

export function writeErrorResponse(m: ErrorResponse, w: Writer): void {
  if (m.errorMessage !== '') {
    w.string(m.errorMessage);
    w.tag(18);
  }
  if (m.errorCode !== 0) {
    w.uint32(m.errorCode);
    w.tag(8);
  }
}

/** Service grpc.reflection.v1.ServerReflection. */
export const ServerReflectionService: {
  readonly typeName: string;
  readonly methods: {
    readonly ServerReflectionInfo: MethodDescriptor<ServerReflectionRequest, ServerReflectionResponse>;
  };
} = {
  typeName: 'grpc.reflection.v1.ServerReflection',
  methods: {
    ServerReflectionInfo: { name: 'ServerReflectionInfo', path: '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo', request: ServerReflectionRequest, response: ServerReflectionResponse, requestStream: true, responseStream: true },
  },
};
