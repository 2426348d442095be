/** A request about users and roles of the v2 API that is refused, with its HTTP status. */
export class AuthFault extends Error {
  override readonly name = 'AuthFault';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
