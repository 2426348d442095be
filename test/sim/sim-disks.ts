/**
 * What one simulated machine keeps: the files, and in the numbered folders of the state directory
 * the backends, whose content is held apart from the files but is lost with its folder.
 */
import { defined } from '../../src/base/assert.ts';
import { type Backend, BackendError } from '../../src/base/ports/backend.ts';
import type { Random } from '../../src/base/ports/random.ts';
import type { KeptStates, StagedState } from '../../src/member/state-transfer/ports.ts';
import {
  keptStates,
  type OpenBackend,
  openStateDir,
  stageState,
} from '../../src/server/disk-backend/state-dir.ts';
import { MemoryBackend, MemoryBackendDisk } from './memory-backend.ts';
import { MemoryFileSystem } from './memory-file-system.ts';
import { type BackendHost, openRowFiles, type RowFileSettings } from './sim-row-files.ts';

/** The state directory, as one process uses it. */
export interface SimStates extends Pick<SimDisks, 'stageBackend' | 'keptStates'> {
  openBackend(path: string): Promise<Backend>;
}

export class SimDisks {
  readonly files: MemoryFileSystem;
  /** If set, history is stored in row files, and backends must be opened through {@link statesOf}. */
  readonly rowFiles: RowFileSettings | undefined;
  /** By folder. */
  readonly #backends = new Map<string, MemoryBackendDisk>();

  constructor(files = new MemoryFileSystem(), rowFiles?: RowFileSettings) {
    this.rowFiles = rowFiles;
    this.files = files;
  }

  /** The backend that was made first. */
  get backend(): MemoryBackendDisk {
    return defined([...this.#backends.values()][0], 'there is a backend');
  }

  get hasBackend(): boolean {
    return this.#backends.size > 0;
  }

  /** Opens the backend in the state directory `path`, holding its lock. */
  openBackend(path: string): Promise<MemoryBackend> {
    return openStateDir(path, this.files, this.openFolder);
  }

  /** Begins a state beside the one that is open in `path`. */
  stageBackend(path: string): Promise<StagedState> {
    return stageState(path, this.files, (folder, mode) => {
      // The number may be that of a state that was discarded.
      this.#backends.delete(folder);
      return this.openFolder(folder, mode);
    });
  }

  keptStates(path: string): KeptStates {
    return keptStates(path, this.files, this.openFolder);
  }

  statesOf(host: BackendHost): SimStates {
    const { files, rowFiles } = this;
    if (rowFiles === undefined) return this;
    const open: OpenBackend<Backend> = async (folder, mode) => {
      // Stands for LevelDB's files: its name is not synced, and the batches are lost with it.
      const path = `${folder}/CURRENT`;
      if (files.stat(path) === undefined) {
        this.#backends.delete(folder);
        if (mode === 'create') await files.background.createFile(path);
      }
      return openRowFiles(
        folder,
        rowFiles,
        { files, level: await this.openFolder(folder, mode) },
        host,
      );
    };
    return {
      openBackend: (path) => openStateDir(path, files, open),
      stageBackend: (path) => stageState(path, files, open),
      keptStates: (path) => keptStates(path, files, open),
    };
  }

  /** Opens the backend in a numbered folder of the state directory. */
  readonly openFolder: OpenBackend<MemoryBackend> = (folder, mode) => {
    let backend = this.#backends.get(folder);
    if (backend === undefined) {
      if (mode === 'existing') {
        const text = `cannot open ${folder}: it holds no store`;
        return Promise.reject(new BackendError('BACKEND_CORRUPT', text));
      }
      backend = new MemoryBackendDisk();
      this.#backends.set(folder, backend);
    }
    return MemoryBackend.open(backend);
  };

  /** The disks as a restart finds them if the power is lost now. */
  afterPowerLoss(random: Random): SimDisks {
    return this.#with(this.files.afterPowerLoss(random));
  }

  /** The disks as a restart finds them if only the process dies now. */
  afterProcessDeath(): SimDisks {
    return this.#with(this.files.afterProcessDeath());
  }

  #with(files: MemoryFileSystem): SimDisks {
    const disks = new SimDisks(files, this.rowFiles);
    for (const [folder, backend] of this.#backends) {
      if (files.stat(folder) !== undefined) disks.#backends.set(folder, backend.copy());
    }
    return disks;
  }
}
