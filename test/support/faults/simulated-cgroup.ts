/** Lets a member read a cgroup's memory limit that nothing enforces, so that a test can measure it. */
import type { Place } from '../processes.ts';

export function withMemoryLimit(mib: number): Place {
  const preload = `
    import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    const read = fs.readFileSync;
    fs.readFileSync = (path, ...rest) =>
      path === '/sys/fs/cgroup/memory.max' ? Buffer.from('${mib * 2 ** 20}') : read(path, ...rest);
    syncBuiltinESMExports();`;
  const option = `--import=data:text/javascript,${encodeURIComponent(preload)}`;
  return { address: '127.0.0.1', command: ['env', `NODE_OPTIONS=${option}`] };
}
