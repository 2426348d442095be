/**
 * A flag for tests that rely on the leader staying the same: at the default election timeout, a
 * busy machine that stalls the leader for one second causes an election. With this flag the
 * shortest lease TTL is 5 s and requests time out after 11 s.
 */
export const STABLE_LEADER = '--election-timeout=3000';
