/** Runs the commands of the guides in `docs/guide`, and checks the output that they show. */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { pythonSkipReason } from '../../support/clients/python-client.ts';
import { networkSkipReason } from '../../support/faults/switched-network.ts';
import { followGuide, type GuideOptions, looksLike, stepsOf } from '../../support/guide.ts';
import { liveSkipReason } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { V2_ETCDCTL, V2_ETCDCTL_SKIP } from '../../support/v2/etcdctl.ts';

const FOLDER = join(ROOT, 'docs', 'guide');

describe('expected output in guides', () => {
  it('`…` is a wildcard, and all other text matches literally', () => {
    assert.ok(looksLike('took = 3ms\nand (more) \n', 'took = …\nand (more)\n'));
    assert.ok(!looksLike('took = 3ms\nand less\n', 'took = …\nand (more)\n'));
    assert.ok(!looksLike('more than that', 'more'));
  });

  it("a code block without a language is the previous block's expected output", () => {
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
  'v2.md': { etcdctl: V2_ETCDCTL },
};
const SKIPS: Readonly<Record<string, string | false>> = {
  'v2.md': V2_ETCDCTL_SKIP,
  'grpc-proxy.md': pythonSkipReason('etcd3'),
};

// A guide spends most of its time waiting for elections, lease expiry and timeouts.
describe('guides', { skip, concurrency: 3 }, () => {
  for (const name of readdirSync(FOLDER).filter((file) => file.endsWith('.md'))) {
    // It needs three machines: see `migration-guide.live.test.ts` and `procedures.live.test.ts`.
    if (name === 'migrate.md') continue;
    it(name, { skip: SKIPS[name] ?? false }, () => followGuide(join(FOLDER, name), OPTIONS[name]));
  }
});
