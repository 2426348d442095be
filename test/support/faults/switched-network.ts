/**
 * Machines on one switch, as far as Linux' network namespaces go: each with an address of its own,
 * all within reach of this process, and what one sends to another can be lost on the way.
 */

import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { skipWithout } from '../prerequisites.ts';
import type { Place } from '../processes.ts';

/** Nobody has this address: what is sent to it is lost, and the sender is not told. */
const NOWHERE = '02:00:00:00:00:00';
const BRIDGE_HOST = 254;

let created = 0;

/** Why there can be no such network here, or false when there can. */
export function networkSkipReason(): string | false {
  const name = `ets${process.pid}-try`;
  try {
    ip('netns', 'add', name);
    ip('netns', 'delete', name);
    return false;
  } catch (error) {
    return skipWithout('root', 'needs network namespaces: Linux, iproute2 and root', error);
  }
}

function runUrgently(commands: readonly string[]) {
  return promisify(execFile)('nice', ['-n', '-20', 'sh', '-ec', commands.join('\n')]);
}

export class SwitchedNetwork {
  readonly #bridge: string;
  readonly #subnet: string;
  readonly #hosts: number;

  constructor(hosts: number) {
    this.#hosts = hosts;
    this.#bridge = `ets${process.pid}-${created}`;
    this.#subnet = freeSubnet();
    created++;
    try {
      ip('link', 'add', this.#bridge, 'type', 'bridge');
      ip('address', 'add', `${this.#subnet}.${BRIDGE_HOST}/24`, 'dev', this.#bridge);
      ip('link', 'set', this.#bridge, 'up');
      for (let host = 0; host < hosts; host++) this.#connect(host);
    } catch (error) {
      this.dispose();
      throw error;
    }
  }

  /** The address at which the hosts reach this process. */
  get ownAddress(): string {
    return `${this.#subnet}.${BRIDGE_HOST}`;
  }

  /** Gives this process further addresses, so that its clients can appear as different hosts. */
  addOwnAddresses(count: number): string[] {
    return Array.from({ length: count }, (_, at) => {
      const address = `${this.#subnet}.${BRIDGE_HOST - 1 - at}`;
      ip('address', 'add', `${address}/24`, 'dev', this.#bridge);
      return address;
    });
  }

  get places(): Place[] {
    return Array.from({ length: this.#hosts }, (_, host) => ({
      address: this.#address(host),
      command: ['ip', 'netns', 'exec', this.#namespace(host)],
    }));
  }

  /** From now on what host `from` sends to host `to` is lost; the other direction stays. */
  cut(from: number, to: number): void {
    this.#direct(from, to, NOWHERE);
  }

  /** From now on nothing passes between the two groups of hosts. */
  split(some: readonly number[], others: readonly number[]): void {
    for (const one of some) {
      for (const other of others) {
        this.cut(one, other);
        this.cut(other, one);
      }
    }
  }

  /** From now on everything arrives. */
  heal(): void {
    for (let from = 0; from < this.#hosts; from++) {
      for (let to = 0; to < this.#hosts; to++) {
        if (from !== to) this.#direct(from, to, hardware(to));
      }
    }
  }

  /**
   * From now on each of `hosts` reaches no other host, and all others reach each other. It does not
   * block this process, whose timers may be running other faults.
   */
  async isolate(hosts: readonly number[]): Promise<void> {
    await runUrgently(this.#isolation(hosts));
  }

  /**
   * Isolates `hosts` for `ms`, and runs `meanwhile`. A script times it: on a busy machine, this
   * process would stretch 1 s to 3 s, after which TCP retransmits too late for raft's streams.
   */
  async isolateFor(
    hosts: readonly number[],
    ms: number,
    meanwhile: () => Promise<void>,
  ): Promise<void> {
    const done = runUrgently([
      ...this.#isolation(hosts),
      'echo isolated',
      `sleep ${ms / 1000}`,
      ...this.#isolation([]),
    ]);
    await Promise.all([done, once(done.child.stdout as Readable, 'data').then(meanwhile)]);
  }

  /** Processes that still run there keep their namespace, but nobody can reach them. */
  dispose(): void {
    for (let host = 0; host < this.#hosts; host++)
      attempt('netns', 'delete', this.#namespace(host));
    attempt('link', 'delete', this.#bridge);
  }

  #connect(host: number): void {
    const namespace = this.#namespace(host);
    // At most 15 characters, and not the name of a later bridge.
    const port = `v${namespace.slice('ets'.length)}`;
    ip('netns', 'add', namespace);
    ip('link', 'add', port, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', namespace);
    ip('link', 'set', port, 'master', this.#bridge, 'up');
    const inside = (...args: string[]): void => ip('-n', namespace, ...args);
    inside('link', 'set', 'lo', 'up');
    inside('link', 'set', 'eth0', 'address', hardware(host), 'up');
    inside('address', 'add', `${this.#address(host)}/24`, 'dev', 'eth0');
  }

  /** Has `from` send to this hardware address what is for host `to`. */
  #direct(from: number, to: number, lladdr: string): void {
    ip('-n', this.#namespace(from), ...this.#neighbour(to, lladdr));
  }

  /** The shell commands that isolate `hosts`, and no others. */
  #isolation(hosts: readonly number[]): string[] {
    const all = Array.from({ length: this.#hosts }, (_, host) => host);
    return all.map((from) => {
      const lines = all
        .filter((to) => to !== from)
        .map((to) => {
          const isCut = hosts.includes(from) || hosts.includes(to);
          return this.#neighbour(to, isCut ? NOWHERE : hardware(to)).join(' ');
        });
      return `echo '${lines.join('\n')}' | ip -n ${this.#namespace(from)} -batch -`;
    });
  }

  #neighbour(host: number, lladdr: string): string[] {
    const entry = [this.#address(host), 'dev', 'eth0', 'lladdr', lladdr, 'nud', 'permanent'];
    return ['neighbour', 'replace', ...entry];
  }

  #address(host: number): string {
    return `${this.#subnet}.${host + 1}`;
  }

  #namespace(host: number): string {
    return `${this.#bridge}-${host}`;
  }
}

/**
 * A /24 of the addresses kept for such tests (RFC 2544). The search begins at the process ID, so that
 * processes which search at the same moment differ, and skips the subnets of other bridges.
 */
function freeSubnet(): string {
  const inUse = execFileSync('ip', ['-4', '-oneline', 'address'], { encoding: 'utf8' });
  for (let tries = 0; tries < 256; tries++) {
    const subnet = `198.${18 + (created & 1)}.${(process.pid + tries) & 255}`;
    if (!inUse.includes(` ${subnet}.`)) return subnet;
  }
  throw new TypeError('no free subnet');
}

function hardware(host: number): string {
  return `02:00:00:00:01:0${host + 1}`;
}

function ip(...args: string[]): void {
  execFileSync('ip', args, { stdio: 'pipe' });
}

function attempt(...args: string[]): void {
  try {
    ip(...args);
  } catch {
    // It was never made.
  }
}
