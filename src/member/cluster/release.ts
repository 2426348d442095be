/** The version numbers that this server reports. */

/** The etcd release that etcd-ts is compatible with. Clients parse it, so digits and dots only. */
export const ETCD_VERSION = '3.7.5';
/** Cluster version that members of this release agree on. */
export const CLUSTER_VERSION = '3.7.0';
/** Release of etcd-ts itself. */
export const PRODUCT_VERSION = '0.13.0';
