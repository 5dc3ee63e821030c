FROM scratch
WORKDIR /data
COPY visits /visits
ENTRYPOINT ["/visits"]
