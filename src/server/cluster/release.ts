/** The version numbers that this server reports. */

/** The etcd release whose behaviour we have; clients compare it, so digits and dots only. */
export const ETCD_VERSION = '3.7.1';
/** Cluster version that members of this release agree on. */
export const CLUSTER_VERSION = '3.7.0';
/** Release of etcd-ts itself. */
export const PRODUCT_VERSION = '0.4.0';
