const { existsSync } = require('node:fs');
const { join } = require('node:path');

function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exitCode = 1;
}

/**
 * Runs a command from `dist`, or says why it cannot: npm only warns of an old Node.js, and with
 * `--ignore-scripts` it installs, but builds nothing.
 */
function run(command) {
  const [major, minor] = process.versions.node.split('.').map(Number);
  if (major < 26 || (major === 26 && minor < 14)) {
    fail(`${command} needs Node.js 26.14 or later, but ${process.execPath} is ${process.version}.`);
    return;
  }
  const built = join(__dirname, `../../dist/bin/${command}.js`);
  if (existsSync(built)) {
    require(built);
    return;
  }
  const step = existsSync(join(__dirname, '../build.js'))
    ? 'run `npm run build`'
    : 'install it again without --ignore-scripts';
  fail(`${command} is not built yet: ${step}`);
}

module.exports = { run };
