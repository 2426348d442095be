/** A collector of traces as others have them: gRPC's own server, and messages read by protobufjs. */
import {
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type sendUnaryData,
  status,
} from '@grpc/grpc-js';
import protobuf from 'protobufjs';

const PROTO = `
  syntax = "proto3";
  message Request { repeated ResourceSpans resource_spans = 1; }
  message ResourceSpans { Resource resource = 1; repeated ScopeSpans scope_spans = 2; }
  message Resource { repeated KeyValue attributes = 1; }
  message ScopeSpans { Scope scope = 1; repeated Span spans = 2; }
  message Scope { string name = 1; }
  message Span {
    bytes trace_id = 1;
    bytes span_id = 2;
    string trace_state = 3;
    bytes parent_span_id = 4;
    string name = 5;
    int32 kind = 6;
    fixed64 start_time_unix_nano = 7;
    fixed64 end_time_unix_nano = 8;
    repeated KeyValue attributes = 9;
    Status status = 15;
  }
  message Status { string message = 2; int32 code = 3; }
  message KeyValue { string key = 1; Value value = 2; }
  message Value { oneof value { string string_value = 1; int64 int_value = 3; } }
`;
const REQUEST = protobuf.parse(PROTO, { keepCase: true }).root.lookupType('Request');

interface KeyValue {
  readonly key: string;
  readonly value: { readonly string_value?: string; readonly int_value?: string };
}

/** Bytes are hex, 64-bit numbers decimal. */
export interface ReceivedSpan {
  readonly trace_id: string;
  readonly span_id: string;
  readonly trace_state?: string;
  readonly parent_span_id?: string;
  readonly name: string;
  readonly kind: number;
  readonly start_time_unix_nano: string;
  readonly end_time_unix_nano: string;
  readonly status?: { readonly message: string; readonly code: number };
  readonly attributes: Readonly<Record<string, string | undefined>>;
}

export interface ReceivedTraces {
  readonly resource: Readonly<Record<string, string | undefined>>;
  readonly spans: readonly ReceivedSpan[];
}

/** The spans of an encoded `ExportTraceServiceRequest`, which has one resource. */
export function readTraces(request: Uint8Array): ReceivedTraces {
  const { resource_spans: all } = REQUEST.toObject(REQUEST.decode(request), {
    longs: String,
    bytes: String,
    arrays: true,
  }) as {
    resource_spans: [
      {
        resource: { attributes: KeyValue[] };
        scope_spans: [{ spans: (Omit<ReceivedSpan, 'attributes'> & { attributes: KeyValue[] })[] }];
      },
    ];
  };
  const [{ resource, scope_spans: scopes }] = all;
  return {
    resource: record(resource.attributes),
    spans: scopes[0].spans.map((span) => ({
      ...span,
      trace_id: hex(span.trace_id),
      span_id: hex(span.span_id),
      ...(span.parent_span_id === undefined ? {} : { parent_span_id: hex(span.parent_span_id) }),
      attributes: record(span.attributes),
    })),
  };
}

function record(attributes: readonly KeyValue[]): Record<string, string | undefined> {
  return Object.fromEntries(
    attributes.map(({ key, value }) => [key, value.string_value ?? value.int_value]),
  );
}

function hex(base64: string): string {
  return Buffer.from(base64, 'base64').toString('hex');
}

export class TraceCollector {
  readonly received: ReceivedTraces[] = [];
  /** Refuses what it is sent. */
  isFull = false;
  readonly #server = new Server();

  /** Resolves with its address. */
  async listen(): Promise<string> {
    const same = (bytes: Buffer): Buffer => bytes;
    this.#server.register<Buffer, Buffer>(
      '/opentelemetry.proto.collector.trace.v1.TraceService/Export',
      (call: ServerUnaryCall<Buffer, Buffer>, answer: sendUnaryData<Buffer>) => {
        if (this.isFull) return answer({ code: status.RESOURCE_EXHAUSTED, details: 'full' });
        this.received.push(readTraces(call.request));
        answer(null, Buffer.alloc(0));
      },
      same,
      same,
      'unary',
    );
    return new Promise((resolve, reject) => {
      const credentials = ServerCredentials.createInsecure();
      this.#server.bindAsync('127.0.0.1:0', credentials, (error, port) => {
        if (error === null) resolve(`127.0.0.1:${port}`);
        else reject(error);
      });
    });
  }

  close(): void {
    this.#server.forceShutdown();
  }
}
