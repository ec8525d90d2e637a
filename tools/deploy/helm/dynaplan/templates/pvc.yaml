{{- if and .Values.persistence.enabled (gt (int .Values.replicas) 1) (ne .Values.persistence.accessMode "ReadWriteMany") }}
{{- fail "replicas share one volume: set persistence.accessMode to ReadWriteMany, or turn persistence off" }}
{{- end }}
{{- if and .Values.persistence.existingClaim (not .Values.persistence.enabled) }}
{{- fail "persistence.existingClaim requires persistence.enabled" }}
{{- end }}
{{- if and .Values.persistence.enabled (not .Values.persistence.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "dynaplan.metadata" (list . .Values.persistence) | nindent 2 }}
spec:
  accessModes: [{{ .Values.persistence.accessMode }}]
  {{- with .Values.persistence.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ .Values.persistence.size }}
{{- end }}
