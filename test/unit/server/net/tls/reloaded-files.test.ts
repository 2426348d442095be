import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, rmSync, truncateSync } from 'node:fs';
import { describe, it } from 'node:test';
import {
  ReloadedFiles,
  TLS_FILE_BYTES_MAX,
} from '../../../../../src/server/net/tls/reloaded-files.ts';
import { TlsFiles } from '../../../../support/tls/tls-files.ts';

async function withFiles(use: (files: TlsFiles) => Promise<void>): Promise<void> {
  const files = new TlsFiles();
  try {
    await use(files);
  } finally {
    files.remove();
  }
}

async function current<T>(files: ReloadedFiles<T>): Promise<T> {
  await files.load();
  return files.current();
}

const joined = (contents: readonly Buffer[]): { text: string } => ({ text: contents.join() });

describe('ReloadedFiles', () => {
  it('unchanged files -> the cached object', async () => {
    await withFiles(async (files) => {
      files.write(files.certFile, 'a');
      files.write(files.keyFile, 'b');
      const reloaded = new ReloadedFiles([files.certFile, files.keyFile], joined);
      assert.equal((await current(reloaded)).text, 'a,b');
      assert.equal(await current(reloaded), await current(reloaded));
    });
  });

  it('TLS-I1: a file changes, even if its size does not -> reloaded', async () => {
    await withFiles(async (files) => {
      files.write(files.certFile, 'a');
      files.write(files.keyFile, 'b');
      const reloaded = new ReloadedFiles([files.certFile, files.keyFile], joined);
      const before = await current(reloaded);
      files.write(files.keyFile, 'c');
      assert.equal((await current(reloaded)).text, 'a,c');
      assert.notEqual(await current(reloaded), before);
    });
  });

  it("a missing file -> etcd's error message; loaded once it exists", async () => {
    await withFiles(async (files) => {
      const reloaded = new ReloadedFiles([files.certFile], joined);
      const missing = {
        code: 'TLS_FILE_MISSING',
        message: `open ${files.certFile}: no such file or directory`,
      };
      await assert.rejects(current(reloaded), missing);
      await assert.rejects(current(reloaded), missing);
      files.write(files.certFile, 'a');
      assert.equal((await current(reloaded)).text, 'a');
      rmSync(files.certFile);
      await assert.rejects(current(reloaded), missing);
    });
  });

  it('an error from `build` is cached and rethrown until a file changes', async () => {
    await withFiles(async (files) => {
      let built = 0;
      const reloaded = new ReloadedFiles([files.certFile], ([contents]) => {
        built++;
        if (String(contents) === 'bad') throw new RangeError('bad');
        return built;
      });
      files.write(files.certFile, 'bad');
      await assert.rejects(current(reloaded), RangeError);
      await assert.rejects(current(reloaded), RangeError);
      assert.equal(built, 1);
      files.write(files.certFile, 'good');
      assert.equal(await current(reloaded), 2);
    });
  });

  it('a directory, or a file larger than TLS_FILE_BYTES_MAX -> TLS_FILE', async () => {
    await withFiles(async (files) => {
      mkdirSync(files.certFile);
      const directory = new ReloadedFiles([files.certFile], joined);
      const message = `read ${files.certFile}: is a directory`;
      await assert.rejects(current(directory), { code: 'TLS_FILE', message });
      files.write(files.keyFile, '');
      truncateSync(files.keyFile, TLS_FILE_BYTES_MAX + 1);
      const large = new ReloadedFiles([files.keyFile], joined);
      await assert.rejects(current(large), { code: 'TLS_FILE', message: /larger than/ });
    });
  });

  it('an unreadable file -> TLS_FILE', { skip: process.getuid?.() === 0 }, async () => {
    await withFiles(async (files) => {
      files.write(files.keyFile, 'secret');
      chmodSync(files.keyFile, 0);
      const reloaded = new ReloadedFiles([files.keyFile], joined);
      const message = `open ${files.keyFile}: permission denied`;
      await assert.rejects(current(reloaded), { code: 'TLS_FILE', message });
    });
  });
});
