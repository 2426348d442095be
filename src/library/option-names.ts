import { FLAG_NAMES, FLAGS, type FlagName } from '../member/config/flag-table.ts';

/** Flags that concern the process and not the member, would make it a proxy, or can only fail its start. */
const COMMAND_LINE_ONLY =
  /^(config-file|version|connection-threads|logger|log-outputs|enable-log-rotation|proxy.*|discovery-(fallback|proxy))$/;

/** A flag without an effect is no option: by default there is no log that could warn of it. */
function isOption(flag: FlagName): boolean {
  return FLAGS[flag].ignored === undefined && !COMMAND_LINE_ONLY.test(flag);
}

/** The flag of each option. `npm run generate` writes `flag-options.ts` from this. */
export const OPTION_FLAGS: ReadonlyMap<string, FlagName> = new Map(
  FLAG_NAMES.filter(isOption).map((flag) => [
    flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase()),
    flag,
  ]),
);
