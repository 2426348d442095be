import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Flag } from '../../../../src/member/config/flag.ts';
import { FLAG_NAMES, FLAGS, type FlagName } from '../../../../src/member/config/flag-table.ts';
import { load } from '../../../support/config-sources.ts';

/** A valid non-default value for the flag `name`. */
function otherValue(name: FlagName): string {
  const special: Partial<Record<FlagName, string>> = {
    'listen-peer-urls': 'http://127.0.0.1:12380',
    cors: 'http://localhost:1',
    'host-whitelist': 'localhost',
  };
  const { kind, defaultValue }: Flag<unknown> = FLAGS[name];
  if (special[name] !== undefined) return special[name];
  if (typeof defaultValue === 'boolean') return String(!defaultValue);
  if (kind.label === 'number') return '7';
  return typeof defaultValue === 'number' ? '7s' : 'other';
}

describe('flags for unimplemented features', () => {
  for (const name of FLAG_NAMES) {
    const { ignored } = FLAGS[name];
    if (ignored === undefined) continue;
    const argv = [`--${name}=${otherValue(name)}`];

    it(`CFG-I4: ${argv.join(' ')} -> a warning`, async () => {
      const { notices } = await load({ argv });
      const warnings = notices.filter(({ message }) => message.startsWith(`--${name} has no`));
      assert.deepEqual(warnings, [
        {
          level: 'warn',
          message: `--${name} has no effect: ${ignored}`,
          fields: { 'flag-name': name },
        },
      ]);
    });
  }

  it('a flag explicitly set to its default -> no warning', async () => {
    const { notices } = await load({
      argv: ['--name=a', '--data-dir=a', '--quota-backend-bytes=0', '--cert-file='],
    });
    assert.deepEqual(notices, []);
  });

  it('a non-default feature gate -> a warning only if it is unimplemented', async () => {
    const gates = 'CompactHashCheck=true,InitialCorruptCheck=true,SetMemberLocalAddr=true';
    const { notices } = await load({ argv: [`--feature-gates=${gates}`] });
    const named = notices.flatMap(({ fields }) => fields?.['gate'] ?? []);
    assert.deepEqual(named, ['SetMemberLocalAddr']);
  });
});
