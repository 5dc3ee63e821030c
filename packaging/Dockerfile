# Gauntlet with its embedded Kubernetes, for hosts that are no Debian. The context is a folder with the package that
# packaging/deb makes.
#   docker build --file packaging/Dockerfile --tag gauntlet FOLDER
#   docker run --rm --privileged --volume "$PWD/reports:/reports" gauntlet run
# Nodes are network namespaces, cgroups and mounts, which only a privileged container may make.
ARG BASE=debian:12-slim
FROM ${BASE}
COPY gauntlet_*.deb /tmp/
RUN apt-get update \
    && apt-get install --yes --no-install-recommends /tmp/gauntlet_*.deb ca-certificates \
      redis-server redis-tools nats-server \
    && rm --recursive /tmp/gauntlet_*.deb /var/lib/apt/lists/*
# Containers of the embedded cluster lie here: a file system of its own, since the image's is an overlay.
VOLUME /var/lib/gauntlet
WORKDIR /
ENTRYPOINT ["gauntlet"]
