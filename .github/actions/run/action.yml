# Runs Gauntlet on a system: a contract and overlays in the repository that uses this, or a bundled system.
#   - uses: actions/checkout@v5
#   - uses: OWNER/gauntlet/.github/actions/run@main
#     with: {system: ./my-system, overlay: production}
name: gauntlet
description: Deploys a system on kind clusters, breaks it on purpose, and fails when a promise was broken
inputs:
  system:
    description: The folder with the system.yaml, or the name of a bundled system
    required: true
  overlay:
    description: The overlay; by default the contract's default overlay
    default: ""
  scenarios:
    description: Scenarios to run, separated by spaces; by default all
    default: ""
  cluster:
    description: The cluster provider, kind or embedded (which needs root)
    default: kind
  kubernetes:
    description: The version of Kubernetes, for example 1.34
    default: ""
  kind-config:
    description: A kind configuration, bundled or a file
    default: ""
  kind-version:
    description: The release of kind to install
    default: v0.33.0
  node-image:
    description: The kind node image, overriding the default for that version
    default: ""
  image-archives:
    description: Archives of images to load, separated by spaces
    default: ""
  agent-base:
    description: The base image for the agent image; by default that of the runner's distribution
    default: ""
  agent-image:
    description: A prebuilt agent image
    default: ""
  parallel:
    description: Number of concurrent clusters; by default one with kind
    default: ""
  version:
    description: The release of Gauntlet to use, for example v0.1.0; by default it is built from source
    default: ""
  repository:
    description: The repository of that release, as OWNER/NAME; by default the one that this action is from
    default: ""
  seed:
    description: Random seed, to reproduce an earlier run
    default: ""
  report:
    description: Where the run's folder is created
    default: gauntlet-reports
  artifact:
    description: The name of the artefact with the run's folder; must differ between jobs of one workflow
    default: gauntlet
outputs:
  report:
    description: Where the run's folder was created
    value: ${{ inputs.report }}
runs:
  using: composite
  steps:
    - name: Fetch Gauntlet
      id: fetched
      if: inputs.version != ''
      shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
        VERSION: ${{ inputs.version }}
        REPOSITORY: ${{ inputs.repository || github.action_repository || github.repository }}
      run: |
        set -euo pipefail
        case "$(uname -m)" in x86_64) arch=amd64 ;; aarch64) arch=arm64 ;; *) echo "no release for $(uname -m)"; exit 2 ;; esac
        mkdir -p "$RUNNER_TEMP/gauntlet-release" && cd "$RUNNER_TEMP/gauntlet-release"
        archive="gauntlet-linux-$arch.tar.gz"
        gh release download "$VERSION" --repo "$REPOSITORY" --pattern "$archive" --pattern "$archive.sha256" --clobber
        sha256sum --check "$archive.sha256"
        tar --extract --file "$archive"
        ./gauntlet --version
        echo "program=$PWD/gauntlet" >> "$GITHUB_OUTPUT"
    - name: Build Gauntlet
      id: built
      if: inputs.version == ''
      shell: bash
      working-directory: ${{ github.action_path }}/../../..
      run: |
        set -euo pipefail
        cargo build --release --locked --package gauntlet
        echo "program=$PWD/target/release/gauntlet" >> "$GITHUB_OUTPUT"
    - name: Install kind
      if: inputs.cluster == 'kind'
      shell: bash
      env:
        VERSION: ${{ inputs.kind-version }}
      run: |
        set -euo pipefail
        case "$(uname -m)" in x86_64) arch=amd64 ;; aarch64) arch=arm64 ;; *) echo "no kind for $(uname -m)"; exit 2 ;; esac
        mkdir -p "$RUNNER_TEMP/kind" && cd "$RUNNER_TEMP/kind"
        from="https://github.com/kubernetes-sigs/kind/releases/download/$VERSION/kind-linux-$arch"
        curl --fail --silent --show-error --location --retry 3 --remote-name "$from"
        curl --fail --silent --show-error --location --retry 3 --remote-name "$from.sha256sum"
        sha256sum --check "kind-linux-$arch.sha256sum"
        install -m 0755 "kind-linux-$arch" kind
        echo "$PWD" >> "$GITHUB_PATH"
    - name: Run the scenarios
      shell: bash
      env:
        SYSTEM: ${{ inputs.system }}
        OVERLAY: ${{ inputs.overlay }}
        SCENARIOS: ${{ inputs.scenarios }}
        CLUSTER: ${{ inputs.cluster }}
        KUBERNETES: ${{ inputs.kubernetes }}
        KIND_CONFIG: ${{ inputs.kind-config }}
        NODE_IMAGE: ${{ inputs.node-image }}
        ARCHIVES: ${{ inputs.image-archives }}
        AGENT_BASE: ${{ inputs.agent-base }}
        AGENT_IMAGE: ${{ inputs.agent-image }}
        PARALLEL: ${{ inputs.parallel }}
        SEED: ${{ inputs.seed }}
        REPORT: ${{ inputs.report }}
        PROGRAM: ${{ steps.fetched.outputs.program || steps.built.outputs.program }}
      run: |
        set -euo pipefail
        export GAUNTLET_STATE_DIR="$RUNNER_TEMP/gauntlet"
        arguments=(run "$SYSTEM" --cluster "$CLUSTER" --report "$REPORT" --summary "$GITHUB_STEP_SUMMARY")
        if [ -n "$OVERLAY" ]; then arguments+=(--overlay "$OVERLAY"); fi
        if [ -n "$KUBERNETES" ]; then arguments+=(--kubernetes "$KUBERNETES"); fi
        if [ -n "$KIND_CONFIG" ]; then arguments+=(--kind-config "$KIND_CONFIG"); fi
        if [ -n "$NODE_IMAGE" ]; then arguments+=(--node-image "$NODE_IMAGE"); fi
        if [ -n "$AGENT_BASE" ]; then arguments+=(--agent-base "$AGENT_BASE"); fi
        if [ -n "$AGENT_IMAGE" ]; then arguments+=(--agent-image "$AGENT_IMAGE"); fi
        if [ -n "$PARALLEL" ]; then arguments+=(--parallel "$PARALLEL"); fi
        if [ -n "$SEED" ]; then arguments+=(--seed "$SEED"); fi
        read -ra archives <<< "$ARCHIVES"
        for archive in "${archives[@]}"; do arguments+=(--image-archive "$archive"); done
        read -ra scenarios <<< "$SCENARIOS"
        for scenario in "${scenarios[@]}"; do arguments+=(--only "$scenario"); done
        "$PROGRAM" "${arguments[@]}"
    - name: Clean up after an aborted run
      if: always()
      shell: bash
      env:
        PROGRAM: ${{ steps.fetched.outputs.program || steps.built.outputs.program }}
      run: |
        if [ -x "$PROGRAM" ]; then GAUNTLET_STATE_DIR="$RUNNER_TEMP/gauntlet" "$PROGRAM" clean; fi
    - name: Upload the run's folder
      if: always()
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.report }}
        if-no-files-found: warn
