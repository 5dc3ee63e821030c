# yaml-language-server: $schema=../../../experiments/test.schema.json
description: The front page is served while Redis refuses connections.
promise: front-page
overlays: [notes]
steps:
  - faults: [{calls: {from: web, to: redis, are: refused}}]
    meanwhile:
      - http: {url: 'http://web/', expect: {body: {$contains: Pinboard}}, throughout: 6s}
    services: [{name: web, errorsAtMost: 0%}]
