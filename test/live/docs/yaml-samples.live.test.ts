/** Validates every YAML block in the documentation. Those in guides are tested with the guides. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { readLimits } from '../../../src/member/config/limits-file.ts';
import { freePort, MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';

const pages = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.md'))
  // Its sample needs three members and certificates, so it runs with the guides.
  .filter((path) => path !== 'production.md')
  .map((path) => join('docs', path));

const samples = ['README.md', ...pages].flatMap((page) =>
  [...readFileSync(join(ROOT, page), 'utf8').matchAll(/^```ya?ml\n(.*?)^```/gms)].map(
    ([, text = '']) => ({ page, text }),
  ),
);

/** Starts a member whose configuration file is `sample` plus its addresses, for `use`. */
async function withMember(sample: string, use: (member: MemberProcess) => Promise<void> | void) {
  const [folder, clientPort, peerPort] = [temporaryFolder(), await freePort(), await freePort()];
  const [client, peer] = [`http://127.0.0.1:${clientPort}`, `http://127.0.0.1:${peerPort}`];
  const place = [
    `data-dir: ${folder}/data`,
    `listen-client-urls: ${client}`,
    `advertise-client-urls: ${client}`,
    `listen-peer-urls: ${peer}`,
    `initial-advertise-peer-urls: ${peer}`,
    `initial-cluster: default=${peer}`,
  ];
  writeFileSync(`${folder}/etcd.yml`, `${place.join('\n')}\n${sample}`);
  const flags = [`--config-file=${folder}/etcd.yml`];
  const member = await MemberProcess.launch({ kind: 'etcd-ts', folder, clientPort, flags });
  try {
    await member.untilServing();
    await use(member);
  } finally {
    await member.dispose();
  }
}

async function probe(probes: Record<string, { httpGet: { path: string } }>): Promise<void> {
  await withMember('', async ({ endpoint }) => {
    for (const { httpGet } of Object.values(probes)) {
      assert.equal((await fetch(`http://${endpoint}${httpGet.path}`)).status, 200, httpGet.path);
    }
  });
}

describe('YAML samples', () => {
  it('the docs contain at least three', () => assert.ok(samples.length >= 3));

  for (const { page, text } of samples) {
    it(`${page}: ${text.split(':', 1)[0]}`, async () => {
      const sample = parse(text);
      if ('limits' in sample) assert.notDeepEqual(await readLimits(Buffer.from(text)), []);
      else if ('livenessProbe' in sample) await probe(sample);
      // Patroni's own file; `npm run test:patroni` runs Patroni.
      else if ('etcd3' in sample)
        for (const host of sample.etcd3.hosts) assert.match(host, /:2379$/);
      // kubeadm's configuration; `npm run test:kubernetes` gives it to kubeadm.
      else if ('etcd' in sample) assert.deepEqual(Object.keys(sample.etcd), ['local']);
      else await withMember(text, ({ log }) => assert.doesNotMatch(log, /unknown key/));
    });
  }
});
