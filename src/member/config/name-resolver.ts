/** DNS lookups; implemented by `server/platform/dns/dns-resolver.ts`. */
export interface NameResolver {
  /** The first address of a host: an IP address, without brackets. Rejects when there is none. */
  address(host: string): Promise<string>;
  /**
   * The SRV records of `_service._tcp.domain`, by priority. Rejects when there are none.
   */
  services(service: string, domain: string): Promise<readonly ServiceRecord[]>;
  /** Waits before the next attempt. */
  pause(ms: number): Promise<void>;
}

export interface ServiceRecord {
  /** A host name, possibly with a trailing dot. */
  readonly target: string;
  readonly port: number;
  /** Records with the lowest number are to be used first. */
  readonly priority: number;
  /** Load-balancing weight, relative to other records of the same priority. */
  readonly weight: number;
}
