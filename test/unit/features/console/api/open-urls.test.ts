import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openUrls } from '../../../../../src/features/console/api/open-urls.ts';
import { load } from '../../../../support/config-sources.ts';

const FULL = '--console-access=full';
const MUTUAL_TLS = ['--auto-tls', '--client-cert-auth'];

async function open(urls: string, flags: readonly string[], isAuthEnabled = false) {
  const { config } = await load({ argv: [`--listen-console-urls=${urls}`, ...flags] });
  return openUrls(config, isAuthEnabled);
}

describe('open console URLs', () => {
  it('full access without auth -> the URLs that other hosts can reach', async () => {
    const remote = ['http://0.0.0.0:1', 'http://10.0.0.1:2', 'http://[::]:3'];
    const local = 'http://localhost:4,http://127.0.0.2:5,http://[::1]:6,unix:///run/console';
    assert.deepEqual(await open(`${remote.join()},${local}`, [FULL]), remote);
  });

  it('auth is enabled, or access is not full -> no URL is open', async () => {
    assert.deepEqual(await open('http://0.0.0.0:1', [FULL], true), []);
    assert.deepEqual(await open('http://0.0.0.0:1', []), []);
    assert.deepEqual(await open('http://0.0.0.0:1', ['--console-access=read-only']), []);
  });

  it('client certificates protect https URLs only, and TLS alone protects none', async () => {
    const urls = ['http://0.0.0.0:1', 'https://0.0.0.0:2'];
    assert.deepEqual(await open(urls.join(), [FULL, ...MUTUAL_TLS]), [urls[0]]);
    assert.deepEqual(await open(urls.join(), [FULL, '--auto-tls']), urls);
  });
});
