/** Builds the table of all gRPC methods by path, each wrapped in its admission checks. */

import type { AuthStore } from '../../auth/index.ts';
import type { Random } from '../../base/ports/random.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { ServiceTable } from '../../grpc/index.ts';
import { ActivityService } from '../../pb/index.ts';
import type { Passwords } from '../authn/passwords.ts';
import type { Member } from '../runtime/member.ts';
import { withAdmission } from './admission.ts';
import {
  type AdmissionOptions,
  type AdmissionPorts,
  CLIENT_CHECKS,
  REQUEST_CHECKS,
} from './admission-checks.ts';
import { authService } from './auth.ts';
import { type CallerOptions, Callers } from './callers.ts';
import type { ClientRequests } from './client-requests.ts';
import { clusterService } from './cluster.ts';
import type { ServiceEntry } from './decoded-request.ts';
import { electionService } from './election.ts';
import { healthService } from './health.ts';
import { kvService } from './kv.ts';
import { leaseService } from './lease.ts';
import type { LeaseRenewers } from './lease-renewers.ts';
import { type Limits } from './limits/limits.ts';
import { lockService } from './lock.ts';
import { maintenanceService } from './maintenance.ts';
import type { OpenCalls, StreamAudit } from './open-calls.ts';
import { rangeStreamMethod } from './range-stream.ts';
import type { Redirector } from './redirect/redirector.ts';
import { reflectionService } from './reflection.ts';
import { snapshotService } from './snapshot.ts';
import { usageMethod } from './usage.ts';
import { watchService } from './watch.ts';
import { WatchAccess } from './watch-access.ts';
import { whoAmIMethod } from './who-am-i.ts';

export interface ServiceOptions extends AdmissionOptions, CallerOptions {
  readonly maxTxnOps: number;
  readonly maxRequestBytes: number;
  readonly watchProgressNotifyIntervalMs: number;
}

export interface ServicePorts {
  readonly member: Member;
  readonly limits: Limits;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly passwords: Passwords;
  /** Tracks long-lived calls, so that they can be aborted. */
  readonly calls: OpenCalls;
  readonly redirector: Redirector;
  readonly requests: ClientRequests;
  /** Notified of new streams and watchers, for the audit log. */
  readonly streams?: StreamAudit | undefined;
  readonly renewers?: LeaseRenewers;
  /** The methods that features serve. They are added after the table is built. */
  readonly featureMethods?: ServiceTable;
}

export function serviceTable(options: ServiceOptions, ports: ServicePorts): ServiceTable {
  const { member, scheduler, random, passwords, calls, redirector, streams, limits } = ports;
  const callers = new Callers(options, member);
  const auth = (): AuthStore => member.auth;
  const admission: AdmissionPorts = {
    calls,
    streams,
    limits: limits.rates,
    requests: ports.requests,
    redirector,
    callers,
    status: member.shared,
    quota: member.quota,
    divergence: member.divergence,
    verdict: member.verdict,
    leaderWait: member.peers.leaderWait,
  };
  const table = withAdmission(
    new Map([
      ...kvService(options, member, callers, { redirector, scheduler }),
      rangeStreamMethod(options, member, callers),
      ...leaseService({
        member,
        callers,
        limits: limits.leases,
        onRenewed: (call, id, ttlS) => {
          if (ports.renewers?.note(call, id, ttlS) === true) streams?.renewed(call, id);
        },
      }),
      ...clusterService(member),
      ...maintenanceService(member, callers),
      ...snapshotService(member),
      usageMethod(member, scheduler),
      ...watchService(options, {
        scheduler,
        random,
        calls,
        streams,
        limits,
        hub: member.hub,
        meters: member.meters.watches,
        callers,
        auth,
        access: new WatchAccess({ auth, events: member.events, scheduler }),
        v2Protection: member.v2Protection,
        catchUp: () => member.catchUp.kick(),
        fatal: (error) => member.fatal(error),
      }),
      ...authService(member, {
        callers,
        passwords,
        random,
        rates: limits.rates,
        signedTokens: options.signedTokens,
      }),
      ...featureMethods(ports.featureMethods),
      whoAmIMethod(callers),
      ...healthService(member),
      ...reflectionService(),
    ]),
    REQUEST_CHECKS,
    options,
    admission,
  );
  const local = { table, member, calls };
  const composed = new Map([...lockService(local), ...electionService(local)]);
  const all = new Map([...table, ...withAdmission(composed, REQUEST_CHECKS, options, admission)]);
  return withAdmission(all, CLIENT_CHECKS, options, admission);
}

function featureMethods(served: ServiceTable | undefined): ServiceEntry[] {
  const { WhoAmI: _, ...methods } = ActivityService.methods;
  return Object.values(methods).map(({ path }) => [
    path,
    {
      kind: 'unary',
      handler: (call, request) => {
        const method = served?.get(path);
        if (method?.kind === 'unary') method.handler(call, request);
        else call.fail({ code: 'Unimplemented', message: `unknown method ${path}` });
      },
    },
  ]);
}
