{{- if .Values.rbac.create }}
{{- $namespace := include "dynaplan.targetNamespace" . }}
{{- $name := include "dynaplan.name" . }}
{{- if ne $namespace .Release.Namespace }}
{{- /* Releases of the same name in other namespaces may have a Role there too. */}}
{{- $name = printf "%s.%s" $name .Release.Namespace }}
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "dynaplan.metadata" (list . (dict "name" $name "namespace" $namespace)) | nindent 2 }}
rules:
  {{- if include "dynaplan.workloads" . }}
  {{- include "dynaplan.workloadRules" . | trim | nindent 2 }}
  {{- else }}
  - apiGroups: [nvidia.com]
    resources: [dynamographdeployments]
    verbs: [get, patch]
  - apiGroups: [nvidia.com]
    resources: [dynamographdeploymentscalingadapters/scale]
    verbs: [patch]
  - apiGroups: [nvidia.com]
    resources: [dynamoworkermetadatas]
    verbs: [list, watch]
  {{- if eq (dig "kubernetes" "discovery_mode" "pod" (.Values.config | default dict)) "container" }}
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  {{- else if (.Values.config | default dict).pools }}
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  {{- end }}
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
  {{- end }}
  {{- with .Values.rbac.extraRules }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "dynaplan.metadata" (list . (dict "name" $name "namespace" $namespace)) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "dynaplan.serviceAccount" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
