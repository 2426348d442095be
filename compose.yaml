# Three members in containers, each with a volume of its own:
#   docker compose up --build
#   etcdctl --endpoints=127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379 endpoint status -w table
#   docker compose exec a etcdctl member list
# The web console of a is at http://localhost:2382, those of b and c at ports 22382 and 32382.
# With TLS: compose.tls.yaml.
x-member: &member
  image: etcd-ts
  build: .
  restart: unless-stopped

x-environment: &environment
  ETCD_INITIAL_CLUSTER: a=http://a:2380,b=http://b:2380,c=http://c:2380
  ETCD_INITIAL_CLUSTER_TOKEN: etcd-ts-compose
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  # To a container, a browser on the host is a remote client, which only "full" admits without auth.
  # So the consoles must be published on 127.0.0.1 only.
  ETCD_LISTEN_CONSOLE_URLS: http://0.0.0.0:2382
  ETCD_CONSOLE_ACCESS: full

# The volumes use the long syntax, because Compose 2 reads "a:/var/lib/etcd" as a Windows path.
services:
  a:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: a
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://a:2380
    ports: ["2379:2379", "127.0.0.1:2382:2382"]
    volumes: [{ type: volume, source: a, target: /var/lib/etcd }]
  b:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: b
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:22379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://b:2380
    ports: ["22379:2379", "127.0.0.1:22382:2382"]
    volumes: [{ type: volume, source: b, target: /var/lib/etcd }]
  c:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: c
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:32379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://c:2380
    ports: ["32379:2379", "127.0.0.1:32382:2382"]
    volumes: [{ type: volume, source: c, target: /var/lib/etcd }]

volumes: { a: {}, b: {}, c: {} }
