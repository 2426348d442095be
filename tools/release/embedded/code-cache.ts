/** What the release tool and the loader must agree on, for V8 to accept compiled code. */

/** The parameters of the function that wraps a bundle. */
export const BUNDLE_PARAMETERS: string[] = [
  'exports',
  'require',
  'module',
  '__filename',
  '__dirname',
];

/**
 * The bundles whose compiled code is an asset too, by that asset's key. Threads start after V8's
 * flags have changed, and V8 then rejects such code.
 */
export const CODE_CACHES: ReadonlyMap<string, string> = new Map([
  ['./etcd-ts-main.js', 'code/etcd-ts'],
  ['./etcdutl-ts-main.js', 'code/etcdutl-ts'],
]);
