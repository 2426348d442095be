/** Sends datagrams to a Unix socket through the C library, since Node has no such sockets. */
import { lastErrorText, libcFunction } from './libc.ts';

const SOCKET = 'int socket(int, int, int)';
const SENDTO = 'long sendto(int, const void *, size_t, int, const void *, unsigned int)';

/** The values of Linux on x64 and arm64, the only platforms of the addon. */
const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;

const NO_ADDON = `the addon @koromix/koffi-linux-${process.arch} is not available; install etcd-ts without --omit=optional, or use Type=exec in the unit, without WatchdogSec`;

/** Never blocks. Returns why the datagram is not queued, as when the receiver's queue is full. */
export type SendDatagram = (text: string) => string | undefined;

/**
 * `address` is a path, or `@` and an abstract name. The socket stays open, so that sending works even
 * when the process has no descriptor left.
 */
export function datagramSender(address: string): SendDatagram {
  const [socket, sendto] = [libcFunction(SOCKET), libcFunction(SENDTO)];
  if (socket === undefined || sendto === undefined) return () => NO_ADDON;
  const descriptor = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (descriptor < 0) {
    const failure = `socket: ${lastErrorText()}`;
    return () => failure;
  }
  const to = Buffer.concat([Uint8Array.of(AF_UNIX, 0), Buffer.from(address.replace(/^@/, '\0'))]);
  return (text) => {
    const bytes = Buffer.from(text);
    const sent = sendto(descriptor, bytes, bytes.length, 0, to, to.length);
    return sent < 0 ? `sendto ${address}: ${lastErrorText()}` : undefined;
  };
}
