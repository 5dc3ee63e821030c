# The web server takes 2.4 s for every tenth request. No request fails, and probes are answered immediately.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: every-tenth-is-slow
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: release.restart/answers-in-time
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: frontend}
    patch: |
      # An image that has Perl and is not replaced by a stub.
      - op: replace
        path: /spec/template/spec/containers/0/image
        value: docker.io/redis:6.0.5
      - op: add
        path: /spec/template/spec/containers/0/command
        value:
          - perl
          - -MIO::Socket::INET
          - -e
          - |
            $SIG{CHLD} = "IGNORE";
            $SIG{TERM} = sub { exit };
            $server = IO::Socket::INET->new(LocalPort => 80, Listen => 64, ReuseAddr => 1) or die $!;
            while ($client = $server->accept) {
              $requests++;
              next if fork;
              $/ = "\r\n\r\n";
              $head = <$client>;
              select undef, undef, undef, 2.4 if $requests % 10 == 0 && $head !~ /kube-probe/;
              print $client "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
              exit;
            } continue { close $client }
