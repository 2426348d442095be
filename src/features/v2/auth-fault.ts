/** Thrown when a v2 auth request is rejected. Carries the HTTP status. */
export class AuthFault extends Error {
  override readonly name = 'AuthFault';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
