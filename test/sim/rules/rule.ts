import type { Member } from '../../../src/member/runtime/member.ts';
import type { Message } from '../../../src/pb/index.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { SimNetwork } from '../network/sim-network.ts';

export interface RulePorts {
  readonly machines: readonly SimMachine[];
  readonly network: SimNetwork;
  readonly time: { readonly nowMs: number };
  fail(text: string): void;
}

/** Runs in every simulated cluster, and decides by itself when it applies. It only observes. */
export interface Rule {
  started?(machine: SimMachine, member: Member): void;
  sends?(machine: SimMachine, member: Member, message: Message): void;
  /** Called ten times a second. */
  check?(): void;
  /** Likewise: what may be true for a few seconds only. */
  problems?(machine: SimMachine, member: Member): string | undefined;
}
