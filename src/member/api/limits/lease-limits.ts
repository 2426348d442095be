/**
 * Enforces `max-leases`. A lease has no stored owner, so a member counts those that it has granted
 * itself while such a rule existed.
 */
import type { LeaseId } from '../../../base/ids.ts';
import type { Call } from '../../../grpc/index.ts';
import type { Member } from '../../runtime/member.ts';
import { CallerCap, capMessage } from './caller-cap.ts';
import type { Client, Limit } from './limit.ts';
import type { Rejections } from './rejections.ts';

export class LeaseLimits {
  readonly #member: Member;
  readonly #rejections: Rejections;
  readonly #cap = new CallerCap('leases');
  readonly #owners = new Map<LeaseId, Client>();

  constructor(member: Member, rejections: Rejections) {
    this.#member = member;
    this.#rejections = rejections;
    // An expiry is a revocation too.
    member.events.requestApplied.observe(({ kind, request }) => {
      if (kind === 'leaseRevoke') this.#forgetIfGone(request.ID);
    });
    member.events.stateReplaced.observe(() => {
      for (const id of this.#owners.keys()) this.#forgetIfGone(id);
    });
  }

  use(limits: readonly Limit[]): void {
    this.#cap.use(limits);
  }

  /** Calls `grant` unless it fails the call. `grant` must report whether it has created the lease. */
  admit(
    call: Call,
    lease: { readonly client: Client; readonly id: LeaseId },
    grant: (settled?: (isGranted: boolean) => void) => void,
  ): void {
    const { client, id } = lease;
    const cap = this.#cap;
    if (cap.isEmpty) return grant();
    const find = () => cap.excesses(client);
    this.#rejections.judgeTwice(find, { origin: call, bytes: 0 }, (excess) => {
      if (excess !== undefined)
        return call.fail({ code: 'ResourceExhausted', message: capMessage(excess) });
      cap.add(client, 1);
      grant((isGranted) => {
        if (!isGranted || this.#owners.has(id)) return cap.add(client, -1);
        this.#owners.set(id, client);
        this.#forgetIfGone(id);
      });
    });
  }

  #forgetIfGone(id: LeaseId): void {
    const client = this.#owners.get(id);
    if (client === undefined || this.#member.lessor.exists(id)) return;
    this.#owners.delete(id);
    this.#cap.add(client, -1);
  }
}
