{{- /* RBAC cannot select by label, so these rules cover all workloads of a namespace. */}}
{{- if .Values.rbac.create }}
{{- $settings := include "dynaplan.settings" (list (.Values.config | default dict)) | fromJson }}
{{- $name := include "dynaplan.discoveryRoleName" . }}
{{- range $namespace := include "dynaplan.discoverNamespaces" . | fromJsonArray }}
{{- $kind := "Role" }}
{{- $metadata := include "dynaplan.metadata" (list $ (dict "name" $name "namespace" $namespace)) | fromYaml }}
{{- if eq $namespace "*" }}
{{- $kind = "ClusterRole" }}
{{- $metadata = omit $metadata "namespace" }}
{{- end }}
{{- $workloads := dict "deployments" "apps" "statefulsets" "apps" }}
{{- if include "dynaplan.coversGroup" (list $ "leaderWorkerSets" "leaderworkerset.x-k8s.io") }}
{{- $_ := set $workloads "leaderworkersets" "leaderworkerset.x-k8s.io" }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  {{- range $resource, $group := $workloads }}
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
  {{- if include "dynaplan.coversGroup" (list $ "scaledObjects" "keda.sh") }}
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [list, watch]
  {{- end }}
  - apiGroups: [""]
    resources: [pods]
    verbs: {{ include "dynaplan.podVerbs" (omit $settings "advisory") }}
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
