/** Where the file system of Windows differs from POSIX. Members run there for development only. */
const isPosix = process.platform !== 'win32';

/** Windows rejects the sync with EPERM. NTFS journals directory changes, but not durably at once. */
export const CAN_SYNC_DIRECTORIES: boolean = isPosix;

/** On Windows a lock also keeps this process's other handles from reading and writing the file. */
export const HAS_ADVISORY_LOCKS: boolean = isPosix;

/** On Windows the name can remain until the last close, and keep its directory from being removed. */
export const CAN_UNLINK_OPEN_FILES: boolean = isPosix;
