import assert from 'node:assert/strict';
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import { quarantine, rehearseQuarantine } from '../../../../src/member/data-dir/quarantine.ts';
import { DataVolumes } from '../../../../src/server/platform/files/data-volumes.ts';
import { NodeFileSystem } from '../../../../src/server/platform/files/node-file-system.ts';
import { quarantineState } from '../../../../src/server/platform/files/quarantine.ts';
import { temporaryFolder } from '../../../support/processes.ts';

/** A file system in which some paths cannot be renamed, as mount points cannot. */
class PinnedFiles extends NodeFileSystem {
  pinned: string[] = [];

  override rename(from: string, to: string): void {
    if (this.pinned.includes(from)) throw new FileError('FILE_IO', { path: from, message: 'busy' });
    super.rename(from, to);
  }
}

function setUp(t: TestContext) {
  const root = temporaryFolder();
  t.after(() => rmSync(root, { recursive: true }));
  const wal = join(root, 'wal');
  const fill = (): void => {
    mkdirSync(wal, { recursive: true });
    for (const name of ['0.wal', '1.wal']) writeFileSync(join(wal, name), name);
  };
  const tree = (): string[] => readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();
  return { root, wal, fill, tree, files: new PinnedFiles() };
}

describe('keeping corrupt and diverged data', () => {
  it('HEAL-I8: a second quarantine -> another name, beside the directory or inside a mount point', (t) => {
    const { wal, fill, tree, files } = setUp(t);
    const paths = [[], [], [wal], [wal]].flatMap((pinned) => {
      files.pinned = pinned;
      fill();
      return quarantine(files, [wal]);
    });
    const names = ['.damaged', '.damaged.2', '/damaged', '/damaged.2'];
    assert.deepEqual(
      paths,
      names.map((name) => wal + name),
    );
    assert.equal(tree().filter((path) => path.endsWith('.wal')).length, 8);
    assert.deepEqual(readdirSync(wal), ['damaged', 'damaged.2']);
  });

  it('FIRST-I5: rehearseQuarantine leaves all files in place, even if one cannot be moved', (t) => {
    const { wal, fill, tree, files } = setUp(t);
    fill();
    const before = tree();
    rehearseQuarantine(files, [wal]);
    files.pinned = [wal];
    rehearseQuarantine(files, [wal]);
    assert.deepEqual(tree(), before);
    files.pinned.push(join(wal, '1.wal'));
    assert.throws(() => rehearseQuarantine(files, [wal]), FileError);
    assert.deepEqual(tree(), before);
  });

  it('HEAL-I8: quarantineState writes a new file each time, and leaves no file if it fails', async (t) => {
    const { root: dataDir, tree } = setUp(t);
    const save = (text: string) =>
      quarantineState(
        { dataDir },
        {
          async *chunks() {
            yield await Promise.resolve(Buffer.from(text));
            if (text === 'broken') throw new TypeError(text);
          },
        },
      );
    await save('first');
    await assert.rejects(save('broken'), /broken/);
    await save('second');
    assert.deepEqual(tree(), ['wrong-state.2.db', 'wrong-state.db']);
    assert.match(readFileSync(join(dataDir, 'wrong-state.db'), 'latin1'), /^first/);
  });

  it('DataVolumes: finds the mount points above the data, and those that are missing', (t) => {
    const { root } = setUp(t);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    writeFileSync(tables.mounted, 'a / ext4\nb /no/my\\040wal xfs\nc /no/my xfs\n');
    writeFileSync(tables.configured, '#x /no xfs\nd /no/data/ xfs\ne /other xfs\nf none swap\n');
    const volumes = new DataVolumes({ dataDir: '/no/data/etcd', walDir: '/no/my wal' }, tables);
    assert.deepEqual(volumes.mountPoints, ['/no/my wal']);
    assert.deepEqual(volumes.unmounted(['/no/my wal', '/gone']), ['/gone', '/no/data']);
  });

  it('DataVolumes: a missing volume above a mounted one counts only for data outside that', (t) => {
    const { root } = setUp(t);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    writeFileSync(tables.mounted, 'a / ext4\nc /no/etcd xfs\n');
    writeFileSync(tables.configured, 'b /no xfs nofail\nc /no/etcd xfs\n');
    const unmounted = (walDir: string) =>
      new DataVolumes({ dataDir: '/no/etcd', walDir }, tables).unmounted([]);
    assert.deepEqual([unmounted(''), unmounted('/no/wal')], [[], ['/no']]);
    writeFileSync(tables.configured, 'b /no xfs nofail\n');
    assert.deepEqual(unmounted(''), [], 'a mount that fstab does not list');
  });

  it('DataVolumes: an entry counts as a prefix of the path as given, or as resolved', (t) => {
    const root = realpathSync(setUp(t).root);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    const [link, volume] = [join(root, 'link'), join(root, 'volume')];
    mkdirSync(volume);
    symlinkSync(volume, link);
    const volumes = new DataVolumes({ dataDir: join(link, 'etcd'), walDir: '' }, tables);
    for (const entry of [link, volume]) {
      writeFileSync(tables.configured, `c ${entry} xfs\n`);
      writeFileSync(tables.mounted, 'a / ext4\n');
      assert.deepEqual(volumes.unmounted([]), [entry]);
      writeFileSync(tables.mounted, `a / ext4\nc ${volume} xfs\n`);
      assert.deepEqual(volumes.unmounted([]), []);
    }
  });

  it('DataVolumes: accesses no path of fstab that the data does not use, since it may hang', (t) => {
    const root = realpathSync(setUp(t).root);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    writeFileSync(tables.mounted, 'a / ext4\nb /share nfs\n');
    writeFileSync(tables.configured, 'b /share nfs\nc /share/below nfs\n');
    const { mock } = t.mock.method(realpathSync, 'native');
    assert.deepEqual(new DataVolumes({ dataDir: root, walDir: '' }, tables).unmounted([]), []);
    assert.ok(mock.callCount() > 0);
    assert.ok(mock.calls.every(({ arguments: [path] }) => String(path).startsWith(root)));
  });
});
