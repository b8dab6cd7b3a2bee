{{/* Stores the zone of the pod for its node. No other container has the token of the service account. */}}
{{- define "durable.zoneContainer" -}}
- name: zone
  {{- include "durable.container" . | nindent 2 }}
  args: [kubernetes-zone, {{ .Release.Name }}-pods, /tmp/zone]
  env:
    - name: POD_UID
      valueFrom:
        fieldRef:
          fieldPath: metadata.uid
  {{- include "durable.smallResources" . | nindent 2 }}
  volumeMounts:
    - name: data
      mountPath: /tmp
      subPath: tmp
    - name: account
      mountPath: /var/run/secrets/kubernetes.io/serviceaccount
      readOnly: true
{{- end -}}

{{- define "durable.zoneVolume" -}}
- name: account
  projected:
    sources:
      - serviceAccountToken:
          path: token
          expirationSeconds: 600
      - configMap:
          name: kube-root-ca.crt
      - downwardAPI:
          items:
            - path: namespace
              fieldRef:
                fieldPath: metadata.namespace
{{- end -}}
