/** `npm run bench -- plot DIRECTORY FILE...`: plots the `all-endpoints` results in `--json` files. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BenchError } from '../bench-error.ts';
import { allEndpointsChart } from '../run/all-endpoints-chart.ts';

export function run([directory, ...files]: readonly string[]): void {
  if (directory === undefined || files.length === 0)
    throw new BenchError('BENCH_OPTIONS', 'usage: npm run bench -- plot DIRECTORY FILE...');
  const chart = allEndpointsChart(
    files.flatMap(
      (file) => (JSON.parse(readFileSync(file, 'utf8')) as { results: object[] }).results,
    ),
  );
  if (chart === undefined)
    throw new BenchError('BENCH_OPTIONS', `no results of all-endpoints in ${files.join(', ')}`);
  const path = join(directory, 'all-endpoints.svg');
  mkdirSync(directory, { recursive: true });
  writeFileSync(path, chart);
  console.log(path);
}
