# Qualifies a deployment of the calling repository on several versions of Kubernetes, each in one or more shards.
#   jobs:
#     gauntlet:
#       uses: OWNER/gauntlet/.github/workflows/qualify.yml@main
#       with: {gauntlet: OWNER/gauntlet, args: deploy/overlays/production, shards: 4}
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
        description:
          The release to install, such as v0.1.0, or `source` to build Gauntlet. The default is the release with the
          version that `gauntlet-ref` has
        type: string
        default: ""
      args:
        description: The deployment and any options of `gauntlet run`, with quotes as in a shell
        type: string
        required: true
      kubernetes:
        description: Versions of Kubernetes, as a JSON list; an empty one stands for the cluster's default
        type: string
        default: '[""]'
      shards:
        description: The number of jobs for each version
        type: number
        default: 1
      artifact:
        description:
          The name of the artefact and of the history, before the version; must differ between calls in one workflow
        type: string
        default: gauntlet
      history:
        description: Whether to compare each run with the earlier ones of that name
        type: boolean
        default: false
      cache:
        description: Whether to cache the programs and images of embedded clusters
        type: boolean
        default: true
permissions:
  contents: read
jobs:
  # Checks the inputs. With `version: source`, this job builds Gauntlet once, and the other jobs find it in the cache.
  prepare:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    outputs:
      shards: ${{ steps.shards.outputs.list }}
    steps:
      - id: shards
        env:
          SHARDS: ${{ inputs.shards }}
        run: |
          [[ $SHARDS =~ ^[1-9][0-9]*$ ]] || { echo "error: 'shards' is no whole number above 0" >&2; exit 2; }
          echo "list=[$(seq --separator , "$SHARDS")]" >> "$GITHUB_OUTPUT"
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: ${{ inputs.gauntlet }}
          ref: ${{ inputs.gauntlet-ref }}
          path: .gauntlet
      - uses: ./.gauntlet/.github/actions/run
        with:
          command: install
          repository: ${{ inputs.gauntlet }}
          version: ${{ inputs.version }}
  run:
    needs: prepare
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      # A failure in one job must not cancel the others.
      fail-fast: false
      matrix:
        kubernetes: ${{ fromJSON(inputs.kubernetes) }}
        shard: ${{ fromJSON(needs.prepare.outputs.shards) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: ${{ inputs.gauntlet }}
          ref: ${{ inputs.gauntlet-ref }}
          path: .gauntlet
      - id: gauntlet
        uses: ./.gauntlet/.github/actions/run
        with:
          repository: ${{ inputs.gauntlet }}
          version: ${{ inputs.version }}
          args: ${{ inputs.args }} ${{ matrix.kubernetes && '--kubernetes' }} ${{ matrix.kubernetes }}
          shard: ${{ inputs.shards > 1 && format('{0}/{1}', matrix.shard, inputs.shards) || '' }}
          artifact: ${{ inputs.artifact }}${{ matrix.kubernetes && '-' }}${{ matrix.kubernetes }}
          history: ${{ inputs.history }}
          cache: ${{ inputs.cache }}
      - name: Publish the JUnit report
        if: always() && steps.gauntlet.outputs.junit-file && inputs.shards == 1
        uses: mikepenz/action-junit-report@d9f48fc87bc235f7e214acf696ca5abc0a986f16 # v6.4.2
        with:
          report_paths: ${{ steps.gauntlet.outputs.junit-file }}
          # A separate check run would need a permission that callers may not have.
          annotate_only: true
          # The step before has already failed the job if a check failed.
          fail_on_failure: false
  merge:
    needs: [prepare, run]
    if: ${{ !cancelled() && needs.prepare.result == 'success' && inputs.shards > 1 }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        kubernetes: ${{ fromJSON(inputs.kubernetes) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: ${{ inputs.gauntlet }}
          ref: ${{ inputs.gauntlet-ref }}
          path: .gauntlet
      - id: gauntlet
        uses: ./.gauntlet/.github/actions/run
        with:
          command: merge
          repository: ${{ inputs.gauntlet }}
          version: ${{ inputs.version }}
          artifact: ${{ inputs.artifact }}${{ matrix.kubernetes && '-' }}${{ matrix.kubernetes }}
          history: ${{ inputs.history }}
      - name: Publish the JUnit report
        if: always() && steps.gauntlet.outputs.junit-file
        uses: mikepenz/action-junit-report@d9f48fc87bc235f7e214acf696ca5abc0a986f16 # v6.4.2
        with:
          report_paths: ${{ steps.gauntlet.outputs.junit-file }}
          annotate_only: true
          fail_on_failure: false
