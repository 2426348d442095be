/** The paths of the JSON API, all of them for POST, and the gRPC method that each one calls. */
import type { MethodDescriptor } from '../../../pb/index.ts';
import { METHODS, type Method } from '../../api/methods.ts';

export type ApiMethod = MethodDescriptor<object, object>;

const ROOT = '/v3/';

/** Roots of the API in older releases of etcd, which clients still ask for. */
const FORMER_ROOTS: readonly string[] = ['/v3beta/', '/v3alpha/'];

/** The path below `/v3/` for one below a former root; any other path as it is. */
export function currentPath(path: string): string {
  const root = FORMER_ROOTS.find((former) => path.startsWith(former));
  return root === undefined ? path : ROOT + path.slice(root.length);
}

/** Whether a path is for the JSON gateway, if that is switched on. */
export function isApiPath(path: string): boolean {
  return path.startsWith(ROOT);
}

/** The methods by whole path, for example `/v3/kv/range`. */
export const ROUTES: ReadonlyMap<string, ApiMethod & Pick<Method, 'console'>> = new Map(
  METHODS.flatMap((method) => method.http.map((path) => [`${ROOT}${path}`, method] as const)),
);
