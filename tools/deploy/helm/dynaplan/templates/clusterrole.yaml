{{- $resources := include "dynaplan.nodeResources" . }}
{{- if and .Values.rbac.create (dig "nodes" true .Values.rbac) $resources }}
{{- /* Releases of the same name may run in other namespaces. */}}
{{- $name := printf "%s.%s" (include "dynaplan.name" .) .Release.Namespace }}
{{- $metadata := omit (include "dynaplan.metadata" (list . (dict "name" $name)) | fromYaml) "namespace" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [{{ trimSuffix ", priorityclasses" $resources }}]
    verbs: [list, watch]
  {{- if contains "priorityclasses" $resources }}
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [list, watch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "dynaplan.serviceAccount" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
