#!/usr/bin/env node
import { isNodeNewEnough } from '../src/server/platform/node-version.ts';
import { takeSignals } from '../src/server/platform/signals.ts';

if (isNodeNewEnough('etcd-ts')) {
  takeSignals();
  // An old Node cannot even read the rest. The build has joined it: that loads in a third of the time.
  void import('node:module').then(({ createRequire }): unknown =>
    createRequire(import.meta.url)('../program/etcd-ts-main.js'),
  );
} else {
  process.exitCode = 1;
}
