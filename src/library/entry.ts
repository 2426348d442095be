/**
 * The file that `require('etcd-ts')` loads. Jest and Vitest's `vmThreads` evaluate it in a `vm` context,
 * where Node's errors, typed arrays and promises fail `instanceof`, and where Jest rejects `import()`. It
 * therefore loads the library in Node's main realm, with Node's own module loader.
 */
import assert from 'node:assert';
import { runInThisContext } from 'node:vm';
import { tooOldText } from '../server/platform/node-version.ts';
import type * as Library from './index.ts';

// npm only warns of an old Node.js, which an addon would then crash without a message.
const tooOld = tooOldText('etcd-ts');
if (tooOld !== undefined) assert.fail(tooOld);

const mainProcess = runInThisContext('process') as NodeJS.Process;
const library = (
  runInThisContext('Object') === Object
    ? require('./library-main.js')
    : mainProcess.getBuiltinModule('node:module').createRequire(__filename)('./library-main.js')
) as typeof Library;

export const startEtcd: typeof Library.startEtcd = library.startEtcd;
export const startCluster: typeof Library.startCluster = library.startCluster;
