/** Reads numbers about this process that Linux has and Node does not; elsewhere undefined. */
import { readdirSync, readFileSync, statSync } from 'node:fs';

export interface ProcessFacts {
  readonly openFiles: number | undefined;
  readonly openFilesLimit: number | undefined;
  readonly virtualBytes: number | undefined;
  readonly virtualBytesLimit: number | undefined;
  readonly threads: number | undefined;
  /** Size of the main thread's stack. */
  readonly stackBytes: number | undefined;
  /** Bytes of all processes in our network namespace, over all interfaces; as `sentBytes`. */
  readonly receivedBytes: number | undefined;
  readonly sentBytes: number | undefined;
}

/** The number for no limit in Go's Prometheus client: all bits of a 64-bit number are set. */
const UNLIMITED = 2 ** 64;

/** Synchronous: `/proc` needs no disk, whereas a hung disk can occupy the thread pool. */
export function readProcessFacts(folder = '/proc/self'): ProcessFacts {
  const limits = textOf(`${folder}/limits`);
  const status = textOf(`${folder}/status`);
  const network = parseNetstat(textOf(`${folder}/net/netstat`));
  return {
    openFiles: countDescriptors(`${folder}/fd`),
    openFilesLimit: parseLimit(limits, 'Max open files'),
    virtualBytes: parseBytes(status, 'VmSize'),
    threads: numberOf(/^Threads:\s+(\d+)$/m.exec(status)?.[1]),
    stackBytes: parseBytes(status, 'VmStk'),
    virtualBytesLimit: parseLimit(limits, 'Max address space'),
    receivedBytes: network.get('InOctets'),
    sentBytes: network.get('OutOctets'),
  };
}

/** Undefined if the process has too many open files: Node opens one to read it. */
export function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss();
  } catch {
    return undefined;
  }
}

/** The soft limit called `name`, such as `Max open files`, in the text of `/proc/self/limits`. */
export function parseLimit(limits: string, name: string): number | undefined {
  const line = limits.split('\n').find((each) => each.startsWith(`${name} `));
  const soft = line?.slice(name.length).trim().split(/\s+/)[0];
  return soft === 'unlimited' ? UNLIMITED : numberOf(soft);
}

/** A size in bytes, such as `VmSize`, the address space, by the text of `/proc/self/status`. */
export function parseBytes(status: string, name: `Vm${string}`): number | undefined {
  const kibibytes = numberOf(new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1]);
  return kibibytes === undefined ? undefined : kibibytes * 1024;
}

/** The counters in `/proc/self/net/netstat`, where a line of names precedes one of values. */
export function parseNetstat(netstat: string): Map<string, number> {
  const lines = netstat.split('\n').filter((line) => line.startsWith('IpExt: '));
  const [names = [], values = []] = lines.map((line) => line.split(' ').slice(1));
  return new Map(names.map((name, i) => [name, Number(values[i])]));
}

function countDescriptors(directory: string): number | undefined {
  try {
    // Since Linux 6.2 the size is the count. A listing is slower, and includes its own descriptor.
    return statSync(directory).size || readdirSync(directory).length - 1;
  } catch {
    return undefined;
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function numberOf(digits: string | undefined): number | undefined {
  return digits === undefined ? undefined : Number(digits);
}
