#!/bin/bash
# Runs a systemd of its own as process 1 of new namespaces: boot.sh FOLDER CHECKOUT NODE
# What FOLDER has in etc/ and usr/local/bin/ is there on top of this machine's own; nothing that is
# written to /etc, /run, /usr/local/bin or /var/lib leaves the namespaces. Prints the pid of its systemd.
set -euo pipefail

if [[ ${4:-} != inside ]]; then
  groups=/sys/fs/cgroup
  [[ -d $groups/systemd ]] && groups=$groups/systemd
  own=$groups/etcd-ts-test-$$
  mkdir "$own"
  echo $$ >"$own/cgroup.procs"
  unshare --cgroup --mount --pid --fork --kill-child "$0" "$@" inside || true
  echo $$ >"$groups/cgroup.procs"
  find "$own" -depth -type d -exec rmdir {} +
  exit
fi

read -r pid _ </proc/self/stat
mount --make-rprivate /
mount -t proc proc /proc
if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
else
  umount -l /sys/fs/cgroup
  mount -t tmpfs tmpfs /sys/fs/cgroup
  mkdir /sys/fs/cgroup/systemd
  mount -t cgroup -o none,name=systemd,xattr cgroup /sys/fs/cgroup/systemd
fi
mount -t tmpfs tmpfs /run
for folder in /etc /usr/local/bin; do
  mkdir -p "/run/private$folder"
  cp -a "$folder/." "/run/private$folder"
  [[ -d $1$folder ]] && cp -a --remove-destination "$1$folder/." "/run/private$folder"
  mount --bind "/run/private$folder" "$folder"
done
# The checkout and Node.js may be in a home directory, which units cannot read.
mkdir /usr/local/bin/{etcd-ts,node}.d
mount --bind "$2" /usr/local/bin/etcd-ts.d
mount --bind "${3%/bin/*}" /usr/local/bin/node.d
ln -sf etcd-ts.d/dist/bin/etcd-ts.js /usr/local/bin/etcd-ts
ln -sf "node.d/bin/${3##*/}" /usr/local/bin/node
mount -t tmpfs tmpfs /var/lib
useradd --system --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd

# Of this machine's units none: they would set its clock, disks and kernel up again.
units=/run/test-units
mkdir "$units"
for target in test sysinit basic shutdown; do
  printf '[Unit]\nDefaultDependencies=no\n' >"$units/$target.target"
done
echo "$pid"
exec env -i container=test PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
  SYSTEMD_UNIT_PATH="/etc/systemd/system:/run/systemd/system:$units" \
  /lib/systemd/systemd --system --unit=test.target --show-status=no >/dev/null
