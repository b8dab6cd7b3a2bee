{{- if .Values.zoneLookup -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-zone
automountServiceAccountToken: false
---
# The EndpointSlices of the Service have the zone of each pod. Their names are generated, so the rule cannot name them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}-zone
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}-zone
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ .Release.Name }}-zone
subjects:
  - kind: ServiceAccount
    name: {{ .Release.Name }}-zone
{{- end }}
