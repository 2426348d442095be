/** Runs etcd's own `benchmark` tool from the PATH. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { BenchError } from '../bench-error.ts';

/** Throws BENCH_OPTIONS if the tool is missing, and BENCH_ANSWER unless all its calls succeed. */
export async function runEtcdBenchmark(
  args: readonly string[],
): Promise<{ rate: number; p99Ms: number }> {
  const { stdout } = await promisify(execFile)('benchmark', args).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    throw new BenchError('BENCH_OPTIONS', "etcd's benchmark tool is not on the PATH", error);
  });
  const [rate, p99] = [
    /Requests\/sec:\s+([\d.]+)/.exec(stdout),
    / 99% in ([\d.]+) secs/.exec(stdout),
  ];
  if (rate === null || p99 === null || stdout.includes('Error distribution'))
    throw new BenchError('BENCH_ANSWER', `benchmark did not complete all calls:\n${stdout}`);
  return { rate: Number(rate[1]), p99Ms: 1000 * Number(p99[1]) };
}
