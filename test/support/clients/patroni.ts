/** PostgreSQL under Patroni, which keeps its leader key in etcd by the JSON gateway. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort, temporaryFolder } from '../processes.ts';

/** Where Debian puts PostgreSQL, by version. */
const POSTGRES = '/usr/lib/postgresql';
const PATRONI = '/usr/bin/patroni';
/** PostgreSQL does not run as root. */
const USER = 'postgres';

/** Why Patroni cannot run here, or false when it can. */
export function patroniSkipReason(): string | false {
  const isThere = existsSync(PATRONI) && existsSync(POSTGRES) && process.getuid?.() === 0;
  return isThere ? false : 'needs patroni and postgresql of Debian, and root';
}

/** What a node says of itself. */
export interface NodeState {
  readonly role?: string;
  readonly state?: string;
}

export class PatroniNode {
  readonly name: string;
  readonly sqlPort: number;
  readonly #restPort: number;
  readonly #folder: string;
  readonly #process: ChildProcess;
  log = '';

  private constructor(name: string, ports: { sql: number; rest: number }, folder: string) {
    this.name = name;
    this.sqlPort = ports.sql;
    this.#restPort = ports.rest;
    this.#folder = folder;
    this.#process = spawn(
      'setpriv',
      [
        `--reuid=${USER}`,
        `--regid=${USER}`,
        '--init-groups',
        PATRONI,
        join(folder, 'patroni.json'),
      ],
      { cwd: folder },
    );
    const collect = (chunk: Buffer): void => {
      this.log = (this.log + chunk.toString()).slice(-100_000);
    };
    this.#process.stdout?.on('data', collect);
    this.#process.stderr?.on('data', collect);
  }

  /** Starts a node of the PostgreSQL cluster that is kept in the etcd at `hosts`. */
  static async start(name: string, hosts: readonly string[]): Promise<PatroniNode> {
    const ports = { sql: await freePort(), rest: await freePort() };
    const folder = temporaryFolder();
    mkdirSync(join(folder, 'data'), { mode: 0o700 });
    const settings = configuration(name, { hosts, ports, folder });
    writeFileSync(join(folder, 'patroni.json'), JSON.stringify(settings));
    execFileSync('chown', ['-R', USER, folder]);
    return new PatroniNode(name, ports, folder);
  }

  /** Undefined when it does not answer. */
  async state(): Promise<NodeState | undefined> {
    try {
      const answer = await fetch(`http://127.0.0.1:${this.#restPort}/patroni`);
      return (await answer.json()) as NodeState;
    } catch {
      return undefined;
    }
  }

  /** The answer to one query. */
  sql(query: string): string {
    const args = ['-h', '127.0.0.1', '-p', `${this.sqlPort}`, '-U', USER, '-Atc', query, USER];
    return execFileSync('psql', args, { env: { ...process.env, PGPASSWORD: 'secret' } })
      .toString()
      .trim();
  }

  /** As when its machine is gone. */
  kill(): void {
    const { pid, exitCode, killed } = this.#process;
    if (pid === undefined || exitCode !== null || killed) return;
    const postmaster = this.#postmasterPid();
    this.#process.kill('SIGKILL');
    if (postmaster !== undefined) process.kill(postmaster, 'SIGKILL');
  }

  /** PostgreSQL is no child of Patroni. */
  #postmasterPid(): number | undefined {
    const file = join(this.#folder, 'data', 'postmaster.pid');
    return existsSync(file) ? Number.parseInt(readFileSync(file, 'utf8'), 10) : undefined;
  }

  dispose(): void {
    this.kill();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

function configuration(
  name: string,
  where: {
    readonly hosts: readonly string[];
    readonly ports: { readonly sql: number; readonly rest: number };
    readonly folder: string;
  },
): object {
  const { hosts, ports, folder } = where;
  const user = (username: string) => ({ username, password: 'secret' });
  const restApi = `127.0.0.1:${ports.rest}`;
  const sql = `127.0.0.1:${ports.sql}`;
  return {
    scope: 'shop',
    name,
    restapi: { listen: restApi, connect_address: restApi },
    etcd3: { hosts },
    bootstrap: {
      // The shortest times that Patroni takes: a leader that is gone is replaced within 20 s.
      dcs: { ttl: 20, loop_wait: 1, retry_timeout: 3 },
      initdb: ['data-checksums', { encoding: 'UTF8' }],
    },
    postgresql: {
      listen: sql,
      connect_address: sql,
      data_dir: join(folder, 'data'),
      bin_dir: join(POSTGRES, readdirSync(POSTGRES).sort().at(-1) ?? '', 'bin'),
      pgpass: join(folder, 'pgpass'),
      authentication: { superuser: user(USER), replication: user('replicator') },
      parameters: { unix_socket_directories: folder, fsync: 'off' },
      pg_hba: ['host all all 127.0.0.1/32 md5', 'host replication all 127.0.0.1/32 md5'],
    },
  };
}
