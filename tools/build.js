// Builds dist/. JavaScript, because it runs before anything is compiled.
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const COMPILER = 'node_modules/typescript/bin/tsc';

/** Exits as the command does, if that fails. */
function run(cwd, command, args, options = {}) {
  const { status, error } = spawnSync(command, args, { cwd, stdio: 'inherit', ...options });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

function compile(directory) {
  const dist = join(directory, 'dist');
  rmSync(dist, { recursive: true, force: true });
  run(directory, process.execPath, [COMPILER, '-p', 'tsconfig.json']);
  run(directory, process.execPath, ['dist/tools/bundle/main.js']);
  for (const name of readdirSync(join(dist, 'bin')))
    if (name.endsWith('.js')) chmodSync(join(dist, 'bin', name), 0o755);
}

/** For `npm ci --omit=dev`: the compiler is installed in a temporary directory. */
function compileElsewhere() {
  const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-build-'));
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  // `npm run demo` and `npm run cluster` work without development packages.
  const scripts = readdirSync(join(ROOT, 'tools'), { recursive: true })
    .filter((path) => /^(console.demo|local-cluster).*\.ts$/.test(path))
    .map((path) => join('tools', path));
  const sources = ['package.json', 'package-lock.json', 'tsconfig.json', 'bin', 'src'];
  for (const path of [...sources, 'tools/bundle', ...scripts])
    cpSync(join(ROOT, path), join(directory, path), { recursive: true });
  // npm passes its own options on to what it runs.
  const env = { ...process.env };
  for (const option of ['global', 'location', 'prefix']) delete env[`npm_config_${option}`];
  const install = 'npm ci --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error';
  run(directory, install, [], { env, shell: true });
  compile(directory);
  rmSync(join(ROOT, 'dist'), { recursive: true, force: true });
  cpSync(join(directory, 'dist'), join(ROOT, 'dist'), { recursive: true });
}

// npm links its temporary clone into the global directory, deletes the clone, and leaves nothing.
if (process.env.npm_config_global === 'true' && process.env._PACOTE_NO_PREPARE_) {
  process.stderr.write(
    'npm cannot install a git URL with --global. In two steps it can:\n' +
      '  npm pack --allow-git=all <URL> && npm install --global ./etcd-ts-*.tgz\n',
  );
  process.exit(1);
}

if (existsSync(join(ROOT, COMPILER))) compile(ROOT);
else compileElsewhere();
