/** The gRPC services of a simulated member, wired as in the server. */

import type { ServiceTable } from '../../../src/grpc/index.ts';
import { Callers } from '../../../src/member/api/callers.ts';
import { ClientRequests } from '../../../src/member/api/client-requests.ts';
import { Limits } from '../../../src/member/api/limits/limits.ts';
import { OpenCalls } from '../../../src/member/api/open-calls.ts';
import { Redirector } from '../../../src/member/api/redirect/redirector.ts';
import {
  type ServiceOptions,
  type ServicePorts,
  serviceTable,
} from '../../../src/member/api/service-table.ts';
import { PLAIN_PASSWORDS } from '../core/auth/plain-passwords.ts';
import { RecordingLogger } from '../fakes/recording-logger.ts';

export const SERVICE_OPTIONS: ServiceOptions = {
  trustsCommonNames: true,
  maxTxnOps: 128,
  maxRequestBytes: 1_572_864,
  watchProgressNotifyIntervalMs: 600_000,
};

export function simServices(
  ports: Pick<ServicePorts, 'member' | 'scheduler' | 'random'> & Partial<ServicePorts>,
  overrides: Partial<ServiceOptions> = {},
): { table: ServiceTable; limits: Limits; redirector: Redirector } {
  const { member, scheduler, random, streams, calls = new OpenCalls() } = ports;
  const options = { ...SERVICE_OPTIONS, ...overrides };
  const callers = new Callers(options, member);
  const limits = new Limits({ member, scheduler, callers, logger: new RecordingLogger() });
  const redirector = new Redirector(member, calls);
  const own = { limits, redirector, passwords: PLAIN_PASSWORDS, requests: new ClientRequests() };
  return {
    limits,
    redirector,
    table: serviceTable(options, { member, scheduler, random, streams, calls, ...own }),
  };
}
