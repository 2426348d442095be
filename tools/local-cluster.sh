#!/usr/bin/env bash
# Three members on this machine, as `npm run cluster` starts them: data in <name>.etcd, logs in
# <name>.log, until Ctrl-C, or until one fails. Arguments are passed on to each member.
# With --console, each member serves the web console on a port of its own.
set -euo pipefail
etcd_ts=$(dirname "$0")/commands/etcd-ts.js
cluster=a=http://127.0.0.1:2380,b=http://127.0.0.1:2480,c=http://127.0.0.1:2580

stop() { kill $(jobs -p) 2>/dev/null || true; }
stopped=
trap 'stopped=yes; stop' INT TERM

has_console=
for argument; do
  if [[ $argument =~ ^--?console(=(1|t|T|true|TRUE|True))?$ ]]; then has_console=yes; fi
done

declare -A names
for member in a:23 b:24 c:25; do
  name=${member%:*} ports=${member#*:}
  client=http://127.0.0.1:${ports}79 peer=http://127.0.0.1:${ports}80
  console=${has_console:+http://localhost:${ports}82}
  node --enable-source-maps "$etcd_ts" --name "$name" --data-dir "$name.etcd" \
    --initial-cluster "$cluster" \
    --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
    ${console:+--listen-console-urls "$console"} "$@" 2>"$name.log" &
  names[$!]=$name
  echo "member $name: $client, ${console:+console $console, }process $!"
done
echo 'etcdctl --endpoints=127.0.0.1:2379,127.0.0.1:2479,127.0.0.1:2579 endpoint status -w table'
if [[ -z $has_console ]]; then echo 'For the web console: npm run cluster -- --console'; fi

failed=0
while [[ -n $(jobs -p) ]]; do
  status=0
  wait -n -p ended || status=$?
  # Without a process it was a signal that ended the wait.
  if [[ -z ${ended:-} || -n $stopped || $status == 0 || $failed != 0 ]]; then continue; fi
  failed=$status
  echo "member ${names[$ended]} ended with $status, and the others are stopped. The end of ${names[$ended]}.log:" >&2
  tail -n 3 "${names[$ended]}.log" >&2
  stop
done
exit "$failed"
