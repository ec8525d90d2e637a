apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "dynaplan.name" . }}
  {{- include "dynaplan.metadata" . | nindent 2 }}
data:
  planner.yaml: |
    {{- include "dynaplan.config" . | nindent 4 }}
