/** `npm run bench:plot -- FOLDER FILE...`: plots the sweeps and the faults in `--json` files. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { allEndpointsCharts } from './plot/all-endpoints-chart.ts';
import { crashCharts } from './plot/crash-chart.ts';
import { seriesCharts } from './plot/series-charts.ts';

const [folder, ...files] = process.argv.slice(2);
if (folder === undefined || files.length === 0) {
  console.error('npm run bench:plot -- FOLDER FILE...');
  process.exitCode = 1;
} else {
  const results = files.flatMap(
    (file) => (JSON.parse(readFileSync(file, 'utf8')) as { results: object[] }).results,
  );
  mkdirSync(folder, { recursive: true });
  const charts = [seriesCharts, crashCharts, allEndpointsCharts].flatMap((of) => of(results));
  for (const { name, content } of charts) {
    writeFileSync(join(folder, name), content);
    console.log(join(folder, name));
  }
}
