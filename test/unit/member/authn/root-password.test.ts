import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PASSWORD_BYTES_MAX } from '../../../../src/member/authn/passwords.ts';
import { readRootPassword } from '../../../../src/member/authn/root-password.ts';

const read = (content: string | Buffer) =>
  readRootPassword('/pw', () => Promise.resolve(Buffer.from(content)));

describe('--root-password-file', () => {
  it('a line end and a byte order mark are dropped, and spaces are kept', async () => {
    for (const content of [' pä ss ', ' pä ss \n', '\uFEFF pä ss \r\n']) {
      assert.equal(await read(content), ' pä ss ');
    }
    const longest = 'x'.repeat(PASSWORD_BYTES_MAX);
    assert.equal(await read(`${longest}\n`), longest);
  });

  it('invalid or missing file -> an error that names the file, but not the password', async () => {
    for (const [content, reason] of [
      ['\n', 'the file is empty'],
      ['secret\nmore\n', 'expected one line of UTF-8 text'],
      [Buffer.from('\uFEFFsecret', 'utf16le'), 'expected one line of UTF-8 text'],
      [Buffer.from('pä', 'latin1'), 'expected one line of UTF-8 text'],
      ['ä'.repeat(37), 'the password is longer than 72 bytes'],
    ] as const) {
      await assert.rejects(read(content), { message: `--root-password-file /pw: ${reason}` });
    }
    const missing = readRootPassword('/pw', () => Promise.reject(new TypeError('ENOENT')));
    await assert.rejects(missing, /\/pw: ENOENT/);
  });
});
