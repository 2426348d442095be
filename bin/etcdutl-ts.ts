#!/usr/bin/env node
import { isNodeNewEnough } from '../src/server/platform/node-version.ts';
import { installSignalHandlers } from '../src/server/platform/signals.ts';

if (isNodeNewEnough('etcdutl-ts')) {
  installSignalHandlers();
  // Loaded only now, since an old Node cannot parse the bundle.
  void import('node:module').then(({ createRequire }): unknown =>
    createRequire(import.meta.url)('../program/etcdutl-ts-main.js'),
  );
} else {
  process.exitCode = 1;
}
