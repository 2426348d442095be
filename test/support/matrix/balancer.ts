/** A TCP load balancer that gives each connection to the first target that accepts it. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { freePort } from '../processes.ts';

export interface Balancer {
  readonly endpoint: string;
  dispose(): void;
}

export async function startBalancer(targets: readonly string[]): Promise<Balancer> {
  const server = createServer({ noDelay: true }, (client) => {
    client.on('error', () => undefined);
    void relay(client, targets);
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { endpoint: `127.0.0.1:${port}`, dispose: () => void server.close() };
}

async function relay(client: Socket, [target, ...others]: readonly string[]): Promise<void> {
  if (target === undefined) return void client.destroy();
  const [host = '', port] = target.split(':');
  const member = connect({ host, port: Number(port), noDelay: true });
  try {
    await once(member, 'connect');
  } catch {
    return relay(client, others);
  }
  member.on('error', () => client.destroy());
  client.on('close', () => member.destroy());
  client.pipe(member).pipe(client);
}
