{{/* The workloads of the configuration, decode first, separated by spaces. Empty for a graph. */}}
{{- define "dynaplan.workloads" -}}
{{- $kubernetes := (.Values.config | default dict).kubernetes | default dict -}}
{{- $workloads := list $kubernetes.decode_workload $kubernetes.prefill_workload -}}
{{- range (.Values.config | default dict).pools -}}
{{- $workloads = append $workloads .workload -}}
{{- end -}}
{{- $workloads | compact | join " " -}}
{{- end }}

{{/* The Lease of workloads. With pools it is named after the release, so that it stays when the list changes. */}}
{{- define "dynaplan.lease" -}}
{{- $config := .Values.config -}}
{{- $suffix := has $config.mode (list "prefill" "decode") | ternary (print "-" $config.mode) "" -}}
{{- $name := print (include "dynaplan.workloads" . | splitList " " | first | base) "-dynaplan" $suffix -}}
{{- if $config.pools -}}
{{- $name = printf "%s.%s" (include "dynaplan.name" .) .Release.Namespace -}}
{{- end -}}
{{- ($config.kubernetes | default dict).lease_name | default $name -}}
{{- end }}

{{/* PLURAL.GROUP for a kind. A chart cannot use API discovery, so other kinds must have that form already. */}}
{{- define "dynaplan.resource" -}}
{{- if regexMatch "^deploy(ments?)?((\\.v1)?\\.apps)?$" . -}}
deployments.apps
{{- else if regexMatch "^(sts|statefulsets?)((\\.v1)?\\.apps)?$" . -}}
statefulsets.apps
{{- else if regexMatch "^(lws|leaderworkersets?)(\\.|$)" . -}}
leaderworkersets.leaderworkerset.x-k8s.io
{{- else if contains "." . -}}
{{- regexReplaceAll "^([^.]+)\\.v[0-9][a-z0-9]*\\." . "${1}." -}}
{{- else -}}
{{- fail (printf "cannot create a Role for the kind %q: write the workload as PLURAL.GROUP/NAME" .) -}}
{{- end -}}
{{- end }}

{{- define "dynaplan.workloadRules" -}}
{{- $config := .Values.config -}}
{{- $advisory := include "dynaplan.isTrue" $config.advisory -}}
{{- $workloads := include "dynaplan.workloads" . | splitList " " -}}
{{- range $workloads }}
{{- if not (contains "/" .) }}
{{- fail (printf "write the workload %q as KIND/NAME, such as deployment/vllm" .) }}
{{- end }}
{{- $resource := include "dynaplan.resource" (dir . | lower) | splitn "." 2 }}
- apiGroups: [{{ quote $resource._1 }}]
  resources: [{{ $resource._0 }}]
  resourceNames: [{{ base . | quote }}]
  verbs: [get]
- apiGroups: [{{ quote $resource._1 }}]
  resources: [{{ $resource._0 }}/scale]
  resourceNames: [{{ base . | quote }}]
  verbs: [get{{ if not $advisory }}, patch{{ end }}]
{{- end }}
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ include "dynaplan.lease" . | quote }}]
  verbs: [get, update]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
{{- if not $advisory }}
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [list]
{{- end }}
{{- $annotates := and (not $advisory) (include "dynaplan.isTrue" ($config.kubernetes | default dict).pod_deletion_cost) }}
{{- if or $annotates $config.pools }}
- apiGroups: [""]
  resources: [pods]
  verbs: [list{{ if $annotates }}, patch{{ end }}]
{{- end }}
{{- end }}
