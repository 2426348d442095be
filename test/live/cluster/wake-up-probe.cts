/** Preloaded into a member. Prints what its main thread has done in each period of 5 s. */
const { createHook } = process.getBuiltinModule('node:async_hooks');
const { subscribe } = process.getBuiltinModule('node:diagnostics_channel');
const { isMainThread } = process.getBuiltinModule('node:worker_threads');

if (isMainThread) {
  const types = new Map<number, string>();
  let counts: Record<string, number> = {};
  const count = (name = 'other'): void => void (counts[name] = (counts[name] ?? 0) + 1);
  const report = (): void => {
    process.stdout.write(`wake-ups ${JSON.stringify(counts)}\n`);
    counts = {};
  };
  setInterval(report, 5000).unref();
  subscribe('http.client.request.start', () => count('http'));
  createHook({
    init: (id, type) => void types.set(id, type),
    before: (id) => count(types.get(id)),
  }).enable();
}
