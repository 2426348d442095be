/** A .proto file as served by gRPC reflection. */
export interface ProtoFile {
  /** The path by which other files import it. */
  readonly name: string;
  /** Names of its direct imports. */
  readonly imports: readonly string[];
  /** Full names of its messages, enums and services, as `etcdserverpb.PutRequest`. */
  readonly declares: readonly string[];
  /** Encoded `google.protobuf.FileDescriptorProto`. */
  readonly base64: string;
}
