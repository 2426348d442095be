/**
 * Checks whether the member in this container is alive, which needs no quorum, user or certificate.
 * The address is taken from the member's configuration file, flags or variables, or else from `ETCDCTL_ENDPOINTS`.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';
import { connect } from 'node:net';
import { resolve } from 'node:path';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';

/** Half of the timeout in the Dockerfile. */
const RESPONSE_MS = 5000;

const commandLine = readFileSync('/proc/1/cmdline', 'utf8');

function readFlag(name) {
  // The server replaces the NULs between its arguments with spaces when it names its process.
  const flag = new RegExp(`[\\0 ]--?${name}[=\\0 ]([^\\0 ]*)`).exec(commandLine)?.[1];
  return flag ?? process.env[`ETCD_${name.toUpperCase().replaceAll('-', '_')}`];
}

/** The settings of the configuration file, which replace all flags and variables. */
async function readFile(path) {
  const { parse } = await import('yaml');
  const text = readFileSync(
    path.startsWith('/') ? path : resolve(realpathSync('/proc/1/cwd'), path),
    'utf8',
  );
  const file = parse(text, { uniqueKeys: false, merge: true });
  return { ...file, ...file?.['client-transport-security'] };
}

const filePath = readFlag('config-file');
const file = filePath ? await readFile(filePath) : undefined;
const readSetting = (name) => String((file === undefined ? readFlag(name) : file[name]) ?? '');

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
const url = new URL('/livez', first.includes('://') ? first.trim() : `http://${first}`);

function finish(isAlive, message) {
  process.stdout.write(`${url}: ${message}\n`);
  process.exit(isAlive ? 0 : 1);
}

/** Returns a function that gives the request's socket. */
function requestLivez() {
  const get = url.protocol === 'https:' ? getHttps : getHttp;
  const request = get(url, { rejectUnauthorized: false }, ({ statusCode }) => {
    finish(statusCode === 200, statusCode);
  });
  // A member that requires a client certificate closes the connection, but only after a handshake.
  let hasHandshake = false;
  request.on('socket', (socket) => socket.on('secureConnect', () => (hasHandshake = true)));
  request.on('error', ({ code, message }) => {
    finish(hasHandshake || code?.startsWith('ERR_SSL_') === true, message);
  });
  return () => request.socket;
}

/** Leaves at the member's first TLS message, since it would log a client without a certificate. */
function beginHandshake() {
  const socket = connect(Number(url.port || 443), url.hostname.replace(/^\[|\]$/g, ''));
  const write = (bytes, _, done) => socket.write(bytes, done);
  connectTls({ socket: new Duplex({ read: () => undefined, write }) }).on('error', () => undefined);
  socket.on('error', ({ message }) => finish(false, message));
  socket.once('data', () => {
    socket.resetAndDestroy();
    finish(true, 'responds to a TLS handshake');
  });
  return () => socket;
}

// As in etcd, a CA for clients makes their certificates mandatory.
const isMutual = url.protocol === 'https:' && readSetting('trusted-ca-file') !== '';
const socketOf = isMutual ? beginHandshake() : requestLivez();
// While it loads its data, a member accepts connections but does not respond. A process that hangs
// does not accept them, although the kernel completes the TCP handshake.
setTimeout(() => {
  const isWaiting = socketOf() !== null && isAccepted(socketOf());
  finish(isWaiting, isWaiting ? 'alive, but not serving clients yet' : 'no response');
}, RESPONSE_MS);
