/** `npm run test:containers`: the commands of `docs/upgrading.md`, on a cluster that the previous release's Compose files started. */

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { describe, it } from 'node:test';
import { cluster, docker, PROJECT, prepareCheckout, SKIP, typed } from '../support/containers.ts';
import { temporaryFolder } from '../support/processes.ts';
import { ROOT } from '../support/project.ts';
import { PREVIOUS, printed, sectionOf, versionOf } from '../support/releases.ts';

const MEMBERS = ['a', 'b', 'c'];

describe('Compose', { skip: SKIP }, () => {
  it('an upgrade replaces one member at a time, and keeps the data, TLS and the published address', async (t) => {
    const folder = temporaryFolder();
    const files = ['compose.yaml', 'compose.tls.yaml'];
    const { compose, inside, inspect, healthy, assertNoRestarts } = cluster(files, folder);
    t.after(async () => {
      await compose('kill');
      await compose('down', '--volumes');
      rmSync(folder, { recursive: true });
    });
    await prepareCheckout(folder, PREVIOUS);
    const section = sectionOf(PREVIOUS, 'docs/containers.md', 'Three members');
    const [start] = /^contrib\/tls.*\n.*/m.exec(section) ?? assert.fail();
    // All interfaces, which is not the default.
    await typed(`export PUBLISH_IP=; ${start} --detach`, folder);
    await healthy(...MEMBERS);
    await inside('a', 'put', 'greeting', 'hello');
    await inside('a', 'user', 'add', 'root:secret');
    await inside('a', 'user', 'grant-role', 'root', 'root');
    await inside('a', 'auth', 'enable');

    await prepareCheckout(folder);
    const upgrade = printed(ROOT, 'docs/upgrading.md', 'Compose');
    const screen = await typed(`export ETCDCTL_USER=root:secret\n${upgrade}`, folder);
    assert.equal(screen.split(`Git SHA: etcd-ts-${versionOf(ROOT)}`).length, 1 + MEMBERS.length);
    const image = await docker('image', 'inspect', '--format={{.Id}}', 'etcd-ts');
    assert.equal(await inspect('{{.Image}}'), image.repeat(MEMBERS.length));
    for (const member of MEMBERS) {
      assert.match(await inside(member, '--user=root:secret', 'get', 'greeting'), /hello/);
      assert.match(await compose('port', member, '2379'), /^0\.0\.0\.0:/);
    }
    await assertNoRestarts();
    assert.deepEqual(
      screen
        .match(new RegExp(`(?<=${PROJECT}-)[abc](?=-1.*Started)|is healthy`, 'g'))
        ?.filter((text, at, all) => text !== all[at - 1]),
      ['is healthy', 'a', 'is healthy', 'b', 'is healthy', 'c', 'is healthy'],
    );
  });
});
