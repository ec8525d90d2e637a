{{- include "dynaplan.checkUpgrade" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- /* Tells the next upgrade, whose user may not be allowed to read Roles. */}}
  {{- $annotations := dict "dynaplan/rbac-created" (toString .Values.rbac.create) }}
  {{- include "dynaplan.metadata" (list . (dict "annotations" $annotations)) | nindent 2 }}
data:
  planner.yaml: |
    {{- include "dynaplan.config" . | nindent 4 }}
