// run: long

import { join } from 'node:path';
import { describe, it } from 'node:test';
import { networkSkipReason } from '../../support/faults/switched-network.ts';
import { followGuide } from '../../support/guide.ts';
import { etcdLine, liveSkipReason } from '../../support/processes.ts';
import { commandsOf, productionMachines } from '../../support/production-machines.ts';
/** The manual's procedures, one after another, with its production configuration: mTLS and authentication. */
import { ROOT } from '../../support/project.ts';

const lacking = liveSkipReason('etcd', 'etcdctl', 'etcdutl');
const skip = lacking === false ? networkSkipReason() : lacking;

const step = (heading: string): string => commandsOf('guide/migrate.md', heading);
const COMPARE = step('4. Compare the hashes');

/** `check A B C` verifies the members' programs, all earlier writes, one more, and that auth is on. */
const CHECK = `
writes=0
check() {
  healthy
  local host
  for host in "\${hosts[@]}"; do
    local program=etcd
    if [[ $(readlink /proc/$(cat $host/pid)/exe) = */node ]]; then program=etcd-ts; fi
    [ $program = $1 ]
    shift
  done
  etcdctl put key$((++writes)) value
  [ $(etcdctl get key --prefix --keys-only | grep -c key) = $writes ]
  etcdctl auth status | grep 'Status: true'
  healthy
  [ $({ ${COMPARE} } | cut -d, -f2 | uniq -c | awk '{ print $1 }') = 3 ]
}
has_version() {
  curl --silent --cacert ca.crt --cert root.crt --key root.key https://10.0.0.1:2379/version |
    grep "etcdcluster.:.$1.0.,.storage.:.$1"
}
`;

const START_ETCD = `
sed -i 's/state: existing/state: new/' 10.*/etc/etcd/etcd.yaml
for host in "\${hosts[@]}"; do start $host etcd; done
healthy
sed -i 's/state: new/state: existing/' 10.*/etc/etcd/etcd.yaml
etcdctl user add root:secret
etcdctl user grant-role root root
etcdctl auth enable
check etcd etcd etcd
`;
const PREPARE = [
  START_ETCD,
  step('1. Save a snapshot'),
  step('2. Set the trial period, and do a dry run'),
];
const ALL_MIGRATED = 'check etcd-ts etcd-ts etcd-ts';
const ALL_BACK = 'check etcd etcd etcd';

function follow(...blocks: string[]): Promise<void> {
  const variables = step('Migrate from etcd, and roll back').replace(
    'old=3.5',
    `old=${etcdLine()}`,
  );
  const timeouts = 'export ETCDCTL_DIAL_TIMEOUT=5s ETCDCTL_COMMAND_TIMEOUT=10s';
  const all = [productionMachines(), variables, timeouts, CHECK, ...blocks];
  const edit = (): string =>
    all.map((block) => `\`\`\`sh\nset -Ex\n${block}\n{ set +x; } 2>/dev/null\n\`\`\`\n`).join('');
  return followGuide(join(ROOT, 'docs', 'guide', 'migrate.md'), { edit });
}

describe('procedures with the production configuration', { skip, concurrency: 3 }, () => {
  it('trial: rolls back one member, then all after kill -9; old etcdutl restores a snapshot', () =>
    follow(
      ...PREPARE,
      step('3. Migrate one follower'),
      'check etcd-ts etcd etcd',
      step('Roll back during the trial'),
      ALL_BACK,
      step('3. Migrate one follower'),
      // The setting of one member is enough, whichever member leads.
      'sed -i /^max-cluster-version/d 10.0.0.[23]/etc/etcd/etcd.yaml',
      step('5. Migrate the rest'),
      `etcdctl move-leader $(etcdctl member list | awk -F, '/ b,/ { print $1 }')`,
      // Longer than the leader's version check.
      'sleep 5; has_version $old',
      ALL_MIGRATED,
      step('1. Save a snapshot'),
      'crash "${hosts[@]}"; for host in "${hosts[@]}"; do roll_back $host; done',
      ALL_BACK,
      'etcdutl snapshot restore before.db --data-dir restored; etcd --data-dir restored 2>restored.log &',
      'unset ${!ETCDCTL_*}; etcdctl --user root:secret get key$((writes - 1)) | grep value',
    ));

  it('ending the trial raises the cluster version; a downgrade allows a rollback', () =>
    follow(
      ...PREPARE,
      step('3. Migrate one follower'),
      step('5. Migrate the rest'),
      step('6. End the trial'),
      'until has_version 3.7; do sleep 0.2; done',
      ALL_MIGRATED,
      step('Roll back during the trial').replace(/^roll_back ".*/m, ''),
      step('Roll back after the trial'),
      ALL_BACK,
    ));

  it('recovers from losing a disk, a machine, quorum and all data; migrates back offline', () =>
    follow(
      'for host in "${hosts[@]}"; do start $host etcd-ts; done',
      // At a member other than the first. etcdctl rejects a flag whose variable is set.
      `(unset \${!ETCDCTL_*}; ${commandsOf('production.md', 'Configure the members').replaceAll('10.0.0.1', '10.0.0.3')})`,
      ALL_MIGRATED,
      `curl --silent --fail http://10.0.0.1:2381/readyz
       if curl --silent --cacert ca.crt --cert root.crt --key root.key https://10.0.0.1:2380/version; then exit 1; fi
       if grep 'unknown key' *.log; then exit 1; fi`,
      'crash 10.0.0.3; rm -r 10.0.0.3/var/lib; start 10.0.0.3 etcd-ts',
      ALL_MIGRATED,
      `crash 10.0.0.2; rm -r 10.0.0.2/var/lib
       until etcdutl-ts member replace b; do sleep 1; done
       start 10.0.0.2 etcd-ts`,
      ALL_MIGRATED,
      `crash "\${hosts[@]}"; rm -r 10.0.0.[23]/var/lib
       echo 'force-new-cluster: true' >>10.0.0.1/etc/etcd/etcd.yaml
       start 10.0.0.1 etcd-ts
       for member in b2 c3; do
         until etcdctl member add \${member:0:1} --peer-urls https://10.0.0.\${member:1}:2380; do sleep 1; done
         start 10.0.0.\${member:1} etcd-ts
       done
       sed -i /^force-new-cluster/d 10.0.0.1/etc/etcd/etcd.yaml`,
      ALL_MIGRATED,
      `revision=$(etcdctl get / -w fields | awk '/"Revision"/ { print $3 }')
       until etcdutl-ts restore --backup-url mnt/backups/etcd --trial --to-revision $revision; do sleep 1; done
       crash "\${hosts[@]}"; rm -r 10.*/var/lib
       for member in a1 b2 c3; do
         host=10.0.0.\${member:1}
         etcdutl-ts restore --backup-url mnt/backups/etcd --data-dir $host/var/lib/etcd --name \${member:0:1} \\
           --initial-cluster $(awk '/^initial-cluster:/ { print $2 }' etc/etcd/etcd.yaml) \\
           --initial-advertise-peer-urls https://$host:2380 --initial-cluster-token restored
       done
       for host in "\${hosts[@]}"; do start $host etcd-ts; done`,
      ALL_MIGRATED,
      'has_version 3.7; crash "${hosts[@]}"',
      step('Roll back after the trial, without a quorum'),
      '[ $(find . -name last.db | wc -l) = 4 ] && [ -z "$(find . -name last.db -perm /077)" ] || exit 1',
      ALL_BACK,
    ));
});
