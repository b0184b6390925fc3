# A sweep of a cluster file on many machines: kubectl apply -k deploy/sweep/programs
# The settings and the name of the image are in ../kubernetes. The Containerfile here builds that image.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../kubernetes
patches:
  # Only the engine has scenarios.
  - target: {kind: Job, name: .*-shards}
    patch: |
      - {op: test, path: /spec/template/spec/containers/0/args/2, value: --scenario=$(SCENARIO)}
      - {op: remove, path: /spec/template/spec/containers/0/args/2}
  - target: {kind: Job}
    patch: |
      - {op: add, path: /spec/template/spec/containers/0/args/1, value: /project/$(CLUSTER)}
      # The built programs and unpacked images go to /tmp.
      - {op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: {name: tmp, mountPath: /tmp}}
      - {op: add, path: /spec/template/spec/volumes/-, value: {name: tmp, emptyDir: {}}}
      # Programs that are not pure Go need this processor.
      - {op: add, path: /spec/template/spec/nodeSelector, value: {kubernetes.io/arch: amd64}}
