/** The error of a repair that is not carried out. */
import { CodedError } from '../../base/coded-error.ts';

/** A repair, replacement or leadership transfer was rejected; the message names the unmet condition. */
export class RepairError extends CodedError<'REPAIR_REJECTED'> {
  override readonly name = 'RepairError';

  constructor(code: RepairError['code'], message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
