/** A real kube-apiserver on a member that limits the size of its events. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { it } from 'node:test';
import { KVService, MaintenanceService } from '../../src/pb/index.ts';
import { Session } from '../../src/server/client/session.ts';
import { ApiServer, kubernetesSkipReason } from '../support/kubernetes/api-server.ts';
import { MemberProcess, temporaryFolder } from '../support/processes.ts';

const NAMESPACE = '/api/v1/namespaces/default';

it('a flood of events fills only its quota; other objects are written, and a clean-up makes room', {
  skip: kubernetesSkipReason(),
}, async (t) => {
  const folder = temporaryFolder();
  t.after(() => rmSync(folder, { recursive: true }));
  const file = `${folder}/limits.yml`;
  writeFileSync(file, 'limits: [{name: events, prefix: /registry/events/, max-bytes: 100kB}]');
  const member = await MemberProcess.start({ kind: 'etcd-ts', flags: [`--limits-file=${file}`] });
  t.after(() => member.dispose());
  const api = await ApiServer.start({ flags: [`--etcd-servers=http://${member.endpoint}`] });
  t.after(() => api.dispose());
  const endpoints = [member.endpoint];
  const etcd = new Session({ endpoints, user: undefined, dialTimeoutMs: 5000, timeoutMs: 30_000 });
  t.after(() => etcd.close());
  const report = (name: string) =>
    api.request('POST', `${NAMESPACE}/events`, {
      metadata: { name },
      involvedObject: { namespace: 'default' },
      message: 'm'.repeat(1000),
    });

  let [count, response] = [0, await report('first')];
  while (response.status === 201 && count < 200) response = await report(`e${count++}`);
  assert.ok(count > 50 && count < 100, `${count} events`);
  assert.match(response.body, /prefix quota reached: events uses \d+ of 100000 bytes/);

  const other = await api.request('POST', `${NAMESPACE}/configmaps`, { metadata: { name: 'c' } });
  assert.equal(other.status, 201, other.body);
  assert.equal((await api.request('GET', '/readyz')).status, 200);
  assert.deepEqual((await etcd.call(MaintenanceService.methods.Alarm, {})).alarms, []);

  assert.equal((await api.request('DELETE', `${NAMESPACE}/events`)).status, 200);
  const { header } = await etcd.call(KVService.methods.Range, { key: Buffer.from('k') });
  await etcd.call(KVService.methods.Compact, { revision: header?.revision ?? 0, physical: true });
  assert.equal((await report('again')).status, 201);
});
