/** Finds out from Linux's `/proc` whether a busy port belongs to the member that is being replaced. */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { linuxFileLocks } from '../../server/platform/files/linux-file-locks.ts';

export type PortHolder = 'member' | 'other' | 'unknown';

/** Only in this PID namespace does `/proc/locks` list the locks of all containers. */
const ROOT_PID_NAMESPACE = 'pid:[4026531836]';
const TCP_LISTEN = '0A';

interface Process {
  readonly sockets: readonly string[];
  readonly isMember: boolean;
  readonly hasWal: boolean;
  readonly network: string | undefined;
}

/** The member is the process that has one of `dataFiles` open: its database, or a WAL segment. */
export function portHolder(port: number, dataFiles: readonly string[]): PortHolder {
  if (dataFiles.length === 0) return 'other';
  const sockets = listeningSockets(port);
  if (sockets.length === 0) return 'unknown';
  const processes = visibleProcesses(new Set(dataFiles.flatMap((path) => fileId(path) ?? [])));
  const members = processes.filter(({ isMember }) => isMember);
  const heldBy = (group: readonly Process[]): number =>
    sockets.filter((socket) => group.some((one) => one.sockets.includes(socket))).length;
  if (heldBy(members) > 0) return heldBy(members) === sockets.length ? 'member' : 'unknown';
  // The ports of a member in a container are held by the engine's proxy.
  if (members.some(({ network }) => network !== link('/proc/self/ns/net'))) return 'unknown';
  if (members.length > 0) return 'other';
  // The data may be a copy of that of the running etcd.
  if (heldBy(processes.filter(({ hasWal }) => hasWal)) > 0) return 'unknown';
  if (heldBy(processes) === sockets.length) return 'other';
  const seesAllLocks = link('/proc/self/ns/pid') === ROOT_PID_NAMESPACE;
  const isStopped = ifReadable(() => linuxFileLocks.lockedByOthers(dataFiles))?.length === 0;
  return seesAllLocks && isStopped ? 'other' : 'unknown';
}

/** The sockets, named as the links in `/proc/PID/fd` name them. */
function listeningSockets(port: number): string[] {
  return ['/proc/net/tcp', '/proc/net/tcp6']
    .flatMap((path) => ifReadable(() => readFileSync(path, 'latin1').split('\n')) ?? [])
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local = '', , state]) => {
      return state === TCP_LISTEN && Number.parseInt(local.split(':')[1] ?? '', 16) === port;
    })
    .map((row) => `socket:[${row[9]}]`);
}

function visibleProcesses(dataFiles: ReadonlySet<string>): Process[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return pids.map((pid) => {
    const open = (ifReadable(() => readdirSync(`/proc/${pid}/fd`)) ?? []).map((descriptor) => {
      const path = `/proc/${pid}/fd/${descriptor}`;
      return { path, target: link(path) ?? '' };
    });
    // Compared by inode, since the process may have other mounts.
    const candidates = open.filter(({ target }) => /(\.wal|\/db)$/.test(target));
    return {
      sockets: open.map(({ target }) => target).filter((target) => target.startsWith('socket:')),
      isMember: candidates.some(({ path }) => dataFiles.has(fileId(path) ?? '')),
      hasWal: candidates.some(({ target }) => target.endsWith('.wal')),
      network: link(`/proc/${pid}/ns/net`),
    };
  });
}

function fileId(path: string): string | undefined {
  const found = ifReadable(() => statSync(path, { bigint: true }));
  return found && `${found.dev}:${found.ino}`;
}

function link(path: string): string | undefined {
  return ifReadable(() => readlinkSync(path));
}

/** Processes and their files vanish at any time, and those of other users are hidden. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
