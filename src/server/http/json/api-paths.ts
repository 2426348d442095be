/** Maps the JSON gateway's paths, all POST-only, to gRPC methods. */

import { METHODS, type Method } from '../../../member/api/methods.ts';
import type { MethodDescriptor } from '../../../pb/index.ts';

export type ApiMethod = MethodDescriptor<object, object>;

const ROOT = '/v3/';

/** Path prefixes of older etcd releases that clients still use. */
const LEGACY_ROOTS: readonly string[] = ['/v3beta/', '/v3alpha/'];

/** Rewrites a legacy prefix to `/v3/`. Other paths are returned unchanged. */
export function currentPath(path: string): string {
  const root = LEGACY_ROOTS.find((legacy) => path.startsWith(legacy));
  return root === undefined ? path : ROOT + path.slice(root.length);
}

/** Whether a path belongs to the JSON gateway, enabled or not. */
export function isApiPath(path: string): boolean {
  return path.startsWith(ROOT);
}

/** The gRPC methods by full HTTP path, for example `/v3/kv/range`. */
export const ROUTES: ReadonlyMap<string, ApiMethod & Pick<Method, 'console'>> = new Map(
  METHODS.flatMap((method) => method.http.map((path) => [`${ROOT}${path}`, method] as const)),
);
