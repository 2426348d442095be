import { existsSync } from 'node:fs';

function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exitCode = 1;
}

/**
 * Runs a command from `dist`, or says why it cannot: npm only warns of an old Node.js, and with
 * `--ignore-scripts` it installs, but builds nothing.
 */
export async function run(command) {
  if (Number.parseInt(process.versions.node, 10) < 20) {
    fail(`${command} needs Node.js 20.19, or 22.12 and later, and this is ${process.version}`);
    return;
  }
  const built = new URL(`../../dist/bin/${command}.js`, import.meta.url);
  if (existsSync(built)) {
    await import(built.href);
    return;
  }
  const step = existsSync(new URL('../build.js', import.meta.url))
    ? 'run `npm run build`'
    : 'install it again without --ignore-scripts';
  fail(`${command} is not built yet: ${step}`);
}
