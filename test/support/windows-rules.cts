/**
 * For `node --require`, on Linux: poses as Windows in every thread, and aborts the process at a file operation
 * that Windows would reject, or delay. Wine enforces few of these rules.
 */
const fs = process.getBuiltinModule('node:fs');
const resolve = (path: string) => process.getBuiltinModule('node:path').resolve(path);

// The addons are chosen by the real platform.
for (const name of ['level', '@node-rs/crc32']) require(name);
require('fs-native-extensions').tryLock = () => violate('locks bytes that other handles use');
Object.defineProperty(process, 'platform', { value: 'win32' });

function violate(rule: string): void {
  fs.writeSync(2, `${new Error(rule).stack}\n`);
  process.kill(process.pid, 'SIGKILL');
}

function openPaths(): string[] {
  return fs.readdirSync('/proc/self/fd').flatMap((descriptor) => {
    try {
      return fs.readlinkSync(`/proc/self/fd/${descriptor}`);
    } catch {
      return [];
    }
  });
}

const hasOpenFiles = (path: string) =>
  openPaths().some((open) => open.startsWith(`${resolve(String(path))}/`));

const RULES = {
  rename(from: string, to: string): void {
    if (hasOpenFiles(from)) violate(`renames ${from}, in which a file is open`);
    if (openPaths().includes(resolve(to))) violate(`replaces the open file ${to}`);
  },
  remove(path: string): void {
    if (openPaths().includes(resolve(String(path))) || hasOpenFiles(path))
      violate(`removes ${path}, which is in use; open files: ${openPaths().join()}`);
  },
  sync(this: { fd: number }, descriptor = this.fd): void {
    const info = fs.readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8');
    if (/^flags:.*0$/m.test(info)) violate('syncs a directory, or a file that is open for reading');
  },
};

function enforce(owner: object, rule: keyof typeof RULES, names: string[]): void {
  for (const name of names.filter((one) => one in owner)) {
    const original = Reflect.get(owner, name);
    Reflect.set(owner, name, function (this: unknown, ...args: unknown[]) {
      Reflect.apply(RULES[rule], this, args);
      return original.apply(this, args);
    });
  }
}

for (const owner of [fs, fs.promises]) {
  enforce(owner, 'rename', ['rename', 'renameSync']);
  enforce(owner, 'remove', ['unlink', 'unlinkSync', 'rm', 'rmSync', 'rmdir', 'rmdirSync']);
  enforce(owner, 'sync', ['fsync', 'fsyncSync', 'fdatasync', 'fdatasyncSync']);
}
void fs.promises.open(__filename).then((handle) => {
  enforce(Object.getPrototypeOf(handle), 'sync', ['sync', 'datasync']);
  return handle.close();
});
