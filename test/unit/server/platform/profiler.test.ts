import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MainThreadProfiler } from '../../../../src/server/platform/profiler.ts';

/** The parts of V8's formats that the tests look at. */
interface CpuProfile {
  readonly nodes: readonly { readonly callFrame: { readonly functionName: string } }[];
  readonly samples: readonly number[];
}

interface HeapNode {
  readonly callFrame: { readonly functionName: string };
  readonly selfSize: number;
  readonly children: readonly HeapNode[];
}

const keep: unknown[] = [];

function allocateMuch(): void {
  for (let n = 0; n < 200_000; n++) keep.push({ n, text: `text ${n}` });
}

function burnTime(): void {
  for (const endMs = performance.now() + 100; performance.now() < endMs;) Math.sqrt(2);
}

function bytesBy(name: string, node: HeapNode): number {
  const own = node.callFrame.functionName === name ? node.selfSize : 0;
  return node.children.reduce((sum, child) => sum + bytesBy(name, child), own);
}

describe('MainThreadProfiler', () => {
  it('profiles CPU and heap by function, and allows one CPU profile at a time', async () => {
    const profiler = await MainThreadProfiler.open();
    allocateMuch();
    const heap = JSON.parse(await profiler.heap()) as { head: HeapNode };
    assert.ok(bytesBy('allocateMuch', heap.head) > 1e6);
    const end = new Promise<void>((resolve) => {
      setTimeout(() => {
        burnTime();
        resolve();
      }, 20);
    });
    const [text, second] = await Promise.all([profiler.cpu(end), profiler.cpu(end)]);
    assert.equal(second, undefined);
    const { nodes, samples } = JSON.parse(text ?? '') as CpuProfile;
    assert.ok(nodes.some(({ callFrame }) => callFrame.functionName === 'burnTime'));
    assert.ok(samples.length > 10);
    assert.notEqual(await profiler.cpu(Promise.resolve()), undefined);
    profiler.close();
  });
});
