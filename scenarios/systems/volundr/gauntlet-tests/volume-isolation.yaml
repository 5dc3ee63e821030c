# yaml-language-server: $schema=../../../experiments/test.schema.json
# The Kyverno CLI shows what the policy decides. It does not show that the cluster enforces the policy.
description: The policy refuses a pod that mounts the PVC of another session, or the home of another user.
promise: pvcs.isolated
overlays: [production, alternatives]
needs: {programs: [kyverno]}
impact: read-only
steps:
  # The control: Ada's session a may mount its own PVCs. The arguments are the PVC, the session and the user.
  - run: {command: [sh, volume-isolation/mount.sh, session-a, a, ada], expect: &admitted {stdout: {$contains: 'fail: 0'}}}
  - run: {command: [sh, volume-isolation/mount.sh, home-ada, a, ada], expect: *admitted}

  # Not even another session of the same user may mount the files of a session.
  - run:
      command: [sh, volume-isolation/mount.sh, session-a, b, ada]
      expect: &refused {exitCode: 1, stdout: {$contains: A pod may not mount the files of another session}}
  - run: {command: [sh, volume-isolation/mount.sh, session-a, b, bob], expect: *refused}
  - run: {command: [sh, volume-isolation/mount.sh, home-ada, b, bob], expect: *refused}
