/** Keeps passwords out of what is logged: arguments, variables, settings. */

/** Logged in place of a password. */
const HIDDEN = 'xxxxx';

const PASSWORD_FLAG = 'discovery-password';
/** Its value may be `user:password`. */
const USER_FLAG = 'discovery-user';

/** Whether this flag's entire value is a password. */
export function isPassword(flag: string): boolean {
  return flag === PASSWORD_FLAG;
}

/** A flag's value with passwords redacted. */
export function withoutPassword(flag: string, value: string): string {
  if (flag === PASSWORD_FLAG) return value === '' ? '' : HIDDEN;
  if (flag === USER_FLAG) return value.replace(/:.*$/s, `:${HIDDEN}`);
  return withoutUrlPasswords(value);
}

/** The command-line arguments with passwords redacted. */
export function withoutPasswords(argv: readonly string[]): string[] {
  return argv.map((argument, at) => {
    const flag = /^--?([^=]+)$/.exec(argv[at - 1] ?? '')?.[1];
    if (flag === PASSWORD_FLAG || flag === USER_FLAG) return withoutPassword(flag, argument);
    const [, head = '', name = '', value = ''] = /^(--?([^=]+)=)(.*)$/s.exec(argument) ?? [];
    return head === '' ? withoutUrlPasswords(argument) : head + withoutPassword(name, value);
  });
}

/** Hides the password of every URL such as `http://user:password@host`. */
function withoutUrlPasswords(text: string): string {
  return text.replace(/(:\/\/[^\s/:@,]*):[^\s/@,]+@/g, `$1:${HIDDEN}@`);
}
