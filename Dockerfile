# An image to put where etcd's stood: the same names, paths, ports and working directory.
#   docker build -t etcd-ts .
#   docker run -p 127.0.0.1:2379:2379 -v etcd-data:/var/lib/etcd etcd-ts /usr/local/bin/etcd \
#     --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://localhost:2379
FROM node:26-trixie-slim AS build
WORKDIR /build
COPY package.json package-lock.json .npmrc ./
# What `prepare` builds is not there yet, and native addons come prebuilt.
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
# Stage the files of the final image under /image, at the paths that they will have in it. The base
# image has no CA bundle, which the server and etcdctl need where no CA file is given.
RUN npm run build \
  && npm prune --omit=dev --ignore-scripts --no-audit --no-fund \
  && rm -rf dist/src dist/test dist/bench dist/tools dist/bin/*.mjs \
  && find dist -name '*.map' -delete \
  && mkdir -p /image/opt/etcd-ts /image/usr/local/bin /image/etc/ssl/certs \
  && node -p "tls.rootCertificates.join('\n')" > /image/etc/ssl/certs/ca-certificates.crt \
  && mv package.json LICENSE node_modules dist contrib/containers/health-check.js /image/opt/etcd-ts \
  && cd /image/usr/local/bin \
  && ln -s /opt/etcd-ts/dist/bin/etcd-ts.js etcd-ts \
  && ln -s /opt/etcd-ts/dist/bin/etcdutl-ts.js etcdutl-ts \
  && ln -s etcd-ts etcd \
  && ln -s etcdutl-ts etcdutl

FROM node:26-trixie-slim
# Any user may make a data directory in a new volume: `docker run --user 1000`.
RUN mkdir -m 1777 /var/lib/etcd
COPY --from=gcr.io/etcd-development/etcd:v3.7.5 /usr/local/bin/etcdctl /usr/local/bin/
COPY --from=build /image /
# Compiled code, which also serves on a read-only root. All users share a portable cache.
ENV NODE_COMPILE_CACHE=/opt/etcd-ts/compile-cache NODE_COMPILE_CACHE_PORTABLE=1
RUN mkdir $NODE_COMPILE_CACHE && etcd --version && etcdutl version && chmod -R a+rX $NODE_COMPILE_CACHE
# Without --data-dir the data is in <name>.etcd here, with a configuration file, too.
WORKDIR /var/lib/etcd
VOLUME /var/lib/etcd
EXPOSE 2379 2380
STOPSIGNAL SIGTERM
# Whether the process lives. A member without a quorum does; to start it again would not help.
HEALTHCHECK --interval=15s --timeout=10s --start-period=60s CMD ["node", "/opt/etcd-ts/health-check.js"]
# As with etcd's image, whatever is given to run is run: Node's image would put a script in between.
ENTRYPOINT []
CMD ["/usr/local/bin/etcd"]
