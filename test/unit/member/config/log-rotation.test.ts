import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FLAGS } from '../../../../src/member/config/flag-table.ts';
import { logRotation } from '../../../../src/member/config/log-rotation.ts';

const MEGABYTE = 1024 * 1024;
const DEFAULTS = {
  fileBytesMax: 100 * MEGABYTE,
  ageDaysMax: 0,
  backupsMax: 0,
  isLocalTime: false,
  isCompressed: false,
};

describe('log rotation', () => {
  it('the default, an empty object or unknown keys -> 100 MB files, kept forever', () => {
    for (const json of [FLAGS['log-rotation-config-json'].defaultValue, '{}', '{"other":"x"}']) {
      assert.deepEqual(logRotation(json), DEFAULTS);
    }
  });

  it("lumberjack's fields are case-insensitive, as in Go", () => {
    const json = '{"MaxSize":1,"maxage":2,"maxbackups":3,"localtime":true,"compress":true}';
    assert.deepEqual(logRotation(json), {
      fileBytesMax: MEGABYTE,
      ageDaysMax: 2,
      backupsMax: 3,
      isLocalTime: true,
      isCompressed: true,
    });
  });

  it('invalid JSON or a wrong type -> CONFIG_INVALID', () => {
    const cases = [
      ['{"maxsize": true', /^improperly formatted log rotation config: /],
      ['', /^improperly formatted log rotation config: /],
      ['[]', /^invalid log rotation config: it must be an object$/],
      ['{"maxsize":"1"}', /^invalid log rotation config: maxsize must be a whole number$/],
      ['{"maxage":1.5}', /^invalid log rotation config: maxage must be a whole number$/],
      ['{"compress":1}', /^invalid log rotation config: compress must be true or false$/],
    ] as const;
    for (const [json, message] of cases) {
      assert.throws(() => logRotation(json), { code: 'CONFIG_INVALID', message });
    }
  });
});
