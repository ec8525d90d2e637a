{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "dynaplan.name" . }}
  {{- include "dynaplan.metadata" . | nindent 2 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- $rules := .Files.Get "files/alert-rules.yaml" | fromYaml }}
    {{- required "files/alert-rules.yaml must link to tools/monitoring/alert-rules.yaml" $rules.groups | toYaml | nindent 4 }}
{{- end }}
