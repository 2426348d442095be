#!/usr/bin/env node
import { fileURLToPath } from 'node:url';
import { withCompileCache } from '../src/server/platform/compile-cache.ts';
import { isNodeNewEnough } from '../src/server/platform/node-version.ts';
import { installSignalHandlers } from '../src/server/platform/signals.ts';

if (isNodeNewEnough('etcd-ts')) {
  installSignalHandlers();
  // Loaded only now, since an old Node cannot parse the bundle.
  void import('node:module').then(({ createRequire }) =>
    withCompileCache(fileURLToPath(new URL('../compile-cache', import.meta.url)), () => {
      createRequire(import.meta.url)('../program/etcd-ts-main.js');
    }),
  );
} else {
  process.exitCode = 1;
}
