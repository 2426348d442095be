import { ownCommand, type RunResult, run } from './processes.ts';

export function etcdutlTs(...words: string[]): Promise<RunResult> {
  const [command, ...args] = ownCommand('etcdutl-ts');
  return run(command, [...args, ...words], { timeoutMs: 120_000 });
}
