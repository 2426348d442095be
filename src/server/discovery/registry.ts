import type { Registration } from '../../member/first-start/initial-plan.ts';

/** The entries that a discovery service keeps for one new cluster. */
export interface Registry {
  /** The configured cluster size, unparsed; undefined if it is not set. */
  size(): Promise<string | undefined>;
  members(): Promise<Registrations>;
  /** Registers a member. An existing registration keeps its position. */
  register(member: Registration): Promise<void>;
  /** Resolves when the entries may have changed since `revision`. */
  change(revision: number): Promise<void>;
  close(): void;
}

export interface Registrations {
  /** In registration order. */
  readonly members: readonly Registration[];
  readonly revision: number;
}
