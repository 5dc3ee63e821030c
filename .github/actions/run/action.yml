# Runs Gauntlet on a deployment of the repository that uses this. docs/guide/ci.md has examples.
#   - uses: OWNER/gauntlet/.github/actions/run@v0.1.0
#     with: {args: deploy/overlays/production --fail-fast}
# Inputs reach steps.sh only through the environment, so none is read as a script.
name: gauntlet
description: Deploys manifests to a test cluster, injects faults, and fails if a check fails
inputs:
  command:
    description: One of run, audit, merge (the shards of earlier jobs) and install (only puts gauntlet on the PATH)
    default: run
  args:
    description: The arguments of the command, quoted as in a shell. Variables and wildcards are not expanded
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
    description:
      The release to install, such as v0.1.0, or `source` to build Gauntlet. The default is the release with the
      version of this action
    default: ""
  repository:
    description: The repository of that release, as OWNER/NAME; by default the one that this action is from
    default: ""
outputs:
  verdict:
    description: The result of the command, which is passed, failed or inconclusive
    value: ${{ steps.run.outputs.verdict }}
  exit-code:
    description:
      The exit code, which is 0 (passed), 1 (failed), 2 (invalid input), 3 (inconclusive) or 130 (interrupted)
    value: ${{ steps.run.outputs.exit-code }}
  report-directory:
    description: The directory with the reports of this run. Empty if Gauntlet wrote none
    value: ${{ steps.run.outputs.report-directory }}
  junit-file:
    description: The path of the JUnit report. Empty if Gauntlet wrote none
    value: ${{ steps.run.outputs.junit-file }}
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

    - name: Install Gauntlet
      if: inputs.version != 'source'
      shell: bash
      env:
        INPUT_VERSION: ${{ inputs.version }}
        INPUT_REPOSITORY: ${{ inputs.repository || github.action_repository || github.repository }}
      run: bash "$GITHUB_ACTION_PATH/steps.sh" install_release
    - name: Restore the build
      id: build
      if: inputs.version == 'source'
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/gauntlet/bin/gauntlet
        key: ${{ steps.plan.outputs.build-key }}
    - name: Build Gauntlet
      if: inputs.version == 'source' && steps.build.outputs.cache-hit != 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/steps.sh" build
    # At once: actions/cache itself saves only at the end of a job that has passed.
    - name: Save the build
      if: inputs.version == 'source' && steps.build.outputs.cache-hit != 'true'
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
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
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/gauntlet/programs.tar
        key: ${{ steps.plan.outputs.programs-prefix }}
        restore-keys: ${{ steps.plan.outputs.programs-prefix }}
    - name: Restore the images
      id: images
      if: steps.plan.outputs.cache == 'true'
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/gauntlet/images.tar
        key: ${{ steps.plan.outputs.images-key }}
    - name: Unpack the programs and images
      if: steps.plan.outputs.cache == 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/steps.sh" unpack
    - name: Download the shards
      if: inputs.command == 'merge'
      uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
      with:
        pattern: ${{ inputs.artifact }}.shard-*
        path: ${{ runner.temp }}/gauntlet/shards

    - name: Run Gauntlet
      id: run
      if: inputs.command != 'install'
      shell: bash
      env:
        CLUSTER: ${{ steps.plan.outputs.cluster }}
        INPUT_REPORT: ${{ inputs.report }}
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
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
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
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/gauntlet/history
        key: gauntlet-history/${{ inputs.artifact }}/${{ github.run_id }}-${{ github.run_attempt }}
    - name: Upload the reports
      if: always() && steps.run.outputs.started
      uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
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
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/gauntlet/programs.tar
        key: ${{ steps.packed.outputs.programs-key }}
    - name: Save the images
      if: ${{ !cancelled() && steps.packed.outputs.images }}
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/gauntlet/images.tar
        key: ${{ steps.plan.outputs.images-key }}
