# The agent's image, as `gauntlet agent-image` builds it. The context is a directory that agent-root has filled.
FROM scratch
# Identifies leftovers of a killed run.
ARG RUN=none
LABEL gauntlet.test/run=${RUN}
COPY . /
USER 65532:65532
# Proves that the programs will start in a pod.
RUN ["/gauntlet", "agent", "--help"]
RUN ["/usr/sbin/nft", "--version"]
ENTRYPOINT ["/gauntlet", "agent"]
