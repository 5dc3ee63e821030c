# For other repositories: qualifies a deployment on several versions of Kubernetes.
#   jobs:
#     gauntlet:
#       uses: OWNER/gauntlet/.github/workflows/qualify.yml@main
#       with: {gauntlet: OWNER/gauntlet, system: ./my-system, overlay: production}
name: qualify
on:
  workflow_call:
    inputs:
      gauntlet:
        description: The repository of Gauntlet, as OWNER/NAME
        type: string
        required: true
      gauntlet-ref:
        description: The branch, tag or commit of Gauntlet
        type: string
        default: main
      version:
        description: The release of Gauntlet to use, for example v0.1.0; by default it is built from source
        type: string
        default: ""
      system:
        description: The folder with the system.yaml, in the calling repository, or the name of a bundled system
        type: string
        required: true
      overlay:
        description: The overlay; by default the contract's default overlay
        type: string
        default: ""
      scenarios:
        description: Scenarios to run, separated by spaces; by default all
        type: string
        default: ""
      kubernetes:
        description: Versions of Kubernetes, as a JSON list
        type: string
        default: '["1.36"]'
      kind-config:
        description: A kind configuration, bundled or a file in the calling repository
        type: string
        default: ""
      kind-version:
        description: The release of kind to install
        type: string
        default: v0.33.0
      node-image:
        description: The kind node image, overriding the default for each version
        type: string
        default: ""
      image-archives:
        description: Archives of images to load, in the calling repository, separated by spaces
        type: string
        default: ""
      agent-base:
        description: The base image for the agent image; by default that of the runner's distribution
        type: string
        default: ""
      agent-image:
        description: A prebuilt agent image
        type: string
        default: ""
      parallel:
        description: Number of concurrent clusters in each job; by default one
        type: string
        default: ""
      seed:
        description: Random seed, to reproduce an earlier run
        type: string
        default: ""
permissions:
  contents: read
jobs:
  run:
    name: Kubernetes ${{ matrix.kubernetes }}
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      # A failure on one version must not cancel the others.
      fail-fast: false
      matrix:
        kubernetes: ${{ fromJSON(inputs.kubernetes) }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/checkout@v5
        with:
          repository: ${{ inputs.gauntlet }}
          ref: ${{ inputs.gauntlet-ref }}
          path: .gauntlet
      - uses: ./.gauntlet/.github/actions/run
        with:
          repository: ${{ inputs.gauntlet }}
          version: ${{ inputs.version }}
          system: ${{ inputs.system }}
          overlay: ${{ inputs.overlay }}
          scenarios: ${{ inputs.scenarios }}
          kubernetes: ${{ matrix.kubernetes }}
          kind-config: ${{ inputs.kind-config }}
          kind-version: ${{ inputs.kind-version }}
          node-image: ${{ inputs.node-image }}
          image-archives: ${{ inputs.image-archives }}
          agent-base: ${{ inputs.agent-base }}
          agent-image: ${{ inputs.agent-image }}
          parallel: ${{ inputs.parallel }}
          seed: ${{ inputs.seed }}
          artifact: gauntlet-${{ matrix.kubernetes }}
      - name: Publish the JUnit report
        if: always()
        uses: mikepenz/action-junit-report@v5
        with:
          report_paths: gauntlet-reports/*/junit.xml
          # A separate check run would need a permission that callers may not have.
          annotate_only: true
          # The run step has already failed the job if a promise was broken.
          fail_on_failure: false
