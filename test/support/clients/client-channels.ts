/**
 * Tracks the gRPC clients of this test process by endpoint. A test can learn that a server has
 * exited before its clients see their connections close. A call made in between goes to the dead
 * connection, and fails with "Connection dropped" even if it has `waitForReady`.
 */
import type { Client, connectivityState } from '@grpc/grpc-js';

const READY: connectivityState.READY = 2;
/** A connection across a cut network never sees the close. */
const WAIT_MS_MAX = 2000;

const clients = new Map<string, Client[]>();

export function trackClient(endpoint: string, client: Client): void {
  clients.set(endpoint, [...(clients.get(endpoint) ?? []), client]);
}

/** To be called when the server at `endpoint` has exited. */
export async function untilDisconnected(endpoint: string): Promise<void> {
  const channels = (clients.get(endpoint) ?? []).map((client) => client.getChannel());
  const deadline = Date.now() + WAIT_MS_MAX;
  await Promise.all(
    channels
      .filter((channel) => channel.getConnectivityState(false) === READY)
      .map(
        (channel) => new Promise((done) => channel.watchConnectivityState(READY, deadline, done)),
      ),
  );
}
