/**
 * A flag for tests that rely on the leader staying the same: at the default election timeout, a
 * busy machine that stalls the leader for one second causes an election. With this flag the
 * shortest lease TTL is 5 s and requests time out after 11 s.
 */
export const STABLE_LEADER = '--election-timeout=3000';

/**
 * A flag that lets requests wait for 95 s, for tests of txns that list hundreds of megabytes: each
 * takes up to 20 s on a busy machine. Such a member takes a minute to campaign.
 */
export const PATIENT = '--election-timeout=45000';
