/** `npm run demo [-- PORT]` */
import { closeSync } from 'node:fs';
import { startDemo } from './demo-member.ts';

const url = `http://localhost:${process.argv[2] ?? 2382}`;
const ending = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'])
  process.on(signal, () => ending.abort());
// At exit, Node restores the settings of its terminal, and aborts if that has been closed.
process.once('SIGHUP', () =>
  process.on('exit', () => {
    for (const fd of [0, 1, 2]) closeSync(fd);
  }),
);
const member = await startDemo(url, ending.signal).catch((error: Error) => {
  if (ending.signal.aborted) process.exit(0);
  console.error(
    `${error.message.trim().split('\n').at(-1)}\nFor another port: npm run demo -- 2383`,
  );
  process.exit(1);
});
console.log(`The console is at ${url}`);
console.log(`The same keys: etcdctl --endpoints=${member.endpoint} get --prefix /shop/products/`);
console.log('Ctrl+C ends the demo, and removes its data.');
await member.exited;
await member.dispose();
