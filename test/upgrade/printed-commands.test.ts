/** The commands of `docs/upgrading.md` under systemd, after the installation that the previous release printed. */

import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { copyDocuments } from '../../tools/release/documents.ts';
import { freePort, run, temporaryFolder } from '../support/processes.ts';
import { ROOT } from '../support/project.ts';
import { PREVIOUS, printed, sectionOf, versionOf } from '../support/releases.ts';
import { SystemdMachine, systemdSkipReason } from '../support/systemd/systemd-machine.ts';

const [INSTALL, UPGRADE] = ['docs/install.md', 'docs/upgrading.md'];
const NAMES = ['etcd', 'etcd-ts', 'etcdutl', 'etcdutl-ts'];
/** Where a unit can read the two checkouts. */
const MOUNTED = { previous: '/opt/previous', current: '/usr/local/bin/etcd-ts.d' } as const;
const PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin/node.d/bin';

interface Host {
  /** The working directory of `sh`. */
  readonly downloads: string;
  /** Runs commands as root, as a shell does that they are pasted into. The last must succeed. */
  readonly sh: (script: string) => Promise<string>;
}

/** A machine with the previous release's unit, and no program of etcd or etcd-ts. */
async function boot(t: TestContext): Promise<Host> {
  const downloads = temporaryFolder();
  const [client, peer] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const unit = join(PREVIOUS, 'contrib/systemd/etcd-ts.service');
  const machine = await SystemdMachine.boot({
    'etc/systemd/system/etcd-ts.service': { copy: unit },
    'etc/default/etcd-ts': [
      `ETCD_LISTEN_PEER_URLS=http://${peer}`,
      `ETCD_LISTEN_CLIENT_URLS=http://${client}`,
      `ETCD_ADVERTISE_CLIENT_URLS=http://${client}`,
    ].join('\n'),
  });
  t.after(() => machine.dispose().then(() => rmSync(downloads, { recursive: true })));
  const sh = async (script: string): Promise<string> => {
    const session = `cd ${downloads}; PATH=${PATH}\n${script.replaceAll('127.0.0.1:2379', client)}`;
    const env = { npm_config_prefix: '/usr/local', no_proxy: '127.0.0.1' };
    const args = [...machine.entry, 'bash', '-c', session];
    const { code, stdout, stderr } = await run('nsenter', args, { env, timeoutMs: 300_000 });
    assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
    return stdout.trim();
  };
  await sh(`set -e; chmod a+rx ${PREVIOUS}; mkdir /run/previous; mount --bind ${PREVIOUS} /run/previous
    mount -t tmpfs tmpfs /opt; mount -t tmpfs tmpfs /usr/local/lib
    mkdir ${MOUNTED.previous}; mount --bind /run/previous ${MOUNTED.previous}
    rm -f /usr/local/bin/{${NAMES.join()}}`);
  return { downloads, sh };
}

/** Scripts stand in for the executable, which takes minutes to build. `test/release` tests it. */
async function downloadArchive({ downloads, sh }: Host, release: keyof typeof MOUNTED) {
  const checkout = release === 'previous' ? PREVIOUS : ROOT;
  const name = `etcd-ts-${versionOf(checkout)}-linux-amd64`;
  mkdirSync(join(downloads, name));
  if (release === 'current') copyDocuments(ROOT, join(downloads, name));
  for (const command of NAMES) {
    const program = `${MOUNTED[release]}/dist/bin/${command.replace('-ts', '')}-ts.js`;
    const script = `#!/bin/sh\nexec node ${program} "$@"\n`;
    writeFileSync(join(downloads, name, command), script, { mode: 0o755 });
  }
  await sh(`tar -czf ${name}.tar.gz ${name} && rm -r ${name} &&
    sha256sum ${name}.tar.gz | sed 'p; s/amd64/arm64/' >SHA256SUMS`);
}

async function startWithData({ sh }: Host): Promise<void> {
  await sh(`systemctl start etcd-ts &&
    curl -sf http://127.0.0.1:2379/v3/kv/put -d '{"key":"YQ==","value":"Yg=="}'`);
}

async function restartAndVerify({ sh }: Host): Promise<void> {
  await sh(printed(ROOT, UPGRADE, 'Restart the member'));
  const version = await sh(printed(ROOT, UPGRADE, 'Which version is running'));
  assert.equal(version, `etcd_ts_build_info{version="${versionOf(ROOT)}"} 1`);
  assert.match(await sh(`curl -s http://127.0.0.1:2379/v3/kv/range -d '{"key":"YQ=="}'`), /Yg==/);
  const manual = await sh('systemctl show --value -p Documentation etcd-ts');
  assert.match(await sh(`cat ${manual.replace('file:', '')}`), /^# Documentation/);
}

describe('an upgrade that is typed as printed', { skip: systemdSkipReason() }, () => {
  for (const page of [UPGRADE, INSTALL]) {
    it(`the executable, by ${page} -> all links and the member have the new version`, async (t) => {
      const host = await boot(t);
      const { sh } = host;
      await downloadArchive(host, 'previous');
      await sh(`sed -i /arm64/d SHA256SUMS\n${printed(PREVIOUS, INSTALL, 'The executable')}`);
      // Only the page on upgrades also repairs links into a release's own directory.
      const linked = page === UPGRADE ? '/opt/etcd-ts-*' : '/opt/etcd-ts';
      await sh(`ln -sf ${linked}/{etcd,etcdutl} /usr/local/bin/`);
      await startWithData(host);
      const upgrade = printed(ROOT, page, 'The executable');
      const programs = `cat /usr/local/bin/{${NAMES.join()}} | grep -o 'node /.*/dist' | uniq`;

      await sh(`rm *.tar.gz\n${upgrade}\ntrue`);
      assert.equal(await sh(programs), `node ${MOUNTED.previous}/dist`, 'without the archive');

      await downloadArchive(host, 'current');
      await sh(upgrade);
      assert.equal(await sh(programs), `node ${MOUNTED.current}/dist`);
      await restartAndVerify(host);

      await sh(`cd /usr/local/bin; rm etcd; echo own >etcd; ln -sf /usr/bin/etcdutl etcdutl`);
      await sh(upgrade);
      const ofEtcd = await sh('cd /usr/local/bin; cat etcd; readlink etcdutl');
      assert.equal(ofEtcd, 'own\n/usr/bin/etcdutl');
    });
  }

  it('the npm package -> the member has the new version', async (t) => {
    const host = await boot(t);
    const { sh } = host;
    const install = /npm install --global [^`]*/.exec(
      sectionOf(PREVIOUS, INSTALL, 'The npm package'),
    );
    await sh(`npm pack --ignore-scripts ${MOUNTED.previous} && ${install?.[0] ?? assert.fail()}`);
    await startWithData(host);
    await sh(`npm pack --ignore-scripts ${MOUNTED.current}`);
    await sh(printed(ROOT, UPGRADE, 'The npm package'));
    await restartAndVerify(host);
  });
});
