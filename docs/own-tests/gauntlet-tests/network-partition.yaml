# yaml-language-server: $schema=../../../scenarios/experiments/test.schema.json
description: Without Redis, the counter reports an error and the front page is still served.
steps:
  - http: {url: 'http://web/cgi-bin/visits', expect: {body: {visits: {$atLeast: 1}}}}
  - faults:
      - partition: {of: {all: web}, from: redis}
    # The partition lasts until these steps have ended.
    meanwhile:
      - http: {url: 'http://web/cgi-bin/visits', expect: {status: 503}, timeout: 5s}
      - http: {url: 'http://web/', expect: {body: {$contains: Welcome}}, throughout: 10s}
  - http: {url: 'http://web/cgi-bin/visits', expect: {body: {visits: {$atLeast: 2}}}}
