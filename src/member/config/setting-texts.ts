/** Formats all settings for the server log. */
import type { Flag } from './flag.ts';
import { FLAG_NAMES, FLAGS, type FlagName, type FlagValues } from './flag-table.ts';
import { withoutPassword } from './secrets.ts';

/** The value of each flag as its text on a command line, without passwords. */
export type SettingTexts = Readonly<Record<FlagName, string>>;

export function settingTexts(values: FlagValues): SettingTexts {
  const texts = FLAG_NAMES.map((name) => {
    const { kind }: Flag<unknown> = FLAGS[name];
    return [name, withoutPassword(name, kind.format(values[name]))] as const;
  });
  // The cast is safe: there is an entry for every flag.
  return Object.fromEntries(texts) as SettingTexts;
}
