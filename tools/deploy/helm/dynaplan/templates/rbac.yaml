{{- if .Values.rbac.create }}
{{- $byNamespace := dict }}
{{- range include "dynaplan.fleets" . | fromJsonArray }}
{{- $_ := set $byNamespace .namespace (append (get $byNamespace .namespace | default list) .) }}
{{- end }}
{{- range $namespace, $fleets := $byNamespace }}
{{- $name := include "dynaplan.name" $ }}
{{- if ne $namespace $.Release.Namespace }}
{{- /* Releases of the same name in other namespaces may have a Role there too. */}}
{{- $name = printf "%s.%s" $name $.Release.Namespace }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "dynaplan.metadata" (list $ (dict "name" $name "namespace" $namespace)) | nindent 2 }}
rules:
  {{- include "dynaplan.rules" $fleets | fromJsonArray | toYaml | nindent 2 }}
  {{- /* After `helm upgrade --reuse-values` from an older chart, the value is absent. */}}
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
kind: RoleBinding
metadata:
  {{- include "dynaplan.metadata" (list $ (dict "name" $name "namespace" $namespace)) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "dynaplan.serviceAccount" $ }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
