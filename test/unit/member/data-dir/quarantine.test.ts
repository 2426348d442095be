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

  it('HEAL-I9: rehearseQuarantine leaves all files in place, even if one cannot be moved', (t) => {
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
    assert.deepEqual(unmounted(''), ['/no'], 'a mount that fstab does not list');
  });

  it('DataVolumes: fstab may name the mounted volume through a symbolic link', (t) => {
    const root = realpathSync(setUp(t).root);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    const dataDir = join(root, 'etcd');
    symlinkSync(root, join(root, 'link'));
    writeFileSync(tables.mounted, `a / ext4\nc ${dataDir} xfs\n`);
    writeFileSync(tables.configured, `b ${root} xfs nofail\nc ${root}/link/etcd xfs\n`);
    assert.deepEqual(new DataVolumes({ dataDir, walDir: '' }, tables).unmounted([]), []);
  });

  it('DataVolumes: does not access a mounted volume, which may hang', (t) => {
    const { root } = setUp(t);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    // The link reveals an access, since it resolves to a directory that is not mounted.
    const share = join(root, 'share');
    symlinkSync(root, share);
    const volumes = new DataVolumes({ dataDir: join(root, 'etcd'), walDir: '' }, tables);
    writeFileSync(tables.configured, `nas:/x ${share} nfs\n`);
    writeFileSync(tables.mounted, 'a / ext4\n');
    assert.deepEqual(volumes.unmounted([]), [realpathSync(root)]);
    symlinkSync('.', join(root, 'parent'));
    symlinkSync('share', join(root, 'alias'));
    writeFileSync(tables.mounted, `a / ext4\nnas:/x ${realpathSync(root)}/share nfs\n`);
    for (const name of ['share', 'parent/share', 'alias']) {
      writeFileSync(tables.configured, `nas:/x ${root}/${name} nfs\n`);
      assert.deepEqual(volumes.unmounted([]), [], name);
    }
  });

  it('DataVolumes: reads a link on a network share only if the path to the data crosses it', (t) => {
    const root = realpathSync(setUp(t).root);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    mkdirSync(join(root, 'share'));
    symlinkSync('../volume', join(root, 'share/sub'));
    symlinkSync('share/sub', join(root, 'into'));
    writeFileSync(tables.mounted, `a / ext4\nnas:/x ${root}/share nfs\n`);
    const unmounted = (path: string) =>
      new DataVolumes({ dataDir: join(root, path, 'etcd'), walDir: '' }, tables).unmounted([]);
    for (const name of ['share/sub', 'into']) {
      writeFileSync(tables.configured, `b ${root}/${name} xfs\n`);
      assert.deepEqual(unmounted('volume'), [], name);
      assert.deepEqual(unmounted('into'), [`${root}/volume`], name);
    }
  });

  it('DataVolumes: reads a link on a local volume that the data does not use', (t) => {
    const root = realpathSync(setUp(t).root);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    mkdirSync(join(root, 'var'));
    symlinkSync('../data', join(root, 'var/etcd'));
    writeFileSync(tables.configured, `c ${root}/var/etcd xfs\n`);
    const volumes = new DataVolumes({ dataDir: join(root, 'data'), walDir: '' }, tables);
    const unmounted = (stack: string) => {
      const rows = stack.split(' ').map((type) => `b ${root}/var ${type} rw 0 0\n`);
      writeFileSync(tables.mounted, `a / ext4 rw 0 0\n${rows.join('')}`);
      return volumes.unmounted([]);
    };
    for (const stack of ['ext4', 'xfs', 'btrfs', 'zfs', 'tmpfs', 'autofs xfs'])
      assert.deepEqual(unmounted(stack), [`${root}/data`], stack);
    for (const stack of ['autofs', 'overlay', 'xfs nfs4'])
      assert.deepEqual(unmounted(stack), [], stack);
  });

  it('DataVolumes: follows member/wal to its volume through as many links as Linux does', (t) => {
    const root = realpathSync(setUp(t).root);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    mkdirSync(join(root, 'member'));
    symlinkSync('../1', join(root, 'member/wal'));
    for (let link = 1; link < 40; link++) symlinkSync(`${link + 1}`, join(root, `${link}`));
    writeFileSync(tables.mounted, `a / ext4\nb ${root}/40 xfs\n`);
    const volumes = new DataVolumes({ dataDir: root, walDir: '' }, tables);
    assert.deepEqual(volumes.mountPoints, [`${root}/40`]);
  });

  it('DataVolumes: `..` in a link applies after the link in front of it', (t) => {
    const root = realpathSync(setUp(t).root);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    symlinkSync('volume/a', join(root, 'first'));
    symlinkSync('first/../etcd', join(root, 'second'));
    writeFileSync(tables.mounted, `a / ext4\nb ${root}/volume xfs\n`);
    const volumes = new DataVolumes({ dataDir: join(root, 'second'), walDir: '' }, tables);
    assert.deepEqual(volumes.mountPoints, [`${root}/volume`]);
  });

  it('DataVolumes: a cycle of symbolic links in fstab -> still finds a missing volume', (t) => {
    const { root } = setUp(t);
    const tables = { mounted: join(root, 'mounts'), configured: join(root, 'fstab') };
    symlinkSync(`cycle/../cycle${'/a'.repeat(400)}`, join(root, 'cycle'));
    writeFileSync(tables.mounted, 'a / ext4\n');
    writeFileSync(tables.configured, `b ${root}/cycle xfs\nc /no xfs\n`);
    const volumes = new DataVolumes({ dataDir: '/no/etcd', walDir: '' }, tables);
    assert.deepEqual(volumes.unmounted([]), ['/no']);
  });
});
