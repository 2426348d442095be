import { scriptUrl } from './script-url.ts';
import { startThread } from './thread-start.ts';
import { WorkerScript } from './worker-script.ts';

/**
 * Computes the SHA-256 of the first `bytes` of a file on a thread of its own. Resolves to undefined
 * after any failure: the caller then reads the file itself, and gets the error if there is one.
 */
export function sha256InThread(path: string, bytes: number): Promise<Uint8Array | undefined> {
  const script = new WorkerScript(scriptUrl('digest-worker', import.meta.url));
  const plan = { name: 'digest', workerData: { path, bytes }, youngGenerationMb: 1 };
  return new Promise((resolve) => {
    const onExit = (): void => resolve(undefined);
    startThread<Uint8Array | undefined>(script, plan, { onMessage: resolve, onExit }).catch(onExit);
  });
}
