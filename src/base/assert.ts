/**
 * Assertions that stay enabled in production.
 *
 * Assert only what a bug in etcd-ts could violate. Where it fails decides whether the member exits
 * (docs/failures.md). For failures that a user, a disk or a peer can cause, use {@link CodedError}.
 *
 * A message states the requirement, so that it cannot be mistaken for what has happened: "the heap
 * must not be empty", or a formula such as "commit <= last".
 */

/** Thrown when an internal invariant is broken. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** Throws {@link InvariantError} with `message` unless `condition` is true. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

/** Marks a branch that the types say cannot be reached. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable: ${String(value)}`);
}

/** Returns `value`, which must not be undefined: for look-ups that an invariant guarantees. */
export function defined<T>(value: T | undefined, message: string): T {
  if (value === undefined) throw new InvariantError(message);
  return value;
}
