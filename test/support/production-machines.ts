/**
 * Three machines with the configuration of `docs/production.md`, for {@link followGuide}. A machine is a
 * directory named after its address, and `ssh`, `sudo` and `systemctl` are shell functions.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stepsOf } from './guide.ts';
import { ROOT } from './project.ts';

/** A page of the manual, with its absolute paths moved into the current machine, or the shared directory. */
function readPage(name: string): string {
  return readFileSync(join(ROOT, 'docs', name), 'utf8')
    .replaceAll(/(?<=[ =])\/(?=etc\/|var\/)/g, '')
    .replaceAll(' /mnt/', ' ../mnt/');
}

/** The first block of commands after a heading of a page. */
export function commandsOf(page: string, heading: string): string {
  const [, section = ''] = readPage(page).split(`# ${heading}\n`);
  return stepsOf(section)[0]?.commands ?? assert.fail(`no commands under ${heading}`);
}

export function productionMachines(): string {
  const [, configuration] =
    /^```yaml\n(.*?)^```/ms.exec(readPage('production.md')) ?? assert.fail();
  return `
contrib/tls/make-certificates etc/etcd/pki member=IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3 root=DNS:root
cp etc/etcd/pki/{ca.crt,root.*} .
echo secret >etc/etcd/root-password
cat >etc/etcd/etcd.yaml <<'END'
${configuration}END
for member in a1 b2 c3; do
  host=10.0.0.\${member:1}
  mkdir -p $host/var/log/etcd && cp -r etc $host
  sed -i -e "s/^name: a/name: \${member:0:1}/" -e "/-urls:/s/10.0.0.1/$host/" $host/etc/etcd/etcd.yaml
done
ssh() (cd "$1" && unset \${!ETCDCTL_*} && eval "\${*:2}")
sudo() { if [ "$1" = -u ]; then shift 2; fi; "$@"; }
terminate() {
  kill -"$1" "$(cat pid)" 2>/dev/null || return 0
  while kill -0 "$(cat pid)" 2>/dev/null; do sleep 0.05; done
}
systemctl() {
  if [ "$1" = disable ]; then terminate TERM; return; fi
  "\${!#}" --config-file etc/etcd/etcd.yaml &>>"$PWD.log" &
  echo $! >pid
}
crash() { for machine; do ssh "$machine" terminate KILL; done; }
`;
}
