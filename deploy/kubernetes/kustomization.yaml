# A cluster of three nodes: kubectl apply -k deploy/kubernetes
# docs/kafka/deploying.md explains it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: lockstep
resources:
  - namespace.yaml
  - network-policy.yaml
  - services.yaml
  - statefulset.yaml
  - disruption-budget.yaml
# If one of these files changes, the pods are replaced one after the other.
configMapGenerator:
  - name: nodes
    files:
      - nodes/lockstep-1.yaml
      - nodes/lockstep-2.yaml
      - nodes/lockstep-3.yaml
# Replace this with the image in your registry.
images:
  - name: lockstep
    newName: lockstep
    newTag: latest
