/** The error for a self-healing step whose precondition does not hold. */
import { CodedError } from '../../base/coded-error.ts';

/**
 * Thrown when a repair, a rejoin or a leadership transfer is rejected. The message
 * names the unmet condition, and reaches the requester if the step was a peer request.
 */
export class RepairError extends CodedError<'REPAIR_REJECTED'> {
  override readonly name = 'RepairError';

  constructor(message: string) {
    super('REPAIR_REJECTED', message);
  }
}
