# The agent's image: the program `gauntlet`, `nft` for the agents on the nodes, their libraries, and nothing else. The
# context is a folder with the program, which is stripped here.
#   docker build --build-arg BASE=debian:12-slim -f kind/Dockerfile FOLDER
# BASE is any image of a distribution whose C library is at least as new as the one that the program was linked with.
ARG BASE=debian:12-slim

FROM ${BASE} AS collected
# Identifies leftovers of a killed run.
ARG RUN=none
LABEL gauntlet.test/run=${RUN}
RUN { test -x /usr/sbin/nft && command -v strip > /dev/null; } \
    || { apt-get update && apt-get install --yes --no-install-recommends nftables binutils; } \
    || test -x /usr/sbin/nft
COPY gauntlet /image/gauntlet
# Debug information is most of the binary. It is kept if the base image has no `strip` and cannot install it.
RUN if command -v strip > /dev/null; then strip /image/gauntlet; fi
# The loader lists the shared libraries; each is copied to its original path. Starting the programs in isolation proves
# that they will start in a pod. The base image's CA certificates are included, for HTTPS clients.
RUN set -eu; \
    chmod 0755 /image/gauntlet; \
    mkdir -p /image/usr/sbin; \
    cp -L /usr/sbin/nft /image/usr/sbin/nft; \
    for program in /image/gauntlet /image/usr/sbin/nft; do LD_TRACE_LOADED_OBJECTS=1 $program; done \
      | tr -s ' \t' '\n\n' | grep '^/' | sort -u | while read -r library; do \
      mkdir -p "/image$(dirname "$library")"; \
      cp -L "$library" "/image$library"; \
    done; \
    chroot /image /gauntlet --version; \
    chroot /image /usr/sbin/nft --version; \
    mkdir -m 1777 /image/tmp; \
    mkdir -p /image/etc; \
    authorities=/etc/ssl/certs/ca-certificates.crt; \
    if [ -e $authorities ]; then mkdir -p "/image${authorities%/*}"; cp -L $authorities /image$authorities; fi; \
    echo 'gauntlet:x:65532:65532::/tmp:/gauntlet' > /image/etc/passwd; \
    echo 'gauntlet:x:65532:' > /image/etc/group

FROM scratch
ARG RUN=none
LABEL gauntlet.test/run=${RUN}
COPY --from=collected /image/ /
USER 65532:65532
ENTRYPOINT ["/gauntlet", "agent"]
