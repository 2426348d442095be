/** Makes a tie, and breaks it with the commands of `docs/corruption.md`, as they are printed. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { networkSkipReason } from '../../support/faults/switched-network.ts';
import { followGuide, stepsOf } from '../../support/guide.ts';
import { liveSkipReason } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';

const lacking = liveSkipReason('etcdctl', 'etcdutl');
const skip = lacking === false ? networkSkipReason() : lacking;

/**
 * `a` alone is restored from a snapshot, and applies the put of `k` a second time. Its mod revision
 * is then 3 instead of 2. `c` is down, so no quorum decides.
 */
const TIE = `
cluster=a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
declare -A hosts=([a]=10.0.0.1 [b]=10.0.0.2 [c]=10.0.0.3) pids
start() {
  local host=\${hosts[$1]}
  etcd-ts --name $1 --data-dir $1.etcd --initial-cluster $cluster \\
    --listen-peer-urls http://$host:2380 --initial-advertise-peer-urls http://$host:2380 \\
    --listen-client-urls http://$host:2379 --advertise-client-urls http://$host:2379 \\
    --quota-backend-bytes 5000000 --snapshot-count 50 --snapshot-catchup-entries 50 2>$1.log &
  pids[$1]=$!
}
stop() { kill -$2 \${pids[$1]}; wait \${pids[$1]} || true; }
at() { etcdctl --endpoints \${hosts[$1]}:2379 "\${@:2}"; }
lead() { # name, endpoints
  until etcdctl --endpoints $2 move-leader $(at b member list | grep ", $1, " | cut -d, -f1); do sleep 0.2; done
}
reports() { until [[ $(curl -s \${hosts[$1]}:2379/health) = *"$2"* ]]; do sleep 0.2; done; }
has_right_data() { # name, the reason that its health gives
  reports $1 "\\"health\\":\\"true\\",\\"reason\\":\\"$2\\""
  [[ $(at $1 get k -w json) = *'"mod_revision":2,'* ]]
}

for name in a b c; do start $name; done
for name in a b c; do reports $name '"health":"true"'; done
lead a 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
at b put k v
stop a KILL
at b snapshot save b.db
rm -r a.etcd
etcdutl snapshot restore b.db --data-dir a.etcd --name a --initial-cluster $cluster \\
  --initial-advertise-peer-urls http://10.0.0.1:2380
until at c del other; do sleep 0.2; done
stop c TERM
start a
for name in a b; do reports $name 'state differs from'; done
`;

/** `a` has started into the tie. It can lead only if it serves, as it does if 0.12.0 has stored that tie. */
const A_SERVES_AND_LEADS = `
stop a TERM
sed -i 's/"hasStartedIntoTie":true,//' a.etcd/member/provenance.json
start a
reports a '"health":"true"'
lead a 10.0.0.1:2379,10.0.0.2:2379
`;
const C_IS_LOST = 'systemctl() { :; }';
/** Entries that change nothing, but whose replay could exceed the quota of `c`. */
const C_NEEDS_SNAPSHOT = `
for count in {1..150}; do printf '\\n\\nput large %050000d\\n\\n' 0 | at b txn >/dev/null; done
systemctl() { start c; until grep -q 'withholding a snapshot' a.log; do sleep 0.2; done; }
`;

interface Scenario {
  readonly before: readonly string[];
  /** Chooses among the page's blocks, as its text tells the operator to. */
  readonly choose?: (blocks: string[]) => string[];
  readonly after: string;
}

function breakTie({ before, choose = (blocks) => blocks, after }: Scenario): Promise<void> {
  const edit = (markdown: string): string => {
    const [section = ''] = /^## Breaking a tie\n.*?^## /ms.exec(markdown) ?? assert.fail();
    const printed = choose(stepsOf(section).map(({ commands }) => commands));
    // One block: between blocks, the guide's runner would wait for a member that cannot serve yet.
    return `\`\`\`sh\nset -Ex\n${[TIE, ...before, ...printed, after].join('\n')}\n\`\`\`\n`;
  };
  return followGuide(join(ROOT, 'docs', 'corruption.md'), { edit });
}

describe('breaking a tie', { skip, concurrency: 2 }, () => {
  for (const serves of [true, false]) {
    it(`c is lost, and a ${serves ? 'leads' : 'rejects clients'} -> only b remains, with its data`, () =>
      breakTie({
        before: [serves ? A_SERVES_AND_LEADS : '', C_IS_LOST],
        choose: (blocks) =>
          blocks.map((block) =>
            block.includes('etcdutl-ts diff') ? `{ ${block} } >printed` : block,
          ),
        after: `
          for endpoint in 10.0.0.${serves ? '{1,2}' : '2'}:2379; do etcdutl-ts snapshot status $endpoint.db; done
          grep '10.0.0.1:2379: modified at 3' printed
          grep '10.0.0.2:2379: modified at 2' printed
          [ -z "$(find 10.0.0.*:2379.db -perm /077)" ]
          [ $(at b member list | wc -l) = 1 ]
          wait \${pids[a]}
          has_right_data b`,
      }));
  }

  it('c catches up from the raft log -> step 2 shows that a is outvoted', () =>
    breakTie({
      before: [A_SERVES_AND_LEADS, `systemctl() { start c; reports a 'that of a quorum'; }`],
      choose: (blocks) => [...blocks.slice(0, 2), `{ ${blocks[2]} } >status`],
      after: `
        grep '^10.0.0.1.*state differs from that of a quorum' status
        has_right_data c "this member's state differs from that of a"`,
    }));

  it('the wrong leader withholds a snapshot from c -> c gets the data of b', () =>
    breakTie({
      before: [A_SERVES_AND_LEADS, C_NEEDS_SNAPSHOT],
      choose: (blocks) => blocks.filter((block) => block !== 'remove c\n'),
      after: `
        [ $(at b member list | wc -l) = 2 ]
        has_right_data b
        has_right_data c`,
    }));
});
