{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "dynaplan.serviceAccount" . }}
  {{- include "dynaplan.metadata" . | nindent 2 }}
{{- end }}
