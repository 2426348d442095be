/**
 * Builds the shell commands that the page offers. A command does exactly what its dialog does, on this
 * cluster and as this user. If that cannot be expressed, the result is undefined and none is offered.
 */
import { type Bytes, bytesOf, shellLine, textOf } from '../bytes/text.ts';
import { session } from './session.ts';
import { storedToken } from './transport.ts';

function connectionFlags(endpoints: readonly string[]): Bytes[] {
  const { user } = session();
  // Without a token, the user comes from a client certificate.
  const login = user !== '' && storedToken() !== '' ? [`--user=${user}`] : [];
  return [`--endpoints=${endpoints.join()}`, ...login].map(bytesOf);
}

/** `--` keeps operands from being read as flags. */
function operandWords(operands: readonly Bytes[]): readonly Bytes[] {
  return operands.some((one) => one.startsWith('-')) ? ['--', ...operands] : operands;
}

/** `command` is the subcommand with its flags, separated by spaces. */
export function etcdctl(
  command: string,
  operands: readonly Bytes[] = [],
  endpoints: readonly string[] = session().clientUrls,
): string | undefined {
  if (endpoints.length === 0) return undefined;
  const words = [...connectionFlags(endpoints), ...command.split(' '), ...operandWords(operands)];
  return shellLine(['etcdctl', ...words]);
}

/** For the commands of `etcdutl-ts` that connect to a cluster. They take only UTF-8 operands. */
export function etcdutl(command: string, operands: readonly Bytes[]): string | undefined {
  if (operands.some((one) => textOf(one) === undefined)) return undefined;
  const flags = connectionFlags(session().clientUrls);
  return shellLine(['etcdutl-ts', ...command.split(' '), ...flags, ...operandWords(operands)]);
}
