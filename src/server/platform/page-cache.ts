/**
 * Reads a file in the calling thread, but only if that cannot wait for the disk. Decision 0031 says
 * why that takes both `mincore` and RWF_NOWAIT.
 */
import { constants } from 'node:fs';
import { addressOf, libcFunction } from './libc.ts';
import { hasUnknownFilter, processFile } from './process-facts.ts';

const [F_SETFL, PROT_NONE, MAP_SHARED, RWF_NOWAIT] = [4, 0, 1, 8];
/** Lets a file grow well beyond the size of a row file. The mapping takes only address space. */
const MAPPED_BYTES_MIN = 128 * 1024 * 1024;

const DECLARATIONS = {
  fcntl: 'int fcntl(int, int, int)',
  getpagesize: 'int getpagesize()',
  mincore: 'int mincore(intptr_t, size_t, uint8_t *)',
  mmap: 'intptr_t mmap(intptr_t, size_t, int, int, int, int64_t)',
  munmap: 'int munmap(intptr_t, size_t)',
  preadv2: 'intptr_t preadv2(int, void *, int, int64_t, int)',
};
type Libc = Record<keyof typeof DECLARATIONS, NonNullable<ReturnType<typeof libcFunction>>>;

/** A byte for each page of one read, and its `struct iovec`. */
const residency = new Uint8Array(1024);
const vector = new BigUint64Array(2);

export class PageCache {
  readonly #libc: Libc;
  readonly #descriptor: number;
  /** Only `mincore` uses the mapping. It is never accessed, and so raises no SIGBUS. */
  readonly #mapping: number;
  readonly #mappedBytes: number;
  readonly #pageBytes: number;

  private constructor(libc: Libc, descriptor: number, mapping: number, mappedBytes: number) {
    this.#libc = libc;
    this.#descriptor = descriptor;
    this.#mapping = mapping;
    this.#mappedBytes = mappedBytes;
    this.#pageBytes = libc.getpagesize();
  }

  /** Undefined where residency cannot be known safely. */
  static async open(descriptor: number, sizeBytes: number): Promise<PageCache | undefined> {
    const libc = isPermitted(processFile('status'), processFile('limits')) ? loadLibc() : undefined;
    // Updating the access time can wait for the journal. Only the owner may turn that off, and only
    // the owner is sure to be told the truth by `mincore`.
    if (libc?.fcntl(descriptor, F_SETFL, constants.O_NOATIME) !== 0) return undefined;
    const bytes = Math.max(MAPPED_BYTES_MIN, sizeBytes);
    // A network file system may ask its server.
    const mapping = await new Promise<number>((resolve) =>
      libc.mmap.async(0, bytes, PROT_NONE, MAP_SHARED, descriptor, 0, (_, at) => resolve(at)),
    );
    return mapping > 0 ? new PageCache(libc, descriptor, mapping, bytes) : undefined;
  }

  /** Fills `target` from `position`, or returns false. */
  read(target: Uint8Array, position: number): boolean {
    const { mincore, preadv2 } = this.#libc;
    const start = position - (position % this.#pageBytes);
    const end = position + target.length;
    const pages = Math.ceil((end - start) / this.#pageBytes);
    if (end > this.#mappedBytes || pages > residency.length) return false;
    if (mincore(this.#mapping + start, end - start, residency) !== 0) return false;
    for (let page = 0; page < pages; page++)
      if (((residency[page] as number) & 1) === 0) return false;
    vector[0] = addressOf(target);
    vector[1] = BigInt(target.length);
    return preadv2(this.#descriptor, vector, 1, position, RWF_NOWAIT) === target.length;
  }

  /** To be called before the descriptor is closed, so that closing it frees the file. */
  close(): void {
    this.#libc.munmap(this.#mapping, this.#mappedBytes);
  }
}

/**
 * Takes the process's `status` and `limits`. An unknown system call filter may kill the process, and
 * under a limit on address space, the mappings would take what V8 needs.
 */
export function isPermitted(status: string, limits: string, env = process.env): boolean {
  return !hasUnknownFilter(status, env) && /^Max address space\s+unlimited/m.test(limits);
}

function loadLibc(): Libc | undefined {
  const found = Object.entries(DECLARATIONS).map(([name, text]) => [name, libcFunction(text)]);
  return found.every(([, one]) => one !== undefined)
    ? (Object.fromEntries(found) as Libc)
    : undefined;
}
