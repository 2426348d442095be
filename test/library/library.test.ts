import { createRequire } from 'node:module';
import { it } from 'node:test';
import { librarySuite } from './suite.ts';

librarySuite(createRequire(import.meta.url)('etcd-ts'), (name, test) =>
  it(name, { timeout: 600_000 }, test),
);
