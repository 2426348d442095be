/** Detects file locks of other processes. A running etcd locks its database and its WAL. */
export interface FileLocks {
  /**
   * Returns those of `paths`, which must exist, that another process has locked. Returns none if
   * the system does not report locks.
   */
  lockedByOthers(paths: readonly string[]): string[];
}
