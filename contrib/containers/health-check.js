/**
 * Checks whether the member in this container is alive, which needs no quorum, user or certificate.
 * The address is taken from the member's flags or variables, or else from `ETCDCTL_ENDPOINTS`.
 */
import { existsSync, readFileSync } from 'node:fs';
import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';

/** Half of the timeout in the Dockerfile. */
const RESPONSE_MS = 5000;

const commandLine = readFileSync('/proc/1/cmdline', 'utf8');

function readSetting(name) {
  // The server replaces the NULs between its arguments with spaces when it names its process.
  const flag = new RegExp(`--?${name}[=\\0 ]([^\\0 ]*)`).exec(commandLine)?.[1];
  return flag ?? process.env[`ETCD_${name.toUpperCase().replaceAll('-', '_')}`];
}

/** Whether the process has accepted the connection; until then its socket has no inode. */
function isAccepted({ localPort, remotePort }) {
  const portOf = (address = '') => Number.parseInt(address.split(':')[1], 16);
  return ['/proc/net/tcp', '/proc/net/tcp6']
    .filter((path) => existsSync(path))
    .flatMap((path) => readFileSync(path, 'utf8').split('\n'))
    .map((line) => line.trim().split(/\s+/))
    .some((row) => portOf(row[1]) === remotePort && portOf(row[2]) === localPort && row[9] !== '0');
}

// With `--listen-client-http-urls`, the other client URLs serve only gRPC.
const urls =
  readSetting('listen-client-http-urls') ||
  readSetting('listen-client-urls') ||
  process.env.ETCDCTL_ENDPOINTS ||
  'http://localhost:2379';
const [first = ''] = urls.split(',');
const url = new URL('/livez', first.includes('://') ? first : `http://${first}`);

function finish(isAlive, message) {
  process.stdout.write(`${url}: ${message}\n`);
  process.exit(isAlive ? 0 : 1);
}

const get = url.protocol === 'https:' ? getHttps : getHttp;
const request = get(url, { rejectUnauthorized: false }, ({ statusCode }) => {
  finish(statusCode === 200, statusCode);
});
// A member that requires a client certificate closes the connection, but only after a handshake.
let hasHandshake = false;
request.on('socket', (socket) => {
  socket.on('secureConnect', () => {
    hasHandshake = true;
  });
});
request.on('error', ({ code, message }) => {
  finish(hasHandshake || code?.startsWith('ERR_SSL_') === true, message);
});
// While it loads its data, a member accepts connections but does not respond. A process that hangs
// does not accept them, although the kernel completes the TCP handshake.
setTimeout(() => {
  const isWaiting = request.socket !== null && isAccepted(request.socket);
  finish(isWaiting, isWaiting ? 'alive, but not serving clients yet' : 'no response');
}, RESPONSE_MS);
