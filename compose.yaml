# Three members in containers, each with a volume of its own:
#   docker compose up --build
#   etcdctl --endpoints=127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379 endpoint status -w table
#   docker compose exec a etcdctl member list
# The client ports are published on the loopback address. PUBLISH_IP names another one, and an empty
# value all of them; first enable authentication or TLS, since published ports bypass the host's firewall.
# The web console of a is at http://localhost:2382, those of b and c at ports 22382 and 32382.
# With TLS: compose.tls.yaml. To upgrade one member at a time: docs/upgrading.md.
x-member: &member
  image: etcd-ts
  pull_policy: never
  depends_on: [image]
  restart: unless-stopped
  # A member that is removed from the cluster exits with 0, and Docker would restart it forever.
  # "on-failure" would not, but neither would it start the others after a reboot. So the shell waits.
  entrypoint:
    - sh
    - -c
    - |
      [ $$# = 0 ] || exec "$$@" # another command
      trap 'stopped=yes; kill $$!' TERM INT
      trap 'kill -HUP $$!' HUP
      trap 'kill -QUIT $$!' QUIT
      etcd &
      while kill -0 $$! 2>/dev/null; do wait $$!; code=$$?; done
      [ "$$stopped$$code" = yes143 ] && exit 0 # a clean stop ends by raising SIGTERM again
      [ "$$stopped$$code" = 0 ] || exit "$${code:-1}"
      trap 'exit 0' TERM INT
      sleep infinity & wait
    - sh

x-environment: &environment
  ETCD_INITIAL_CLUSTER: a=http://a:2380,b=http://b:2380,c=http://c:2380
  # "existing" for a member that replaces a lost one: docs/containers.md.
  ETCD_INITIAL_CLUSTER_STATE: ${CLUSTER_STATE:-new}
  ETCD_INITIAL_CLUSTER_TOKEN: etcd-ts-compose
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  # To a container, a browser on the host is a remote client, which only "full" admits without auth.
  # So the consoles must be published on 127.0.0.1 only.
  ETCD_LISTEN_CONSOLE_URLS: http://0.0.0.0:2382
  ETCD_CONSOLE_ACCESS: full

# The volumes use the long syntax, because Compose 2 reads "a:/var/lib/etcd" as a Windows path.
services:
  # Builds the image, and runs no container. With the containerd image store, services that build
  # the same tag at the same time fail with "already exists".
  image:
    image: etcd-ts
    build: .
    pull_policy: never
    deploy: { replicas: 0 }
  a:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: a
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://a:2380
    ports: ["${PUBLISH_IP-127.0.0.1}:2379:2379", "127.0.0.1:2382:2382"]
    volumes: [{ type: volume, source: a, target: /var/lib/etcd }]
  b:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: b
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:22379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://b:2380
    ports: ["${PUBLISH_IP-127.0.0.1}:22379:2379", "127.0.0.1:22382:2382"]
    volumes: [{ type: volume, source: b, target: /var/lib/etcd }]
  c:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: c
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:32379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://c:2380
    ports: ["${PUBLISH_IP-127.0.0.1}:32379:2379", "127.0.0.1:32382:2382"]
    volumes: [{ type: volume, source: c, target: /var/lib/etcd }]

volumes: { a: {}, b: {}, c: {} }
