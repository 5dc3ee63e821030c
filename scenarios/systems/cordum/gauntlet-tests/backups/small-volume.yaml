# A patch for a backup Job. Its volume holds only a part of the test data, and a sidecar lists what is left on it.
spec:
  template:
    spec:
      initContainers:
        - name: list-files
          image: redis:7.2
          restartPolicy: Always
          command:
            - sh
            - -c
            - |
              trap 'echo "files left: [$(ls /backup)]"; exit' TERM
              sleep 3600 & wait
          volumeMounts:
            - {name: backups, mountPath: /backup}
      volumes:
        - name: backups
          persistentVolumeClaim: null
          emptyDir: {medium: Memory, sizeLimit: 256Ki}
