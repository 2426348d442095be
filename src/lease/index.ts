export { LeaseError, type LeaseErrorCode } from './errors.ts';
export { type CheckpointMode, LEASE_TTL_S_MAX, type LeaseInfo, Lessor } from './lessor.ts';
export { REVOKES_PER_SECOND_MAX } from './promotion.ts';
