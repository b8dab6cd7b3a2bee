{{/* Stores the zone of the pod for its node. No other container has the token of the service account. */}}
{{- define "hexad.zoneContainer" -}}
- name: zone
  {{- include "hexad.container" . | nindent 2 }}
  args: [kubernetes-zone, {{ quote .Release.Name }}, /data/zone.conf]
  env:
    - name: POD_UID
      valueFrom:
        fieldRef:
          fieldPath: metadata.uid
  resources:
    {{- default dict .Values.resources | toYaml | nindent 4 }}
  volumeMounts:
    - name: data
      mountPath: /data
    - name: account
      mountPath: /var/run/secrets/kubernetes.io/serviceaccount
      readOnly: true
{{- end -}}

{{- define "hexad.zoneVolume" -}}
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
