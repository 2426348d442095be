/** Every guide of `docs/guide` does what it says. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { followGuide, type GuideOptions, looksLike, stepsOf } from '../support/guide.ts';
import { etcdLine, liveSkipReason, ROOT } from '../support/processes.ts';
import { networkSkipReason } from '../support/switched-network.ts';
import { V2_ETCDCTL, V2_ETCDCTL_SKIP } from '../support/v2/etcdctl.ts';

const FOLDER = join(ROOT, 'docs', 'guide');

describe('what guides show', () => {
  it('`…` stands for anything, all else for itself', () => {
    assert.ok(looksLike('took = 3ms\nand (more) \n', 'took = …\nand (more)\n'));
    assert.ok(!looksLike('took = 3ms\nand less\n', 'took = …\nand (more)\n'));
    assert.ok(!looksLike('more than that', 'more'));
  });

  it('a block without a language is the output of the one before', () => {
    const steps = stepsOf(
      '# A\n\n```sh\nls\n```\n\n```\nx\n```\n\n```ts\nno\n```\n```sh\ncd\n```\n',
    );
    assert.deepEqual(steps, [
      { commands: 'ls\n', line: 3, output: 'x\n' },
      { commands: 'cd\n', line: 14, output: undefined },
    ]);
  });
});

const lacking = liveSkipReason('etcd', 'etcdctl');
const skip = lacking === false ? networkSkipReason() : lacking;

const OPTIONS: Readonly<Record<string, GuideOptions>> = {
  // The members end up as the installed etcd, for which the guide shows 3.5.
  'migrate.md': { edit: (markdown) => markdown.replaceAll(':2379, 3.5…', `:2379, ${etcdLine()}…`) },
  'v2.md': { etcdctl: V2_ETCDCTL },
};

/**
 * Makes a guide of `docs/production.md`: before its commands, three members start from its
 * configuration file, with the absolute paths moved into the working directory.
 */
function withProductionMembers(page: string): string {
  const markdown = page.replaceAll(/ \/(?=etc\/|var\/|mnt\/)/g, ' ');
  const [, configuration] = /^```yaml\n(.*?)^```/ms.exec(markdown) ?? assert.fail('no YAML');
  const start = `
contrib/tls/make-certificates etc/etcd/pki member=IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3 root=DNS:root
mv etc/etcd/pki/root.* .
echo secret >etc/etcd/root-password
cat >etcd.yaml <<'END'
${configuration}END
for member in a1 b2 c3; do
  sed -e "s/^name: a/name: \${member:0:1}/" -e "/^data-dir/s/$/-$member/" \\
    -e "/-urls:/s/10.0.0.1/10.0.0.\${member:1}/" etcd.yaml >$member.yaml
  etcd-ts --config-file $member.yaml 2>$member.log &
done
`;
  const checks = `
until grep -q 'verified a snapshot' *.log; do sleep 0.2; done
etcdutl-ts restore --backup-url mnt/backups/etcd --trial
etcdctl --endpoints https://10.0.0.1:2379 "\${tls[@]}" auth status | grep 'Status: true'
curl --silent --fail http://10.0.0.1:2381/readyz
if curl --silent "\${tls[@]}" https://10.0.0.1:2380/version; then exit 1; fi
if grep 'unknown key' *.log; then exit 1; fi
`;
  const withStart = markdown.replace('```sh\n', (fence) => fence + start);
  return `${withStart}\`\`\`sh${checks}\`\`\`\n`;
}

// A guide spends most of its time waiting for elections, lease expiry and timeouts.
describe('guides', { skip, concurrency: 3 }, () => {
  for (const name of readdirSync(FOLDER).filter((file) => file.endsWith('.md'))) {
    it(name, { skip: name === 'v2.md' && V2_ETCDCTL_SKIP }, () =>
      followGuide(join(FOLDER, name), OPTIONS[name]),
    );
  }

  it('production.md', () =>
    followGuide(join(ROOT, 'docs', 'production.md'), { edit: withProductionMembers }));
});
