/** Finds the functions and error paths that no run has reached, by V8's block coverage. */
import { readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { findSourceMap } from 'node:module';
import { fileURLToPath } from 'node:url';

const COVERED_FILE = /\/dist\/src\/((?:server\/member|server\/api|mvcc|lease|auth)\/.*)\.js$/;
const ERROR_PATH = /\bthrow |\bcatch |new \w+Error\(|logger\.(warn|error)\(|\bfatal\(/g;

/** To be called before the product is imported. The returned function gives the report's lines. */
export async function watchCoverage(): Promise<() => Promise<string[]>> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  return async () => {
    const { result } = await session.post('Profiler.takePreciseCoverage');
    return result.flatMap(describeGaps).sort();
  };
}

function describeGaps(script: Profiler.ScriptCoverage): string[] {
  const file = COVERED_FILE.exec(script.url)?.[1];
  if (file === undefined) return [];
  const gaps = { 'never called': uncalledFunctions(script), 'never reached': errorLines(script) };
  return Object.entries(gaps)
    .filter(([, list]) => list.length > 0)
    .map(([kind, list]) => `${kind}: ${file}.ts: ${[...new Set(list)].join(', ')}`);
}

/** A function's first range is its whole body. V8 puts the names that it invents in angle brackets. */
function uncalledFunctions({ functions }: Profiler.ScriptCoverage): string[] {
  return functions
    .filter(({ functionName, ranges }) => ranges[0]?.count === 0 && /^[^<]/.test(functionName))
    .map(({ functionName }) => functionName);
}

/** The source lines that throw, catch or log an error, and were never reached. */
function errorLines({ url, functions }: Profiler.ScriptCoverage): string[] {
  const text = readFileSync(fileURLToPath(url), 'utf8');
  const unreached = functions.flatMap(({ ranges }) => ranges).filter(({ count }) => count === 0);
  return [...text.matchAll(ERROR_PATH)]
    .filter(({ index }) =>
      unreached.some((range) => range.startOffset <= index && index < range.endOffset),
    )
    .map(({ index }) => {
      const before = text.slice(0, index).split('\n');
      const entry = findSourceMap(url)?.findEntry(before.length - 1, before.at(-1)?.length ?? 0);
      return entry !== undefined && 'originalLine' in entry ? String(entry.originalLine + 1) : '?';
    });
}
