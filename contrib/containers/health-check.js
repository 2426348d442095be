/**
 * Whether the member of this container lives: what `/livez` says needs no leader, no user and no certificate.
 * The member is where its own flag or variable has it listen, or else where etcdctl is told to look.
 */
import { readFileSync } from 'node:fs';
import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';

const { ETCD_LISTEN_CLIENT_URLS, ETCDCTL_ENDPOINTS } = process.env;
const commandLine = readFileSync('/proc/1/cmdline', 'utf8');
// The server replaces the NULs between its arguments with spaces when it names its process.
const flag = /--?listen-client-urls[=\0 ]([^\0 ]+)/.exec(commandLine)?.[1];
const urls = flag ?? ETCD_LISTEN_CLIENT_URLS ?? ETCDCTL_ENDPOINTS ?? 'http://localhost:2379';
const [first = ''] = urls.split(',');
const url = new URL('/livez', first.includes('://') ? first : `http://${first}`);

function end(alive, message) {
  process.stdout.write(`${url}: ${message}\n`);
  process.exit(alive ? 0 : 1);
}

const get = url.protocol === 'https:' ? getHttps : getHttp;
const request = get(url, { rejectUnauthorized: false }, ({ statusCode }) => {
  end(statusCode === 200, statusCode);
});
// Who wants a certificate of us hangs up, but only after a handshake: it lives.
let greeted = false;
request.on('socket', (socket) => {
  socket.on('secureConnect', () => {
    greeted = true;
  });
});
request.on('error', ({ code, message }) => {
  end(greeted || code?.startsWith('ERR_SSL_') === true, message);
});
