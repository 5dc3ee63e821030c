# Runs Gauntlet on a deployment of the repository that uses this. docs/guide/ci.md has examples.
#   - uses: actions/checkout@v5
#   - uses: OWNER/gauntlet/.github/actions/run@main
#     with: {args: deploy/overlays/production --fail-fast}
# Inputs reach steps.sh only through the environment, so none is read as a script.
name: gauntlet
description: Deploys manifests on a cluster, breaks them on purpose, and fails when a promise failed
inputs:
  command:
    description: One of run, audit, merge (the shards of earlier jobs) and install (only puts gauntlet on the PATH)
    default: run
  args:
    description: The deployment and any options of the command, with quotes as in a shell; nothing is expanded
    default: ""
  shard:
    description: The part that this job runs, for example 2/4
    default: ""
  artifact:
    description: The name of the artefact and of the history; the same for shards and their merge, and otherwise unique
    default: gauntlet
  history:
    description: Whether to compare a whole or merged run with the earlier ones of that name
    default: "false"
  cache:
    description: Whether to cache the programs and images of embedded clusters, on hosted runners
    default: "true"
  report:
    description: Where the run's directory is created
    default: gauntlet-reports
  version:
    description: The release of Gauntlet to use, for example v0.1.0; by default it is built from source
    default: ""
  repository:
    description: The repository of that release, as OWNER/NAME; by default the one that this action is from
    default: ""
runs:
  using: composite
  steps:
    - name: Read the inputs
      id: plan
      shell: bash
      env:
        INPUT_COMMAND: ${{ inputs.command }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_SHARD: ${{ inputs.shard }}
        INPUT_ARTIFACT: ${{ inputs.artifact }}
        INPUT_HISTORY: ${{ inputs.history }}
        INPUT_CACHE: ${{ inputs.cache }}
        INPUT_REPORT: ${{ inputs.report }}
      run: bash "$GITHUB_ACTION_PATH/steps.sh" plan

    - name: Fetch Gauntlet
      if: inputs.version != ''
      shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
        VERSION: ${{ inputs.version }}
        REPOSITORY: ${{ inputs.repository || github.action_repository || github.repository }}
      run: bash "$GITHUB_ACTION_PATH/steps.sh" fetch
    - name: Restore the build
      id: build
      if: inputs.version == ''
      uses: actions/cache/restore@v4
      with:
        path: ${{ runner.temp }}/gauntlet/bin/gauntlet
        key: ${{ steps.plan.outputs.build-key }}
    - name: Build Gauntlet
      if: inputs.version == '' && steps.build.outputs.cache-hit != 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/steps.sh" build
    # At once: actions/cache itself saves only at the end of a job that has passed.
    - name: Save the build
      if: inputs.version == '' && steps.build.outputs.cache-hit != 'true'
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/gauntlet/bin/gauntlet
        key: ${{ steps.plan.outputs.build-key }}

    - name: Install kind
      if: steps.plan.outputs.cluster == 'kind'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/steps.sh" install_kind
    # Ubuntu 24.04 restricts them with AppArmor. A self-hosted runner keeps its settings.
    - name: Allow user namespaces
      if: steps.plan.outputs.cluster == 'embedded' && runner.environment == 'github-hosted'
      shell: bash
      run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
    - name: Restore the programs
      id: programs
      if: steps.plan.outputs.cache == 'true'
      uses: actions/cache/restore@v4
      with:
        path: ${{ runner.temp }}/gauntlet/programs.tar
        key: ${{ steps.plan.outputs.programs-prefix }}
        restore-keys: ${{ steps.plan.outputs.programs-prefix }}
    - name: Restore the images
      id: images
      if: steps.plan.outputs.cache == 'true'
      uses: actions/cache/restore@v4
      with:
        path: ${{ runner.temp }}/gauntlet/images.tar
        key: ${{ steps.plan.outputs.images-key }}
    - name: Unpack the programs and images
      if: steps.plan.outputs.cache == 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/steps.sh" unpack
    - name: Download the shards
      if: inputs.command == 'merge'
      uses: actions/download-artifact@v5
      with:
        pattern: ${{ inputs.artifact }}.shard-*
        path: ${{ runner.temp }}/gauntlet/shards

    - name: Run Gauntlet
      id: run
      if: inputs.command != 'install'
      shell: bash
      env:
        CLUSTER: ${{ steps.plan.outputs.cluster }}
      run: exec bash "$GITHUB_ACTION_PATH/steps.sh" run
    - name: Clean up
      if: always() && steps.run.outputs.started && steps.plan.outputs.cluster
      shell: bash
      env:
        CLUSTER: ${{ steps.plan.outputs.cluster }}
        INPUT_REPORT: ${{ inputs.report }}
      run: bash "$GITHUB_ACTION_PATH/steps.sh" clean

    - name: Restore the history
      if: ${{ !cancelled() && steps.run.outputs.started && steps.plan.outputs.history == 'true' }}
      uses: actions/cache/restore@v4
      with:
        path: ${{ runner.temp }}/gauntlet/history
        key: gauntlet-history/${{ inputs.artifact }}/${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: gauntlet-history/${{ inputs.artifact }}/
    - name: Add the run to the history
      id: history
      if: ${{ !cancelled() && steps.run.outputs.started && steps.plan.outputs.history == 'true' }}
      shell: bash
      env:
        INPUT_REPORT: ${{ inputs.report }}
      run: bash "$GITHUB_ACTION_PATH/steps.sh" add_to_history
    - name: Save the history
      if: ${{ !cancelled() && steps.history.outputs.added }}
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/gauntlet/history
        key: gauntlet-history/${{ inputs.artifact }}/${{ github.run_id }}-${{ github.run_attempt }}
    - name: Upload the reports
      if: always() && steps.run.outputs.started
      uses: actions/upload-artifact@v4
      with:
        name: ${{ steps.plan.outputs.artifact }}
        path: ${{ inputs.report }}
        # A job that is run again replaces its shard.
        overwrite: true

    - name: Pack the programs and images
      id: packed
      if: ${{ !cancelled() && steps.run.outputs.started && steps.plan.outputs.cache == 'true' }}
      shell: bash
      env:
        PROGRAMS_PREFIX: ${{ steps.plan.outputs.programs-prefix }}
        PROGRAMS_RESTORED: ${{ steps.programs.outputs.cache-matched-key }}
        IMAGES_RESTORED: ${{ steps.images.outputs.cache-matched-key }}
      run: bash "$GITHUB_ACTION_PATH/steps.sh" pack
    - name: Save the programs
      if: ${{ !cancelled() && steps.packed.outputs.programs-key }}
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/gauntlet/programs.tar
        key: ${{ steps.packed.outputs.programs-key }}
    - name: Save the images
      if: ${{ !cancelled() && steps.packed.outputs.images }}
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/gauntlet/images.tar
        key: ${{ steps.plan.outputs.images-key }}
