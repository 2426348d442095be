/** Finds the error paths of `src/server/member` that no run has reached, by V8's block coverage. */
import { readFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { findSourceMap } from 'node:module';
import { fileURLToPath } from 'node:url';

const ERROR_PATH = /\bthrow |\bcatch |new \w+Error\(|logger\.(warn|error)\(|\bfatal\(/g;

/** To be called before the product is imported. The returned function lists the paths. */
export async function watchErrorPaths(): Promise<() => Promise<string[]>> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  return async () => {
    const { result } = await session.post('Profiler.takePreciseCoverage');
    return result
      .flatMap(({ url, functions }) => {
        const file = /\/src\/server\/(member\/.*)\.js$/.exec(url)?.[1];
        if (file === undefined) return [];
        const text = readFileSync(fileURLToPath(url), 'utf8');
        const unreached = functions
          .flatMap(({ ranges }) => ranges)
          .filter(({ count }) => count === 0);
        const lines = [...text.matchAll(ERROR_PATH)]
          .filter(({ index }) =>
            unreached.some((range) => range.startOffset <= index && index < range.endOffset),
          )
          .map(({ index }) => {
            const before = text.slice(0, index).split('\n');
            const entry = findSourceMap(url)?.findEntry(
              before.length - 1,
              before.at(-1)?.length ?? 0,
            );
            return entry !== undefined && 'originalLine' in entry ? entry.originalLine + 1 : '?';
          });
        return lines.length === 0 ? [] : `${file}.ts: ${[...new Set(lines)].join(', ')}`;
      })
      .sort();
  };
}
