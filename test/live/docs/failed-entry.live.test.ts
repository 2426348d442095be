/** The way out of an entry that no member can apply, as `troubleshooting.md` prints it. */

import { join } from 'node:path';
import { it } from 'node:test';
import { networkSkipReason } from '../../support/faults/switched-network.ts';
import { followGuide } from '../../support/guide.ts';
import { liveSkipReason } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';

const lacking = liveSkipReason('etcdctl');
const skip = lacking === false ? networkSkipReason() : lacking;

/**
 * Writes through all members, and prints the acknowledged keys. Meanwhile it proposes a kind of request
 * that etcd-ts does not know, as a peer that runs a newer etcd could.
 */
const WRITER = `
import { Message, MessageType } from './dist/src/pb/index.js';
const post = (host, path, body) => fetch(\`http://10.0.0.\${host}:2379/v3/\${path}\`, { method: 'POST', body });
const ids = await Promise.all([1, 2].map(async (host) => (await (await post(host, 'maintenance/status', '{}')).json()).header));
const [to, from] = ids.map((header) => BigInt(header.member_id));
const entries = [{ type: 0, index: 0, term: 0, data: Uint8Array.of(0xfa, 0x7f, 0) }];
const propose = () => fetch('http://10.0.0.1:2380/raft', {
  method: 'POST',
  headers: { 'x-etcd-cluster-id': BigInt(ids[0].cluster_id).toString(16), 'x-server-version': '3.7.0', 'x-min-cluster-version': '3.0.0' },
  body: Message.encode(Message.create({ type: MessageType.MsgProp, to, from, entries })),
});
let count = 0;
await Promise.allSettled([1, 2, 3, 1, 2, 3].map(async (host) => {
  for (;;) {
    const key = \`key\${count++}\`;
    if (count === 300) await propose();
    if ((await post(host, 'kv/put', JSON.stringify({ key: btoa(key) }))).ok) console.log(key);
    else return;
  }
}));
`;

const BEFORE = `
start() {
  local name host=0
  for name in a b c; do
    local at=http://10.0.0.$((++host))
    cat >$name.yaml <<END
name: $name
initial-cluster: a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
listen-peer-urls: $at:2380
initial-advertise-peer-urls: $at:2380
listen-client-urls: $at:2379
advertise-client-urls: $at:2379
END
    etcd-ts --config-file $name.yaml 2>$name.log &
  done
}
healthy() { until etcdctl endpoint health --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379; do sleep 0.2; done; }
# The last member may not learn of the commit, and then waits for a leader.
until_failed() {
  until [ $(grep -l 'failed to apply entry [0-9]* (term [0-9]*, unknown request)' ?.log | wc -l) -ge $1 ]; do sleep 0.2; done
  kill $(jobs -pr) || true
  wait
}
start; healthy
cat >writer.mjs <<'END'
${WRITER}
END
node writer.mjs | sort >acknowledged
[ $(wc -l <acknowledged) -ge 290 ]
until_failed 2
rm ?.log; start; until_failed 2
if etcdutl-ts snapshot save wrong.db --data-dir a.etcd --before-entry 99999/2; then exit 1; fi
`;

const AFTER = `
start; healthy
for host in 1 2 3; do
  etcdctl --endpoints 10.0.0.$host:2379 get key --prefix --keys-only | sort >kept
  [ -z "$(comm -23 acknowledged kept)" ]
done
etcdctl --endpoints 10.0.0.1:2379 put new value
`;

it(
  'MIGRATE-I7 three members fail at one entry -> the documented steps lose no acknowledged write',
  { skip },
  () =>
    followGuide(join(ROOT, 'docs', 'troubleshooting.md'), {
      edit: (markdown) => {
        const [section] = /^## All members fail at one entry\n[^]*?(?=^## )/m.exec(markdown) ?? [];
        return `\`\`\`sh\n${BEFORE}\`\`\`\n${section}\`\`\`sh\n${AFTER}\`\`\`\n`;
      },
    }),
);
