# Lets only the nodes and pods with the label dynamo-client: "true" reach the nodes. Label the pods of your applications and
# of Prometheus before you apply this. A linked site needs a further rule for port 7100.
# It has no effect unless the cluster's network plugin enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: dynamo }
spec:
  podSelector: { matchLabels: { app: dynamo } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7100 }, { port: 8100 }]
      from:
        - podSelector: { matchLabels: { app: dynamo } }
        - podSelector: { matchLabels: { dynamo-client: "true" } }
        # Another namespace needs the label too, or any tenant could admit its own pods.
        - namespaceSelector: { matchLabels: { dynamo-client: "true" } }
          podSelector: { matchLabels: { dynamo-client: "true" } }
