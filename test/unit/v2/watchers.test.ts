import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { TreeEvent, Watch } from '../../../src/v2/index.ts';
import { StoredTree } from '../../support/v2/replicas.ts';
import { deletion, setting } from '../../support/v2/requests.ts';

/** Runs `requests`, and returns the events that the watcher receives. */
function eventsFor(
  watched: Pick<Watch, 'path' | 'isRecursive'> & { readonly since?: number },
  ...requests: Parameters<StoredTree['write']>[0][]
): string[] {
  const tree = new StoredTree();
  tree.write(setting('/dir/file'));
  const events: string[] = [];
  const tell = ({ action, node }: TreeEvent): number => events.push(`${action} ${node.path}`);
  tree.replica.watch({ since: 0, ...watched, tell });
  for (const request of requests) tree.write(request);
  return events;
}

describe('watchers', () => {
  it('a file watch sees only that file', () => {
    const watched = { path: '/dir/file', isRecursive: false };
    assert.deepEqual(eventsFor(watched, setting('/dir/other'), setting('/dir/file')), [
      'set /dir/file',
    ]);
  });

  it('200,000 watches on one path all see the deletion of its directory', () => {
    const tree = new StoredTree();
    tree.write(setting('/dir/file'));
    let events = 0;
    for (let count = 0; count < 200_000; count++)
      tree.replica.watch({ since: 0, path: '/dir/file', isRecursive: false, tell: () => events++ });
    tree.write(setting('/dir/file'));
    tree.write(deletion('/dir', { isRecursive: true }));
    assert.equal(events, 400_000);
  });

  it('a directory watch sees descendants only if it is recursive', () => {
    const writes = [setting('/dir/sub/a'), setting('/dirt')];
    assert.deepEqual(eventsFor({ path: '/dir', isRecursive: true }, ...writes), ['set /dir/sub/a']);
    assert.deepEqual(eventsFor({ path: '/dir', isRecursive: false }, ...writes), []);
  });

  it('a directory watch does not see hidden descendants', () => {
    const writes = [setting('/dir/_a'), setting('/dir/_b/c')];
    assert.deepEqual(eventsFor({ path: '/dir', isRecursive: true }, ...writes), []);
    assert.deepEqual(eventsFor({ path: '/dir/_b', isRecursive: true }, ...writes), [
      'set /dir/_b/c',
    ]);
  });

  it('a directory deletion notifies watches on, above and below it exactly once', () => {
    const removal = deletion('/dir', { isRecursive: true });
    for (const path of ['/dir/file', '/dir/none', '/dir', '/']) {
      assert.deepEqual(eventsFor({ path, isRecursive: true }, removal), ['delete /dir'], path);
    }
  });

  it('events before the start index are skipped', () => {
    const watched = { path: '/a', isRecursive: false, since: 6 };
    const writes = [setting('/a'), deletion('/a'), setting('/a')];
    assert.deepEqual(eventsFor(watched, ...writes), ['delete /a', 'set /a']);
  });

  it('unwatch removes the watch, and is idempotent', () => {
    const { replica } = new StoredTree();
    const watch = { path: '/a', isRecursive: false, since: 0, tell: () => undefined };
    replica.watch(watch);
    replica.unwatch(watch);
    replica.unwatch(watch);
    assert.equal(replica.watchers, 0);
  });
});
