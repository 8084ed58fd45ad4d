# Rejects any update that lowers the replicas of a StatefulSet named dynamo, in every namespace. 'kubectl scale' still
# works, because it uses the scale subresource. Needs Kubernetes 1.30 and a cluster administrator.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: dynamo-replicas }
spec:
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets], resourceNames: [dynamo] }
  validations:
    - expression: object.spec.replicas >= oldObject.spec.replicas
      messageExpression: >-
        "this update would remove pods. Put 'replicas: " + string(oldObject.spec.replicas) +
        "' into the manifest, or let the members leave and then use 'kubectl scale'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: dynamo-replicas }
spec:
  policyName: dynamo-replicas
  validationActions: [Deny]
