import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { it } from 'node:test';
import { fill } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { temporaryFolder } from '../support/processes.ts';

const rules = (keys: number): string => `limits:
  - { name: settings, prefix: /config/, max-keys: ${keys} }
  - { name: reports, prefix: /reports/, max-bytes: 100kB }
  - { name: each user, user: "*", max-leases: 5 }
`;

it('the rows follow writes, rejections and a new file, and a user sees only its part', async (t) => {
  const folder = temporaryFolder();
  t.after(() => rmSync(folder, { recursive: true }));
  const file = `${folder}/limits.yml`;
  writeFileSync(file, rules(3));
  const member = await ConsoleMember.start(t, [`--limits-file=${file}`]);
  await fill(member.api);
  await Visitor.visit(t, member, async (v) => {
    const rowsAre = (...expected: string[]) => v.seesRows('tbody tr', ...expected);
    await v.open('limits');
    await rowsAre(
      'settings prefix: /config/ max-keys 2 of 3 67% 0 m1',
      'reports prefix: /reports/ max-bytes 0 B of 100 kB 0% 0 m1',
      'each user user: * max-leases 0 of 5 0% 0 m1',
    );
    await member.api('kv/put', { key: '/config/third', value: 'v' });
    await assert.rejects(member.api('kv/put', { key: '/config/fourth', value: 'v' }), /quota/);
    for (const letter of 'ab')
      await member.api('kv/put', { key: '/reports/r', value: letter.repeat(39_980) });
    await rowsAre(
      'settings prefix: /config/ max-keys 3 of 3 100% 1 m1',
      'reports prefix: /reports/ max-bytes 80 kB of 100 kB 80% 40 kB of it is history, which a compaction removes 0 m1',
      'each user user: * max-leases 0 of 5 0% 0 m1',
    );
    await v.isAccessible();

    writeFileSync(file, rules(30));
    await v.sees('3 of 30');
    await member.api('kv/deleterange', { key: '/config/third' });
    writeFileSync(file, rules(30).replace(/.*reports.*\n/, ''));
    await rowsAre(
      'settings prefix: /config/ max-keys 2 of 30 7% 1 m1',
      'each user user: * max-leases 0 of 5 0% 0 m1',
    );
    await member.enableAuth();
    for (const user of ['monitor', 'checkout', 'checkout'])
      await (await member.apiOf(user))('lease/grant', { TTL: 600 });
    await v.logIn('monitor');
    await rowsAre(
      'settings prefix: /config/ max-keys 2 of 30 7% 1 m1',
      'each user user: * max-leases 1 of 5 20% hidden m1',
    );
    await v.isAccessible();
  });
});
