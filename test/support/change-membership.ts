/** Membership changes in a cluster that has only just started. */
import { type CallError, call, type Fields, type GrpcClient } from './clients/grpc-client.ts';
import { until } from './until.ts';

/**
 * Calls a method of the Cluster service. Retries on "unhealthy cluster", the documented response
 * until the members have been connected for 5 s; any other error is thrown.
 */
export function changeMembership(
  client: GrpcClient,
  method: 'MemberAdd' | 'MemberRemove',
  request: Fields,
): Promise<Fields> {
  return until(`the cluster is healthy enough for ${method}`, () =>
    call(client, `/etcdserverpb.Cluster/${method}`, request).catch((error: CallError) => {
      if (error.details !== 'etcdserver: unhealthy cluster') throw error;
      return undefined;
    }),
  );
}
