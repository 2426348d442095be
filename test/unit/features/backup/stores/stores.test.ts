import 'reflect-metadata';
import assert from 'node:assert/strict';
import { createHash, KeyObject, randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import type { GetObjectCommandOutput } from '@aws-sdk/client-s3';
import { SubjectAlternativeNameExtension } from '@peculiar/x509';
import { loadAwsSettings } from '../../../../../src/features/backup/stores/aws-settings.ts';
import { DirectoryStore } from '../../../../../src/features/backup/stores/directory-store.ts';
import { openStore } from '../../../../../src/features/backup/stores/open-store.ts';
import { download } from '../../../../../src/features/backup/stores/resumed-download.ts';
import {
  type BucketLocation,
  backupLocation,
} from '../../../../../src/member/config/backup-url.ts';
import { authority } from '../../../../support/tls/chain-maker.ts';

const SERIES = 'ab-0001-20260101T000000.000Z';
const md5 = (bytes: Uint8Array) => createHash('md5').update(bytes).digest('base64');

/** Returns a temporary directory, and isolates the test from the machine's AWS and proxy settings. */
function isolate(t: TestContext): string {
  const [directory, saved] = [mkdtempSync(join(tmpdir(), 'stores-')), { ...process.env }];
  const clear = () => {
    for (const name of Object.keys(process.env))
      if (/^AWS_|_PROXY$|^NODE_EXTRA_CA/i.test(name)) Reflect.deleteProperty(process.env, name);
  };
  clear();
  Object.assign(process.env, {
    AWS_ACCESS_KEY_ID: 'made-up',
    AWS_SECRET_ACCESS_KEY: 'made-up',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: join(directory, 'config'),
    AWS_SHARED_CREDENTIALS_FILE: join(directory, 'credentials'),
  });
  t.after(() => {
    clear();
    Object.assign(process.env, saved);
    rmSync(directory, { recursive: true });
  });
  return directory;
}

async function serve(
  t: TestContext,
  respond: (request: IncomingMessage, response: ServerResponse, body: Buffer) => unknown,
): Promise<string> {
  const server = createServer(
    (request, response) => void buffer(request).then((body) => respond(request, response, body)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function bucketAt(t: TestContext, query: string) {
  const store = openStore(backupLocation(`s3://bucket/p?${query}`));
  t.after(() => store.close());
  return store;
}

describe('the bucket store', () => {
  it('sends Content-MD5, and no newer checksum, with objects and parts', async (t) => {
    isolate(t);
    const uploads: boolean[] = [];
    const endpoint = await serve(t, ({ method, headers }, response, body) => {
      const hasNewer = Object.keys(headers).some((name) => name.includes('checksum'));
      if (method === 'PUT') uploads.push(headers['content-md5'] === md5(body) && !hasNewer);
      response
        .setHeader('ETag', '"1"')
        .end(method === 'POST' ? '<R><UploadId>1</UploadId></R>' : '');
    });
    const store = bucketAt(t, `endpoint=${endpoint}`);
    await store.write('s/small', [randomBytes(10)]);
    await store.write('s/large', [randomBytes(17 << 20)]);
    assert.deepEqual(uploads, [true, true, true]);
  });

  it('lists correctly when the server ignores prefix and delimiter; reports a missing file', async (t) => {
    isolate(t);
    const keys = ['other/x/1', 'p/a/1', 'p/a/2', 'p/b/1', 'p/top'].map(
      (key) => `<Contents><Key>${key}</Key></Contents>`,
    );
    const endpoint = await serve(t, ({ url = '' }, response) =>
      url.includes('list-type')
        ? response.end(
            `<R>${keys.join('')}<CommonPrefixes><Prefix>p/c/</Prefix></CommonPrefixes></R>`,
          )
        : response.writeHead(404).end('<Error><Code>NoSuchKey</Code></Error>'),
    );
    const store = bucketAt(t, `endpoint=${endpoint}`);
    assert.deepEqual(await store.list('a/'), ['a/1', 'a/2']);
    assert.deepEqual(await store.directories(), ['a', 'b', 'c']);
    await assert.rejects(buffer(store.read('a/3')), { code: 'BACKUP_MISSING' });
  });

  describe('BACKUP-I17: a listing of several pages', () => {
    const NAMES = ['a/1', 'a/2', 'a/3', 'b/1', 'c/1', 'c/2', 'd/1'];
    const token = (text: string) => `<NextContinuationToken>${text}</NextContinuationToken>`;
    const truncated = (is: boolean) => `<IsTruncated>${is}</IsTruncated>`;
    /** The two entries after `after`. `more` gives the elements that describe the next page. */
    const page = (
      query: URLSearchParams,
      after: string | null,
      more: (last: string, isCut: boolean) => string = (_, isCut) => truncated(isCut),
    ): string => {
      const keys = NAMES.map((name) => `p/${name}`).filter((key) => key > (after ?? ''));
      const all = [...new Set(keys.map((key) => (query.has('delimiter') ? key.slice(0, 4) : key)))];
      const shown = all.slice(0, 2);
      const entries = shown.map((key) =>
        key.endsWith('/')
          ? `<CommonPrefixes><Prefix>${key}</Prefix></CommonPrefixes>`
          : `<Contents><Key>${key}</Key></Contents>`,
      );
      return entries.join('') + more(shown.at(-1) ?? '', all.length > 2);
    };
    const withToken = (last: string, isCut: boolean) =>
      truncated(isCut) + (isCut ? token(last) : '');
    const storeOf = async (t: TestContext, respond: (query: URLSearchParams) => string) => {
      isolate(t);
      const endpoint = await serve(t, ({ url = '' }, response) =>
        response.end(`<R>${respond(new URLSearchParams(url.split('?')[1]))}</R>`),
      );
      return bucketAt(t, `endpoint=${endpoint}`);
    };
    type Servers = Record<string, (query: URLSearchParams) => string>;

    const complete: Servers = {
      'has tokens': (query) => page(query, query.get('continuation-token'), withToken),
      'has only version 1': (query) => page(query, query.get('marker')),
      'has only version 1, and sends NextMarker after an empty page': (query) =>
        query.has('marker')
          ? page(query, query.get('marker'))
          : `${truncated(true)}<NextMarker>p/</NextMarker>`,
      'sends an empty token': (query) =>
        page(query, query.get('marker'), (_, isCut) => truncated(isCut) + token('')),
      'repeats its token': (query) =>
        page(query, query.get('marker'), (_, isCut) => truncated(isCut) + token('same')),
      'echoes the token on the last page': (query) => {
        const given = query.get('continuation-token');
        return page(
          query,
          given,
          (last, isCut) => truncated(isCut) + token(isCut ? last : `${given}`),
        );
      },
      'begins with empty pages': (query) => {
        const given = query.get('continuation-token') ?? '';
        return given.length < 3 ? withToken(`${given}0`, true) : page(query, given, withToken);
      },
    };
    for (const [name, respond] of Object.entries(complete))
      it(`the server ${name} -> every name, once`, async (t) => {
        const store = await storeOf(t, respond);
        assert.deepEqual(await store.list(), NAMES);
        assert.deepEqual(await store.directories(), ['a', 'b', 'c', 'd']);
      });

    const stuck: Servers = {
      'always sends the first page': (query) => page(query, null),
      'ignores its own token': (query) => page(query, null, withToken),
      'sends an empty page that leads nowhere': () => truncated(true),
    };
    for (const [name, respond] of Object.entries(stuck))
      it(`the server ${name} -> fails`, async (t) => {
        const failure = { code: 'BACKUP_STORE', message: /the listing is truncated/ };
        await assert.rejects((await storeOf(t, respond)).list(), failure);
      });
  });

  for (const honorsRange of [true, false]) {
    it(`resumes a cut response; the server ${honorsRange ? 'honors' : 'ignores'} Range`, async (t) => {
      isolate(t);
      const content = randomBytes(1000);
      const conditions: string[] = [];
      const endpoint = await serve(t, ({ headers }, response) => {
        response.setHeader('ETag', '"1"');
        if (conditions.push(`${headers.range} ${headers['if-match']}`) === 1) {
          response.writeHead(200, { 'Content-Length': 1000 }).write(content.subarray(0, 300));
          setTimeout(() => response.destroy(), 300);
        } else if (honorsRange)
          response
            .writeHead(206, { 'Content-Range': 'bytes 300-999/1000' })
            .end(content.subarray(300));
        else response.end(content);
      });
      assert.deepEqual(await buffer(bucketAt(t, `endpoint=${endpoint}`).read('s/f')), content);
      assert.deepEqual(conditions, ['undefined undefined', 'bytes=300- "1"']);
    });
  }

  it('aborts a download that keeps stalling, or whose object changes', async () => {
    let requests = 0;
    const stalling = (ETag: string) => {
      requests++;
      const Body = new Readable({ read: () => undefined });
      return Promise.resolve({ ETag, Body } as unknown as GetObjectCommandOutput);
    };
    await assert.rejects(
      buffer(download('f', () => stalling('1'), 5)),
      /no data received for 5 ms/,
    );
    assert.equal(requests, 5);
    await assert.rejects(
      buffer(download('f', () => stalling(String(requests)), 5)),
      /failed to resume the download of f/,
    );
  });

  it('uses the proxy for S3 and STS, unless NO_PROXY names the host', async (t) => {
    const directory = isolate(t);
    const seen: string[] = [];
    const keys =
      '<AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey><SessionToken>c</SessionToken>';
    const [proxy = '', endpoint = ''] = await Promise.all(
      ['proxy', 'store'].map((name) =>
        serve(t, ({ method }, response) => {
          seen.push(`${name} ${method}`);
          response.end(
            `<R><AssumeRoleWithWebIdentityResult><Credentials>${keys}</Credentials></AssumeRoleWithWebIdentityResult></R>`,
          );
        }),
      ),
    );
    writeFileSync(join(directory, 'token'), 'made-up');
    Object.assign(process.env, {
      http_proxy: proxy,
      AWS_ACCESS_KEY_ID: '',
      AWS_REGION: '',
      AWS_ENDPOINT_URL: endpoint,
      AWS_ROLE_ARN: 'arn:aws:iam::1:role/r',
      AWS_WEB_IDENTITY_TOKEN_FILE: join(directory, 'token'),
    });
    const store = bucketAt(t, '');
    await store.list();
    process.env['NO_PROXY'] = 'example.test,127.0.0.1';
    await store.list();
    assert.deepEqual(seen, ['proxy POST', 'proxy GET', 'store GET']);
  });

  it('verifies TLS with AWS_CA_BUNDLE, directly and through a tunnel', async (t) => {
    const bundle = join(isolate(t), 'ca');
    const extensions = [new SubjectAlternativeNameExtension([{ type: 'ip', value: '127.0.0.1' }])];
    const { certificate, keys } = await authority('store', { extensions });
    const cert = certificate.toString();
    const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
    const server = createTlsServer({ cert, key }, (_, response) => response.end('<R></R>'));
    const portOf = (one: Pick<typeof server, 'address'>) => (one.address() as AddressInfo).port;
    let tunnels = 0;
    const proxy = createServer().on('connect', (_, socket) => {
      tunnels++;
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      pipeline(socket, connect(portOf(server), '127.0.0.1'), socket, () => undefined);
    });
    for (const one of [server, proxy]) {
      await once(one.listen(0, '127.0.0.1'), 'listening');
      t.after(() => one.close().closeAllConnections());
    }
    writeFileSync(bundle, cert);
    const open = () => bucketAt(t, `endpoint=https://127.0.0.1:${portOf(server)}`);
    for (const HTTPS_PROXY of ['', `http://127.0.0.1:${portOf(proxy)}`]) {
      Object.assign(process.env, { HTTPS_PROXY, AWS_CA_BUNDLE: '' });
      await assert.rejects(open().list(), /self.signed/);
      process.env['AWS_CA_BUNDLE'] = bundle;
      tunnels = 0;
      const store = open();
      assert.deepEqual([await store.list(), await store.list()], [[], []]);
      assert.equal(tunnels, HTTPS_PROXY === '' ? 0 : 1);
    }
  });

  it('takes settings from the URL, then the environment, then the profile', async (t) => {
    const directory = isolate(t);
    const ca = join(directory, 'ca');
    writeFileSync(ca, 'pem');
    writeFileSync(
      join(directory, 'config'),
      `[profile x]\nregion = r1\nca_bundle = ${ca}\nendpoint_url = http://e\ns3 =\n  addressing_style = virtual\n`,
    );
    const load = (query: string) =>
      loadAwsSettings(backupLocation(`s3://b?${query}`) as BucketLocation);
    assert.deepEqual(await load(''), {
      endpoint: undefined,
      region: 'us-east-1',
      forcePathStyle: false,
      ca: undefined,
    });
    Object.assign(process.env, {
      AWS_PROFILE: 'x',
      AWS_REGION: '',
      AWS_ENDPOINT_URL: '',
      AWS_CA_BUNDLE: '',
    });
    assert.deepEqual(await load(''), {
      endpoint: 'http://e',
      region: 'r1',
      forcePathStyle: false,
      ca: ['pem'],
    });
    process.env['AWS_REGION'] = 'r2';
    assert.equal((await load('')).region, 'r2');
    const { region, forcePathStyle } = await load('region=r3&addressing_style=path');
    assert.deepEqual([region, forcePathStyle], ['r3', true]);
    assert.throws(() => load('addressing_style=host'), /must be path or virtual/);
  });

  it('rejects calls while it cannot be set up, and recovers', async (t) => {
    const ca = join(isolate(t), 'ca');
    process.env['AWS_CA_BUNDLE'] = ca;
    const store = bucketAt(
      t,
      `endpoint=${await serve(t, (_, response) => response.end('<R></R>'))}`,
    );
    const closed = bucketAt(t, 'endpoint=http://127.0.0.1:1');
    await Promise.all([assert.rejects(closed.list(), { code: 'BACKUP_STORE' }), closed.close()]);
    await assert.rejects(store.list(), { code: 'BACKUP_STORE' });
    writeFileSync(ca, 'pem');
    assert.deepEqual(await store.list(), []);
  });
});

describe('the directory store', () => {
  it('lists by prefix, and reports a missing file', async (t) => {
    const store = new DirectoryStore(isolate(t));
    for (const name of [`${SERIES}/1`, `${SERIES}/2`, `${SERIES}-0f/1`])
      await store.write(name, []);
    assert.deepEqual((await store.directories()).sort(), [SERIES, `${SERIES}-0f`]);
    assert.deepEqual(await store.list(`${SERIES}/1`), [`${SERIES}/1`]);
    assert.equal((await store.list(SERIES)).length, 3);
    await assert.rejects(buffer(store.read(`${SERIES}/3`)), { code: 'BACKUP_MISSING' });
  });

  it('BACKUP-I13: unfinished files of a crash loop -> the next series or snapshot leaves the newest two', async (t) => {
    const directory = isolate(t);
    const store = new DirectoryStore(directory);
    for (const file of ['series.json', '1.db.age']) {
      const paths = [3, 1, 4, 2].map((seconds) => {
        const path = join(directory, `unfinished-${randomUUID()}`);
        writeFileSync(path, 'a');
        utimesSync(path, seconds, seconds);
        return path;
      });
      await store.write(`${SERIES}/1.log`, []);
      assert.ok(paths.every(existsSync));
      await store.write(`${SERIES}/${file}`, []);
      assert.deepEqual(paths.map(existsSync), [true, false, true, false]);
      for (const path of paths) rmSync(path, { force: true });
    }
  });

  it('removes an unfinished file only after it has seen it unchanged for a day', async (t) => {
    const directory = isolate(t);
    const [left = '', growing = ''] = [1, 2].map(() =>
      join(directory, `unfinished-${randomUUID()}`),
    );
    let nowMs = 0;
    const store = new DirectoryStore(directory, () => nowMs);
    for (const path of [left, growing]) {
      writeFileSync(path, 'a');
      utimesSync(path, 1, 1);
    }
    await store.write(`${SERIES}/1`, []);
    assert.ok(existsSync(left));
    writeFileSync(growing, 'ab');
    nowMs = 86_400_001;
    await store.write(`${SERIES}/2`, []);
    assert.deepEqual([existsSync(left), existsSync(growing)], [false, true]);
  });
});

describe('closing a backup store', () => {
  const name = `${SERIES}/a.log`;

  it('waits for a write in flight, and rejects later calls', async (t) => {
    const folder = isolate(t);
    const store = openStore({ folder });
    const writing = store.write(name, [randomBytes(1000)]);
    await store.close();
    assert.ok(existsSync(join(folder, name)));
    await writing;
    await assert.rejects(store.remove(name), { code: 'BACKUP_STORE' });
  });

  it('fails a read in flight', async (t) => {
    const store = openStore({ folder: isolate(t) });
    await store.write(name, [randomBytes(1_000_000)]);
    const reading = assert.rejects(buffer(store.read(name)), { code: 'BACKUP_STORE' });
    await store.close();
    await reading;
  });
});
