/** Turns the gateway's JSON into whole, typed messages and back, by a schema that the build writes. */
import type { ConsoleService } from '../../pb/generated/console.ts';
import type * as pb from '../../pb/index.ts';
import type { Bytes } from '../bytes/text.ts';

/** A kind of scalar, the index of a message, or the names of an enum by their numbers. */
export type WireType =
  | 'bytes'
  | 'string'
  | 'bool'
  | 'number'
  | 'bigint'
  | number
  | readonly string[];
export type WireField = readonly [name: string, type: WireType, isList?: 1];

export interface WireSchema {
  /** The fields of each message by their names in JSON. */
  readonly messages: readonly Readonly<Record<string, WireField>>[];
  readonly methods: Readonly<
    Record<string, readonly [path: string, request: number, response: number, isWrite: boolean]>
  >;
}

/** Fields that the server's codecs leave encoded. */
interface Unpacked {
  kv: pb.KeyValue;
  prevKv: pb.KeyValue | undefined;
  kvs: pb.KeyValue[];
  events: pb.Event[];
}

/** A message of the server's as the page has it. */
export type Plain<T> = T extends Uint8Array
  ? Bytes
  : T extends readonly (infer Item)[]
    ? Plain<Item>[]
    : T extends object
      ? {
          [Name in keyof T]: Plain<
            T[Name] extends boolean
              ? boolean
              : Name extends keyof Unpacked
                ? Unpacked[Name]
                : T[Name]
          >;
        }
      : T;

type Some<T> = T extends (infer Item)[]
  ? readonly Some<Item>[]
  : T extends object
    ? { [Name in keyof T]?: Some<T[Name]> }
    : T;

type Methods = (typeof ConsoleService)['methods'] &
  (typeof pb.KVService)['methods'] &
  (typeof pb.WatchService)['methods'] &
  (typeof pb.LeaseService)['methods'] &
  (typeof pb.AuthService)['methods'] &
  (typeof pb.ClusterService)['methods'] &
  (typeof pb.MaintenanceService)['methods'];

export type MethodName = keyof Methods;
export type Asked<Name extends MethodName> = Some<
  Plain<ReturnType<Methods[Name]['request']['decode']>>
>;
export type Answered<Name extends MethodName> = Plain<
  ReturnType<Methods[Name]['response']['decode']>
>;

const READERS = {
  bytes: (json = '') => atob(json),
  string: (json = '') => json,
  bool: Boolean,
  number: (json = '') => Number(json),
  bigint: (json = '') => BigInt(json),
};

export function fromWire(schema: WireSchema, type: WireType, json: unknown): unknown {
  if (typeof type === 'string') return READERS[type](json as string | undefined);
  if (typeof type === 'object') return Math.max(0, type.indexOf(json as string));
  if (json === undefined) return undefined;
  const fields = Object.entries(schema.messages[type] ?? {}).map(
    ([wireName, [name, inner, isList]]) => {
      const value = (json as Record<string, unknown>)[wireName];
      const read = (one: unknown): unknown => fromWire(schema, inner, one);
      return [name, isList === 1 ? ((value ?? []) as unknown[]).map(read) : read(value)];
    },
  );
  return Object.fromEntries(fields);
}

export function toWire(schema: WireSchema, type: WireType, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((one) => toWire(schema, type, one));
  if (typeof value === 'bigint') return String(value);
  if (type === 'bytes' && typeof value === 'string') return btoa(value);
  if (typeof type !== 'number' || value === undefined) return value;
  const fields = Object.entries(schema.messages[type] ?? {}).map(([wireName, [name, inner]]) => [
    wireName,
    toWire(schema, inner, (value as Record<string, unknown>)[name]),
  ]);
  return Object.fromEntries(fields);
}
