# First create the secrets dynamo-secret, dynamo-tls and dynamo-tls-env, and apply network-policy.yaml with this file: see
# "Kubernetes" in docs/operate/containers.md, which also covers updates and scaling. No pod starts without them.
# Pods have stable names, which are the nodes' names and, through the headless service, their addresses. The first three
# found the ring.
apiVersion: v1
kind: Service
metadata: { name: dynamo }
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: dynamo }
  ports: [{ name: remoting, port: 7100 }, { name: http, port: 8100 }]
---
# For HTTP clients: only pods that are ready, and none that terminate.
apiVersion: v1
kind: Service
metadata: { name: dynamo-client }
spec:
  selector: { app: dynamo }
  ports: [{ name: http, port: 8100 }]
---
# Two nodes down at once would leave keys without a quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: dynamo }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: dynamo } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: dynamo }
spec:
  serviceName: dynamo
  # Update this whenever you scale. Do not remove it: 'kubectl apply' would then scale to one pod.
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: dynamo } }
  template:
    metadata: { labels: { app: dynamo } }
    spec:
      # Five minutes for the preStop hook, and one for the delay and the drain.
      terminationGracePeriodSeconds: 360
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: { type: RuntimeDefault } }
      automountServiceAccountToken: false
      volumes: [{ name: tls, secret: { secretName: dynamo-tls } }]
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { labelSelector: { matchLabels: { app: dynamo } }, topologyKey: kubernetes.io/hostname }
      containers:
        - name: node
          image: akkadynamo:0.16.0
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          # The node sizes its caches by the memory limit. A CPU limit would throttle it into timeouts.
          resources: { requests: { cpu: "1", memory: 2Gi }, limits: { memory: 2Gi } }
          # Shows the reason for a failed start in 'kubectl describe pod'.
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            # With this suffix the nodes' addresses resolve in every namespace.
            - { name: DOMAIN, value: ".$(NAMESPACE).svc" }
            - { name: SECRET, valueFrom: { secretKeyRef: { name: dynamo-secret, key: secret } } }
          # The DYNAMO_TLS_* variables name the files of the node, its hook and 'kubectl exec'.
          envFrom: [{ secretRef: { name: dynamo-tls-env } }]
          command: ["sh", "-c"]
          args:
            - |
              exec dynamo-host --reuse-name --config - <<EOF
              dynamo.node.name = $POD
              dynamo.cluster {
                name = kubernetes
                secret = \${SECRET}
                founders = [dynamo-0, dynamo-1, dynamo-2]
                seeds = ["dynamo-0.dynamo$DOMAIN:7100", "dynamo-1.dynamo$DOMAIN:7100", "dynamo-2.dynamo$DOMAIN:7100"]
              }
              dynamo.storage.data-dir = /data
              dynamo.http { hostname = 0.0.0.0, port = 8100, tokens = \${DYNAMO_HTTP_TOKENS} }
              dynamo.http.certificate { path = \${DYNAMO_TLS_CERTIFICATE}, key = \${?DYNAMO_TLS_KEY}, password = \${?DYNAMO_TLS_PASSWORD} }
              # Services and ingresses need a moment to leave a pod that stops.
              dynamo.http.shutdown-delay = 5s
              akka.remote.dot-netty.tcp {
                hostname = 0.0.0.0
                public-hostname = "$POD.dynamo$DOMAIN"
                port = 7100
                enable-ssl = on
                ssl {
                  certificate { path = \${DYNAMO_TLS_CERTIFICATE}, key = \${?DYNAMO_TLS_KEY}, password = \${?DYNAMO_TLS_PASSWORD} }
                  authorities = \${DYNAMO_TLS_AUTHORITIES}
                  revoked = \${?DYNAMO_TLS_REVOKED}
                  require-mutual-authentication = on
                }
              }
              EOF
          ports: [{ name: remoting, containerPort: 7100 }, { name: http, containerPort: 8100 }]
          # A pod stops only once the others can do without it, which a ready pod that refills cannot. Allow the longest refill.
          lifecycle:
            preStop: { exec: { command: [dynamo, admin, can-stop, --wait, 5m, --lease, 10m, --contact, "127.0.0.1:7100"] } }
          # A rolling update waits until the node serves before it restarts the next one.
          readinessProbe: { httpGet: { path: /health/ready, port: http, scheme: HTTPS }, periodSeconds: 2, timeoutSeconds: 5 }
          # HTTP starts once the store is open. A conversion or salvage of a large store gets six hours.
          startupProbe: { httpGet: { path: /health/live, port: http, scheme: HTTPS }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 10800 }
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: HTTPS }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            # The hook gets no response from a hung node.
            terminationGracePeriodSeconds: 30
          volumeMounts: [{ name: data, mountPath: /data }, { name: tls, mountPath: /etc/dynamo/tls, readOnly: true }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
