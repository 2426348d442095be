/** Renders the library's option types from the flag table. */
import { OPTION_FLAGS } from '../../src/library/option-names.ts';
import type { Flag } from '../../src/member/config/flag.ts';
import { FLAGS } from '../../src/member/config/flag-table.ts';

export const FLAG_OPTIONS = 'src/library/flag-options.ts';

export function flagOptions(): string {
  const fields = [...OPTION_FLAGS].map(([option, name]) => {
    const flag: Flag<unknown> = FLAGS[name];
    const help = `\`--${name}\`: ${flag.help}`.replaceAll('*/', '*\\/');
    return `  /** ${help} */\n  readonly ${option}?: ${typeOf(flag)} | undefined;\n`;
  });
  const header = '// Generated from src/member/config/flags/ by npm run generate. Do not edit.';
  return `${header}\n\nexport interface FlagOptions {\n${fields.join('')}}\n`;
}

function typeOf({ kind, defaultValue }: Flag<unknown>): string {
  return (
    kind.optionType ?? (Array.isArray(defaultValue) ? 'string | readonly string[]' : kind.label)
  );
}
