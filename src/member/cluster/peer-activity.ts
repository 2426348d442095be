import type { MemberId } from '../../base/ids.ts';

/** The transport's view of the connections to the other members. */
export interface PeerActivity {
  /** The monotonic time, in ms, at which member `id` connected; undefined if disconnected. */
  activeSince(id: MemberId): number | undefined;
  /** The error that has disconnected member `id`, or that keeps it from connecting. */
  lastError?(id: MemberId): string | undefined;
  /** The number of peers connected now. */
  readonly activePeers: number;
}
