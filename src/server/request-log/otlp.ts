/**
 * Encodes spans as an OTLP (OpenTelemetry protocol) `ExportTraceServiceRequest`. The server never
 * decodes one, so there is no generated codec; the numbers below are OTLP's protobuf field numbers.
 */
import { Writer } from '../../pb/index.ts';

/** Attributes of a span or a resource, by name. */
export type Attributes = Readonly<Record<string, string | number>>;

/** The trace span of one call. */
export interface Span {
  /** 16 bytes. */
  readonly traceId: Uint8Array;
  /** 8 bytes, as in `parentId`. */
  readonly spanId: Uint8Array;
  /** The client's span; undefined for a root span. */
  readonly parentId: Uint8Array | undefined;
  readonly traceState: string;
  readonly name: string;
  /** Milliseconds since the Unix epoch. */
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes: Attributes;
  /** The error message, if the call failed with a server error. */
  readonly error: string | undefined;
}

const SCOPE_NAME = 'etcd-ts';
const KIND_SERVER = 2;
const STATUS_ERROR = 2;
/** Protobuf's wire types. */
const [VARINT, FIXED64, DELIMITED] = [0, 1, 2];

/** Encodes an export request. All spans belong to one resource: this member. */
export function encodeSpans(resource: Attributes, spans: readonly Span[]): Uint8Array {
  const writer = new SpanWriter();
  writer.message(1, () => {
    writer.message(2, () => {
      for (const span of spans.toReversed()) writer.span(2, span);
      writer.message(1, () => writer.text(1, SCOPE_NAME));
    });
    writer.message(1, () => writer.attributes(1, resource));
  });
  return writer.finish();
}

/** Writes messages from back to front, as `Writer` does: the last field comes first. */
class SpanWriter {
  readonly #writer = new Writer();

  finish(): Uint8Array {
    return this.#writer.finish();
  }

  message(field: number, write: () => void): void {
    const mark = this.#writer.length;
    write();
    this.#writer.delimit(mark);
    this.#tag(field, DELIMITED);
  }

  span(field: number, span: Span): void {
    this.message(field, () => {
      const { error } = span;
      if (error !== undefined) {
        this.message(15, () => {
          this.#number(3, STATUS_ERROR);
          this.text(2, error);
        });
      }
      this.attributes(9, span.attributes);
      this.#time(8, span.endMs);
      this.#time(7, span.startMs);
      this.#number(6, KIND_SERVER);
      this.text(5, span.name);
      if (span.parentId !== undefined) this.#bytes(4, span.parentId);
      this.text(3, span.traceState);
      this.#bytes(2, span.spanId);
      this.#bytes(1, span.traceId);
    });
  }

  attributes(field: number, attributes: Attributes): void {
    for (const [name, value] of Object.entries(attributes).toReversed()) {
      this.message(field, () => {
        this.message(2, () => {
          if (typeof value === 'string') this.text(1, value);
          else this.#number(3, value);
        });
        this.text(1, name);
      });
    }
  }

  text(field: number, text: string): void {
    this.#writer.string(text);
    this.#tag(field, DELIMITED);
  }

  #bytes(field: number, bytes: Uint8Array): void {
    this.#writer.bytes(bytes);
    this.#tag(field, DELIMITED);
  }

  #number(field: number, value: number): void {
    this.#writer.int64Counter(value);
    this.#tag(field, VARINT);
  }

  /** Writes a time in nanoseconds, exact to the microsecond. */
  #time(field: number, ms: number): void {
    this.#writer.fixed64(BigInt(Math.round(ms * 1000)) * 1000n);
    this.#tag(field, FIXED64);
  }

  #tag(field: number, wireType: number | undefined): void {
    this.#writer.tag((field << 3) | (wireType ?? 0));
  }
}
