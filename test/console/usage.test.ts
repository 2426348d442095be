import assert from 'node:assert/strict';
import { it } from 'node:test';
import { grpcClient, KV } from '../support/clients/grpc-client.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';

it('the NOSPACE banner leads to the picture, a block to its prefix, and a key to its history', async (t) => {
  const member = await ConsoleMember.start(t, ['--quota-backend-bytes=4000000']);
  const client = grpcClient(member.process.endpoint);
  t.after(() => client.close());
  const put = (key: string) => KV.put(client, Buffer.from(key), Buffer.alloc(100_000, 'v'));
  for (const key of ['/app/jobs/a', '/app/users/a', '/app/users/b']) await put(key);
  await assert.rejects(async () => {
    for (;;) await put('/app/jobs/<img src=x>');
  }, /space exceeded/);
  await Visitor.visit(t, member, async (v) => {
    await v.open('keys');
    await v.press(v.role('link', 'See what fills the database'));
    await v.sees('/app/users/*');
    await v.sees('before the NOSPACE alarm');
    await v.isAccessible();
    const block = v.page.locator('.icicle a', { hasText: 'jobs/*' });
    const width = async (part: string) =>
      (await block.locator(`[data-part=${part}]`).boundingBox())?.width ?? 0;
    assert.ok((await width('live')) > 0 && (await width('history')) > 10 * (await width('live')));
    await block.click();
    await v.sees('Outside this prefix');
    await v.seesNo('/app/users/*');
    await v.press(v.role('link', '/app/jobs/<img src=x>').last());
    await v.seesNo('By prefix');
    await v.sees('History');
    assert.match(v.page.url(), /#\/keys\/\/app\/jobs\/%3cimg/i);
  });
});
