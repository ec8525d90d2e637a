{{/* Takes the fleets of one namespace, and returns the rules of their Role as JSON. Rules that differ only in their names become one. */}}
{{- define "dynaplan.rules" -}}
{{- $rules := list -}}
{{- $seen := dict -}}
{{- range . -}}
  {{- range include (empty .graph | ternary "dynaplan.workloadRules" "dynaplan.graphRules") . | fromYamlArray -}}
    {{- $key := toJson (list .apiGroups .resources .verbs (empty .resourceNames)) -}}
    {{- $same := get $seen $key -}}
    {{- if not $same -}}
      {{- $_ := set $seen $key . -}}
      {{- $rules = append $rules . -}}
    {{- else if .resourceNames -}}
      {{- $_ := set $same "resourceNames" (concat $same.resourceNames .resourceNames | uniq) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $rules -}}
{{- end }}

{{/* Takes settings. With `patch`, the planner chooses the pods that a scale-down removes. */}}
{{- define "dynaplan.podVerbs" -}}
{{- $chosen := index . "kubernetes.pod_deletion_cost" -}}
{{- $classic := or (eq (toString .preset) "dynamo") (has .optimization_target (list "throughput" "latency" "load")) -}}
{{- $annotates := kindIs "invalid" $chosen | ternary (not $classic) (not (empty (include "dynaplan.isTrue" $chosen))) -}}
[list, watch{{ if and $annotates (not (include "dynaplan.isTrue" .advisory)) }}, patch{{ end }}]
{{- end }}

{{/* RBAC cannot restrict `create` by name. */}}
{{- define "dynaplan.leaseRules" }}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ quote .lease }}]
  verbs: [get, update]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
{{- end }}

{{/* Only an entry of config.deployments is restricted to its own graph: a single planner may answer scale requests for others. */}}
{{- define "dynaplan.graphRules" }}
- apiGroups: [nvidia.com]
  resources: [dynamographdeployments]
  {{- if .name }}
  resourceNames: [{{ quote .graph }}]
  {{- end }}
  verbs: [get, patch]
- apiGroups: [nvidia.com]
  resources: [dynamographdeploymentscalingadapters/scale]
  verbs: [patch]
- apiGroups: [nvidia.com]
  resources: [dynamoworkermetadatas]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [pods]
  verbs: {{ include "dynaplan.podVerbs" .settings }}
- apiGroups: [resource.k8s.io]
  resources: [resourceclaims]
  verbs: [list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
{{- if .name }}
{{- include "dynaplan.leaseRules" . }}
{{- else }}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
{{- end }}
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [list]
{{- end }}

{{- define "dynaplan.workloadRules" }}
{{- $advisory := include "dynaplan.isTrue" .settings.advisory }}
{{- range .workloads }}
{{- if not (regexMatch "^[A-Za-z0-9][A-Za-z0-9.-]*/[A-Za-z0-9][A-Za-z0-9.-]*$" .) }}
{{- fail (printf "%swrite the workload %q as KIND/NAME, such as deployment/vllm" $.place .) }}
{{- end }}
{{- $resource := include "dynaplan.resource" . | splitn "." 2 }}
{{- if not $resource._1 }}
{{- fail (printf "%scannot create a Role for the kind %q: write the workload as PLURAL.GROUP/NAME" $.place $resource._0) }}
{{- end }}
- apiGroups: [{{ quote $resource._1 }}]
  resources: [{{ quote $resource._0 }}]
  resourceNames: [{{ base . | quote }}]
  verbs: [get, list, watch{{ if and $.annotatesPause (not $advisory) }}, patch{{ end }}]
- apiGroups: [{{ quote $resource._1 }}]
  resources: [{{ $resource._0 }}/scale]
  resourceNames: [{{ base . | quote }}]
  verbs: [get{{ if not $advisory }}, patch{{ end }}]
{{- end }}
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
{{- include "dynaplan.leaseRules" . }}
{{- if not $advisory }}
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [list]
{{- end }}
- apiGroups: [""]
  resources: [pods]
  verbs: {{ include "dynaplan.podVerbs" .settings }}
- apiGroups: [resource.k8s.io]
  resources: [resourceclaims]
  verbs: [list, watch]
{{- end }}
