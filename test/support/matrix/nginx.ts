/** nginx with `grpc_pass` to one member. It opens a connection for each call. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { skipWithout } from '../prerequisites.ts';
import { freePort, type MemberProcess, temporaryFolder } from '../processes.ts';
import type { TlsFiles } from '../tls/tls-files.ts';

export function nginxSkipReason(): string | false {
  return spawnSync('nginx', ['-v']).status === 0 ? false : skipWithout('nginx', 'needs nginx');
}

export interface Nginx {
  readonly endpoint: string;
  /** Presents the certificate of `tls` to both sides. */
  readonly secureEndpoint: string;
  dispose(): Promise<void>;
}

/** Does not wait for nginx to listen, since etcd's Go client does. */
export async function startNginx(member: MemberProcess, tls: TlsFiles): Promise<Nginx> {
  const folder = temporaryFolder();
  const endpoint = `127.0.0.1:${await freePort()}`;
  const secureEndpoint = `127.0.0.1:${await freePort()}`;
  const temporaryPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${folder}/temp;`,
  );
  const config = `
    daemon off; master_process off; pid ${folder}/pid; events {}
    http {
      access_log off; ${temporaryPaths.join(' ')}
      grpc_read_timeout 1h; grpc_send_timeout 1h; client_body_timeout 1h;
      ssl_certificate ${tls.certFile}; ssl_certificate_key ${tls.keyFile};
      grpc_ssl_certificate ${tls.certFile}; grpc_ssl_certificate_key ${tls.keyFile};
      server { listen ${endpoint} http2; location / { grpc_pass grpc://${member.endpoint}; } }
      server {
        listen ${secureEndpoint} ssl http2;
        location / { grpc_pass grpcs://${member.secureEndpoint}; }
      }
    }`;
  writeFileSync(join(folder, 'nginx.conf'), config);
  const args = ['-e', join(folder, 'log'), '-c', join(folder, 'nginx.conf')];
  const child = spawn('nginx', args, { stdio: 'ignore' });
  const exited = once(child, 'exit');
  const dispose = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
    rmSync(folder, { recursive: true });
  };
  return { endpoint, secureEndpoint, dispose };
}
