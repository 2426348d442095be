/** A client's `address:port` without the port. */
export function hostOf(address: string): string {
  return address.replace(/:\d+$/, '');
}
