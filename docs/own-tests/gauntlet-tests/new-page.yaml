# yaml-language-server: $schema=../../../scenarios/experiments/test.schema.json
description: A rollout with another ConfigMap changes the front page.
# Both changes are reverted when the test ends.
steps:
  - apply:
      resource:
        kind: ConfigMap
        metadata: {name: sale}
        data: {index.html: Everything at half price}
  - patch:
      type: strategic # keeps the other volumes
      resource:
        kind: Deployment
        metadata: {name: web}
        spec: {template: {spec: {volumes: [{name: pages, configMap: {name: sale}}]}}}
  - await-ready: {workload: web, within: 1m}
  # The last old pod may still answer for a moment.
  - http: {url: 'http://web/', expect: {body: Everything at half price}, retry: true, timeout: 10s}
