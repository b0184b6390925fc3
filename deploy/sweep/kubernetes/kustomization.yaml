# A sweep of many seeds on many machines: kubectl apply -k deploy/sweep/kubernetes
# sweep.env has its settings, and deploy/sweep/README.md explains it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: lockstep-sweep
resources:
  - namespace.yaml
  - volume.yaml
  - shards.yaml
  - merge.yaml
configMapGenerator:
  - name: sweep
    envs: [sweep.env]
# Each sweep has jobs of its own, which are named after it, and as many pods as it has shards.
replacements:
  - source: {kind: ConfigMap, name: sweep, fieldPath: data.SWEEP}
    targets:
      - select: {kind: Job}
        fieldPaths: [metadata.name]
        options: {delimiter: "-", index: 0}
  - source: {kind: ConfigMap, name: sweep, fieldPath: data.SIM_SHARD_COUNT}
    targets:
      - select: {kind: Job, name: SWEEP-shards}
        fieldPaths: [spec.completions, spec.parallelism]
# Replace this with the image in your registry: deploy/container/build.sh --sim builds it.
images:
  - name: lockstep-sim
    newName: lockstep-sim
    newTag: latest
