/** All that has gone wrong in other consoles, tried on ours. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { CONSOLE_ROUTES } from '../../src/features/console/api/offered-methods.ts';
import type { MethodName } from '../../src/features/console/front-end/api/wire.ts';
import { shown } from '../../src/features/console/front-end/bytes/text.ts';
import { fill, putAll } from '../../tools/console/demo-data.ts';
import { launchChromium } from '../support/console/chromium.ts';
import { ConsoleMember, SCHEMA } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { freePort, temporaryFolder } from '../support/processes.ts';
import { Authority } from '../support/tls/certificates.ts';
import { TlsFiles } from '../support/tls/tls-files.ts';
import { until } from '../support/until.ts';

const READING = new Set(
  [...CONSOLE_ROUTES.values()]
    .filter((method) => method.console === 'read')
    .map(({ name }) => name),
);
const METHODS = Object.keys(SCHEMA.methods) as MethodName[];
const STRANGER = { headers: { host: '192.0.2.1', origin: 'http://192.0.2.1' } };
const MARKUP = [
  '<script>window.hit=1</script>',
  '"><img src=x onerror="window.hit=1">',
  '<svg onload=window.hit=1>',
  'javascript:window.hit=1',
  '{"__proto__":"<iframe>"}',
  'a\u202egpj.exe',
  '%2F../#?in=@r1',
  'k8s\0<b>',
];

async function nginx(
  t: TestContext,
  { process, url }: ConsoleMember,
  port: number,
  lines: string,
): Promise<void> {
  const path = join(process.folder, 'nginx.conf');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((name) => `${name}_temp_path tmp;`)
    .join('');
  writeFileSync(
    path,
    `daemon off; master_process off; pid pid; events {} http { access_log off; ${temporary}
    server { listen 127.0.0.1:${port}; location /etcd/ { proxy_pass ${url}/; ${lines} } } }`,
  );
  const child = spawn('nginx', ['-p', process.folder, '-e', 'errors', '-c', path], {
    stdio: 'ignore',
  });
  t.after(() => child.kill());
  while (
    !(await fetch(`http://127.0.0.1:${port}/etcd/`).then(
      () => true,
      () => child.exitCode !== null,
    ))
  )
    await sleep(50);
}

describe('console security', () => {
  it('CONSOLE-I1: every response has a content type and a CSP, and no CORS header, cookie or raw stored data', async (t) => {
    const member = await ConsoleMember.start(t);
    await member.api('kv/put', { key: 'k', value: MARKUP[0] });
    const gets = [
      '',
      'k',
      'NOTICES.txt',
      'snapshot?ticket=<b>',
      'v3/kv/range',
      'metrics',
      '../../package.json',
      '..%2Fbin%2Fetcd-ts.js',
    ];
    const answers = await Promise.all([
      ...gets.map((path) => member.ask(path)),
      member.ask('v3/kv/range', {}, { key: 'aw==' }),
    ]);
    assert.deepEqual(
      answers.map(({ status }) => status),
      [200, 404, 200, 403, 501, 404, 404, 404, 200],
    );
    for (const { headers, text } of answers) {
      assert.match(
        String(headers['content-security-policy']),
        /^default-src 'none'(?!.*unsafe).*frame-ancestors 'none'.*trusted-types 'none'$/,
      );
      assert.ok(headers['x-content-type-options'] === 'nosniff' && 'content-type' in headers);
      assert.doesNotMatch(
        Object.keys(headers).join() + text,
        /access-control|set-cookie|window\.hit|<b>/,
      );
    }
    const { ticket } = await member.call('Ticket', {});
    assert.match(
      String((await member.ask(`snapshot?ticket=${ticket}`)).headers['content-disposition']),
      /^attachment/,
    );
    assert.equal((await member.ask(`snapshot?ticket=${ticket}`)).status, 403);
    await assert.rejects(member.api('console/session'), /Not Found/);
  });

  it('a cross-origin or DNS-rebinding page cannot read, write or frame the console', async (t) => {
    const member = await ConsoleMember.start(t);
    const browser = await launchChromium();
    t.after(() => browser.close());
    const page = await browser.newPage();
    await page.goto(`http://${member.process.endpoint}/version`);
    const opened = await page.evaluate(`(async () => {
      const asked = { method: 'POST', body: '{"success":[{"request_put":{"key":"aw=="}}]}', headers: { 'content-type': 'application/json' } };
      for (const mode of ['cors', 'no-cors']) await fetch('${member.url}/v3/kv/txn', { ...asked, mode }).catch(() => 0);
      await new Promise((onload) => document.body.append(Object.assign(document.createElement('iframe'), { src: '${member.url}', onload })));
      const socket = new WebSocket('${member.url.replace('http', 'ws')}/v3/watch');
      return new Promise((resolve) => { socket.onopen = socket.onerror = ({ type }) => resolve(type); });
    })()`);
    assert.deepEqual([opened, await member.stored('k')], ['error', undefined]);
    assert.match(page.frames()[1]?.url() ?? '', /^chrome-error:/);
    assert.equal((await page.goto(member.url.replace('127.0.0.1', 'rebound.test')))?.status(), 421);
    await assert.rejects(
      member.call('Session', {}, { headers: { 'content-type': 'text/plain' } }),
      /415/,
    );
  });

  it('CONSOLE-I2: a remote client is denied while auth is disabled, and limited to its roles while it is enabled', async (t) => {
    const member = await ConsoleMember.start(t);
    await fill(member.api);
    for (const name of METHODS.filter((one) => one !== 'Session'))
      await assert.rejects(member.call(name, {}, STRANGER), /access denied/, name);
    await member.enableAuth();
    const own = METHODS.filter(
      (name) => name !== 'Session' && SCHEMA.methods[name]?.[0].includes('console') === true,
    );
    for (const name of own) await assert.rejects(member.call(name, {}), /user name is empty/, name);
    assert.equal((await member.call('Session', {})).revision, 0);
    const token = await member.tokenOf('monitor');
    const as = { headers: { ...STRANGER.headers, authorization: token } };
    assert.deepEqual((await member.call('Children', { separator: '/' }, as)).folders, [
      { prefix: '/config/', keys: 2 },
    ]);
    assert.equal((await member.call('Page', { from: '\xff' }, as)).fromPosition, 2);
    assert.equal((await member.call('Search', { text: '/' }, as)).hits.length, 2);
    for (const name of [
      'History',
      'Sizes',
      'Usage',
      'Backup',
      'FindAuthors',
      'ListClients',
      'CloseClient',
      'SlowRequests',
      'Ticket',
      'DefragmentMember',
      'MakeLeader',
    ] as const) {
      await assert.rejects(
        member.call(name, { key: '/shop/products/tea' }, as),
        /permission denied/,
        name,
      );
    }
    const socket = new WebSocket(`${member.url}/v3/watch`, {
      headers: { ...STRANGER.headers, cookie: `token=${token}` },
    });
    const messages = on(socket, 'message');
    await once(socket, 'open');
    socket.send(JSON.stringify({ create_request: { key: btoa('/config/x') } }));
    assert.match(String((await messages.next()).value), /user name is empty/);
    await member.api('auth/disable');
    assert.match(String((await messages.next()).value), /access denied/);
  });

  it('with --client-cert-auth, even local clients need a certificate, whose CN is the user', async (t) => {
    const [files, authority] = [new TlsFiles(), await Authority.make('ca')];
    t.after(() => files.remove());
    files.writePair(await authority.signServer());
    files.write(files.caFile, authority.certificate);
    const flags = [
      `--cert-file=${files.certFile}`,
      `--key-file=${files.keyFile}`,
      `--trusted-ca-file=${files.caFile}`,
      '--client-cert-auth',
      '--client-cert-allowed-cn=monitor',
    ];
    const member = await ConsoleMember.start(t, flags, { servesTls: true });
    await fill(member.api);
    const { certificate: cert, key } = await authority.sign({
      commonName: 'monitor',
      usages: ['client'],
    });
    const ca = authority.certificate;
    await assert.rejects(member.call('Page', {}), /access denied/);
    await assert.rejects(member.call('Page', {}, { ca }));
    const other = await authority.sign({ commonName: 'other', usages: ['client'] });
    await assert.rejects(member.call('Page', {}, { ca, cert: other.certificate, key: other.key }));
    assert.equal((await member.call('Page', {}, { ca, cert, key })).total, 74);
    // Browsers use HTTP/2. With `via`, the visitor is not local, so the address that it has reached decides.
    const origin = member.url.replace('http', 'https');
    const session = connect(origin, { ca, cert, key });
    const [path] = SCHEMA.methods['Page'] ?? [];
    const headers = {
      ':method': 'POST',
      ':path': `/${path}`,
      'content-type': 'application/json',
      origin,
      via: 'a',
    };
    const [response] = await once(session.request(headers).end('{}'), 'response');
    session.destroy();
    assert.equal(response[':status'], 200);
    await member.enableAuth();
    assert.equal((await member.call('Page', {}, { ca, cert, key })).total, 2);
  });

  it('with a unix socket for clients, only a socket beside it admits visitors, also with auth', async (t) => {
    const [folder, port] = [temporaryFolder(), await freePort()];
    const [client, socketPath] = [join(folder, 'client'), join(folder, 'console')];
    const member = await ConsoleMember.launch(t, port, {
      folder,
      flags: [
        `--listen-client-urls=unix://${client}`,
        `--listen-console-urls=http://127.0.0.1:${port},unix://${socketPath}`,
      ],
    });
    await until('it serves', () => member.process.log.includes('ready to serve client requests'));
    const root = { name: 'root', password: 'root' };
    await assert.rejects(member.call('Page', {}), /lacks the certificate or unix socket/);
    await member.call('UserAdd', root, { socketPath });
    await member.call('UserGrantRole', { user: 'root', role: 'root' }, { socketPath });
    await member.call('AuthEnable', {}, { socketPath });
    await assert.rejects(member.call('Authenticate', root), /lacks the certificate or unix socket/);
    assert.notEqual((await member.call('Authenticate', root, { socketPath })).token, '');
    await Visitor.visit(t, member, async (v) => {
      await v.open();
      await v.sees('the client URLs would reject it');
    });
  });

  it('a member that has not joined yet shows its status, but no keys', async (t) => {
    const first = await ConsoleMember.start(t, ['--strict-reconfig-check=false']);
    const peerPort = await freePort();
    const [own, absent] = [peerPort, await freePort()].map((port) => `http://127.0.0.1:${port}`);
    await first.api('cluster/member/add', { peerURLs: [own], isLearner: true });
    // The cluster loses its quorum, and so cannot commit the learner's publication.
    await first.api('cluster/member/add', { peerURLs: [absent] });
    const member = await ConsoleMember.launch(t, await freePort(), {
      name: 'm2',
      peerPort,
      initialCluster: `m1=${first.process.peerUrl},m2=${own},m3=${absent}`,
      flags: ['--initial-cluster-state=existing'],
    });
    await until('it serves', () => member.process.log.includes('serving the console'));
    await member.call('Members', {});
    for (const name of ['Page', 'History', 'Range', 'Ticket'] as const)
      await assert.rejects(
        member.call(name, { key: 'k', serializable: true }),
        /has not caught up/,
        name,
      );
  });

  it('denies access through an nginx proxy with default settings', async (t) => {
    const [member, port] = [await ConsoleMember.start(t), await freePort()];
    await nginx(t, member, port, '');
    assert.match((await member.ask('etcd/v3/console/page', { port }, {})).text, /access denied/);
    await Visitor.visit(t, { url: `http://ops.test:${port}/etcd` }, async (v) => {
      await v.open();
      await v.sees('--console-origins');
    });
  });

  it('works under a path prefix with the documented nginx settings, but only with auth enabled', async (t) => {
    const port = await freePort();
    const member = await ConsoleMember.start(t, [
      `--console-origins=http://ops.test:${port}/etcd/`,
    ]);
    await fill(member.api);
    await nginx(
      t,
      member,
      port,
      'proxy_http_version 1.1; proxy_set_header Host $host; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;',
    );
    await Visitor.visit(t, { url: `http://ops.test:${port}/etcd` }, async (v) => {
      await v.open('live/@r5');
      await v.sees('Access denied');
      await v.isAccessible();
      await member.enableAuth();
      await v.sees('This connection is not encrypted');
      await v.logIn('checkout');
      await v.sees('/shop/products/tea');
    });
  });

  it('CONSOLE-I3: in read-only mode, the server rejects every method that is not on the read allowlist', async (t) => {
    const member = await ConsoleMember.start(t, ['--console-access=read-only']);
    for (const name of METHODS.filter((one) => !READING.has(one)))
      await assert.rejects(member.call(name, {}), /read-only/, name);
    for (const path of ['kv/put', 'lock/lock'])
      assert.equal((await member.ask(`v3/${path}`, {}, {})).status, 404);
    assert.equal((await member.call('Page', {}, STRANGER)).total, 0);
    for (const name of ['Ticket', 'Snapshot'] as const)
      assert.match(
        (await member.ask(SCHEMA.methods[name]?.[0] ?? '', {}, {})).text,
        /snapshot denied/,
      );
    await Visitor.visit(t, member, async (v) => {
      await v.open('keys');
      await v.sees('read-only');
      assert.equal(await v.role('button', 'New key').count(), 0);
      await v.open('care');
      await v.sees('offers no snapshot');
      assert.equal(await v.role('button', 'Download snapshot').count(), 0);
    });
  });

  it('every page renders markup in keys and values as text, and browsing sends no write', async (t) => {
    const member = await ConsoleMember.start(t, [`--console-label=${MARKUP[1]}`]);
    const rows = Array.from({ length: 200 }, (_, at) => ({
      key: `${MARKUP[at % 8]}/${at}`,
      value: MARKUP[(at >> 3) % 8] ?? '',
    }));
    const { ID: lease } = await member.api('lease/grant', { TTL: 600 });
    await putAll(
      member.api,
      rows.map((row) => ({ ...row, lease })),
    );
    for (const name of MARKUP) await member.api('auth/user/add', { name, password: 'x' });
    await Visitor.visit(t, member, async (v) => {
      const called = new Set<string | undefined>();
      v.page.on(
        'request',
        (request) =>
          request.method() === 'POST' &&
          called.add(
            METHODS.find((name) => request.url().endsWith(SCHEMA.methods[name]?.[0] ?? '')),
          ),
      );
      const isHarmless = async () =>
        assert.equal(
          await v.page.evaluate(
            `window.hit ?? document.querySelector('body :is(script, img, iframe, b, [onload])') ?? document.body.textContent.includes('\u202e')`,
          ),
          false,
        );
      for (const place of [
        'cluster',
        'keys',
        'live/@r1',
        'leases',
        'access',
        'usage',
        'care',
        'charts',
      ]) {
        await v.open(place);
        await v.settled();
        await isHarmless();
      }
      // The first 64 rows are every pair of a key and a value.
      for (const { key } of rows.slice(0, 64)) {
        await v.page.evaluate(`location.hash = "#/keys/${encodeURIComponent(key)}"`);
        await v.page
          .locator('.detail', { hasText: shown(Buffer.from(key).toString('latin1')) })
          .locator('.versions')
          .waitFor();
        await isHarmless();
      }
      assert.deepEqual(
        [...called].filter((name) => !READING.has(name ?? '')),
        [],
      );
    });
  });

  it('all 256 one-byte keys can be listed, selected, deleted and restored by undo', async (t) => {
    const member = await ConsoleMember.start(t);
    const keys = Array.from({ length: 256 }, (_, byte) => String.fromCharCode(byte));
    await putAll(
      member.api,
      keys.map((key) => ({ key: Buffer.from(key, 'latin1'), value: Buffer.from(key, 'latin1') })),
    );
    await Visitor.visit(t, member, async (v) => {
      await v.open('keys');
      await v.role('grid').focus();
      for (const key of keys) {
        assert.equal(await v.page.locator('.cursor code').textContent(), shown(key));
        for (const press of ['Space', 'ArrowDown']) await v.page.keyboard.press(press);
      }
      await v.press('Delete');
      await v.type(/^Type/, '256');
      await v.confirm('Delete');
      await v.sees('No keys under this prefix.');
      await v.press('Undo');
      await v.role('columnheader', '256 keys').waitFor();
    });
    const { kvs } = await member.call('Range', { key: '\0', rangeEnd: '\0' });
    assert.deepEqual(
      kvs.map(({ key, value }) => key + value),
      keys.map((key) => key + key),
    );
  });
});
