{{- /* RBAC cannot select by label, so these rules cover all workloads of a namespace. */}}
{{- if .Values.rbac.create }}
{{- $settings := include "dynaplan.settings" (list (.Values.config | default dict)) | fromJson }}
{{- /* Releases of the same name may run in other namespaces. */}}
{{- $name := printf "%s.%s.discovery" (include "dynaplan.name" .) .Release.Namespace }}
{{- range $namespace := include "dynaplan.discoverNamespaces" . | fromJsonArray }}
{{- $kind := "Role" }}
{{- $metadata := include "dynaplan.metadata" (list $ (dict "name" $name "namespace" $namespace)) | fromYaml }}
{{- if eq $namespace "*" }}
{{- $kind = "ClusterRole" }}
{{- $metadata = omit $metadata "namespace" }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  {{- range $resource, $group := dict "deployments" "apps" "statefulsets" "apps" "leaderworkersets" "leaderworkerset.x-k8s.io" }}
  - apiGroups: [{{ $group }}]
    resources: [{{ $resource }}]
    verbs: [get, list, watch{{ if dig "pause" true $.Values.rbac }}, patch{{ end }}]
  - apiGroups: [{{ $group }}]
    resources: [{{ $resource }}/scale]
    verbs: [get, patch]
  {{- end }}
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list, watch]
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch{{ if include "dynaplan.isTrue" (get $settings "kubernetes.pod_deletion_cost") }}, patch{{ end }}]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims]
    verbs: [list, watch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
  {{- if dig "events" true $.Values.rbac }}
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  {{- end }}
  {{- with $.Values.rbac.extraRules }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "dynaplan.serviceAccount" $ }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
