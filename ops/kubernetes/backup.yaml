# Stores a point every ten seconds, and a backup daily: see docs/operate/undo.md. It uses the secrets of statefulset.yaml.
# First create the secret dynamo-backup, with TARGET (such as s3://bucket/dynamo) and the target's AWS_* variables.
apiVersion: apps/v1
kind: Deployment
metadata: { name: dynamo-backup }
spec:
  replicas: 1
  selector: { matchLabels: { app: dynamo-backup } }
  template:
    # The second label opens the network policy.
    metadata: { labels: { app: dynamo-backup, dynamo-client: "true" } }
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: { type: RuntimeDefault } }
      automountServiceAccountToken: false
      volumes: [{ name: tls, secret: { secretName: dynamo-tls } }]
      containers:
        - name: follower
          image: akkadynamo:0.16.0
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          resources: { requests: { cpu: 250m, memory: 512Mi }, limits: { memory: 1Gi } }
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: DOMAIN, value: "dynamo.$(NAMESPACE).svc" }
            - { name: DYNAMO_CONTACT, value: "dynamo-0.$(DOMAIN):7100,dynamo-1.$(DOMAIN):7100,dynamo-2.$(DOMAIN):7100" }
          envFrom: [{ secretRef: { name: dynamo-tls-env } }, { secretRef: { name: dynamo-backup } }]
          command: [dynamo, admin, backup, "$(TARGET)", --follow, --keep, 7d]
          volumeMounts: [{ name: tls, mountPath: /etc/dynamo/tls, readOnly: true }]
