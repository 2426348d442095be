/** Replaces `src/server/platform/workers/worker-script.ts` in the executable. */
import { basename } from 'node:path';
import { getAsset } from 'node:sea';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import type * as Installed from '../../../src/server/platform/workers/worker-script.ts';
import { extractAddons } from './addons.ts';

export class WorkerScript implements Pick<Installed.WorkerScript, keyof Installed.WorkerScript> {
  readonly #asset: string;

  constructor(url: URL) {
    this.#asset = `./${basename(url.pathname)}`;
  }

  newWorker(options: WorkerOptions): Worker {
    extractAddons();
    return new Worker(getAsset('loader', 'utf8'), { ...options, eval: true, argv: [this.#asset] });
  }

  /** The kernel keeps the image of a running executable, even after an upgrade has replaced it. */
  async findChange(): Promise<undefined> {
    return undefined;
  }

  findChangeSync(): undefined {
    return undefined;
  }
}
