# Who may connect to the nodes. All else is refused, provided that the cluster's network plugin enforces policies.
# The kubelet's probes need no rule. docs/kafka/deploying.md says how to admit a client.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lockstep
  labels: {app.kubernetes.io/name: lockstep}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: lockstep}
  policyTypes: [Ingress]
  ingress:
    # The nodes' own port, at which the adapter command can read and delete everything: only pods of this namespace.
    - ports: [{port: 9101}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: lockstep}
        - podSelector:
            matchLabels: {lockstep/admin: "true"}
    # Kafka's port. A pod of another namespace needs the label on that namespace, too, so that it cannot admit itself.
    - ports: [{port: 9092}]
      from:
        - podSelector: &clients
            matchLabels: {lockstep/client: "true"}
        - namespaceSelector: *clients
          podSelector: *clients
    # Metrics.
    - ports: [{port: 9201}]
      from:
        - namespaceSelector:
            matchLabels: {lockstep/monitoring: "true"}
