apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "dynaplan.metadata" (list . dict) | nindent 2 }}
data:
  planner.yaml: |
    {{- include "dynaplan.config" . | nindent 4 }}
