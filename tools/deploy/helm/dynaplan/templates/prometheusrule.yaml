{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "dynaplan.metadata" (list . .Values.prometheusRule) | nindent 2 }}
spec:
  groups:
    {{- (.Files.Get "files/alert-rules.yaml" | fromYaml).groups | toYaml | nindent 4 }}
{{- end }}
