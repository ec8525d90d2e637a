{{- define "dynaplan.name" -}}
{{- $chart := .Values.nameOverride | default "dynaplan" -}}
{{- $name := contains $chart .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $chart) -}}
{{- .Values.fullnameOverride | default $name | replace "." "-" | trunc 63 | trimSuffix "-" -}}
{{- end }}

{{- define "dynaplan.selector" -}}
app.kubernetes.io/name: {{ .Values.nameOverride | default "dynaplan" | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Takes the root context and a map that may set an object's name, namespace, labels and annotations. */}}
{{- define "dynaplan.metadata" -}}
{{- $root := first . -}}
{{- $own := last . | default dict -}}
{{- $standard := dict "app.kubernetes.io/version" $root.Chart.AppVersion "app.kubernetes.io/managed-by" $root.Release.Service -}}
name: {{ $own.name | default (include "dynaplan.name" $root) | quote }}
namespace: {{ $own.namespace | default $root.Release.Namespace | quote }}
labels:
  {{- merge (include "dynaplan.selector" $root | fromYaml) ($own.labels | default dict) ($root.Values.commonLabels | default dict) $standard | toYaml | nindent 2 }}
{{- with merge dict ($own.annotations | default dict) ($root.Values.commonAnnotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Not empty if the planner reads the value as true. It also accepts booleans written as strings. */}}
{{- define "dynaplan.isTrue" -}}
{{- if has (toString . | trim | lower) (list "true" "yes" "on" "1" "t" "y") }}true{{ end -}}
{{- end }}

{{/* The namespace of the graph or workloads, their Services and the Lease. */}}
{{- define "dynaplan.targetNamespace" -}}
{{- $configured := ((.Values.config | default dict).kubernetes | default dict).namespace -}}
{{- $namespace := $configured | default .Release.Namespace | toString -}}
{{- $others := list -}}
{{- range .Values.extraEnv -}}
{{- if and (not $configured) (eq .name "DYN_PARENT_DGD_K8S_NAMESPACE") .value -}}
{{- $others = append $others .value -}}
{{- end -}}
{{- end -}}
{{- range regexFindAll "kubernetes\\.namespace=\\S+" (join " " .Values.extraArgs) -1 -}}
{{- $others = append $others (trimPrefix "kubernetes.namespace=" .) -}}
{{- end -}}
{{- if without $others $namespace -}}
{{- fail "set config.kubernetes.namespace instead of naming the namespace in extraEnv or extraArgs: the Role is created there" -}}
{{- end -}}
{{- $namespace -}}
{{- end }}

{{- define "dynaplan.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- .Values.serviceAccount.name | default (include "dynaplan.name" .) -}}
{{- else -}}
{{- required "serviceAccount.name is required when serviceAccount.create is false" .Values.serviceAccount.name -}}
{{- end -}}
{{- end }}

{{- define "dynaplan.config" -}}
{{- $config := deepCopy (.Values.config | default dict) -}}
{{- $kubernetes := $config.kubernetes | default dict -}}
{{- if and $config.metric_reporting_prometheus_port (ne (int $config.metric_reporting_prometheus_port) (int .Values.metrics.port)) -}}
{{- fail "set metrics.port instead of config.metric_reporting_prometheus_port: the probes use that port" -}}
{{- end -}}
{{- if and $kubernetes.graph (ne $kubernetes.graph .Values.graph) -}}
{{- fail "set graph instead of config.kubernetes.graph" -}}
{{- end -}}
{{- range $config.pools -}}
{{- if not (get . (empty $.Values.graph | ternary "workload" "component")) -}}
{{- fail (printf "the pool %q needs a workload, or with graph a component" (toString .name)) -}}
{{- end -}}
{{- end -}}
{{- if eq (empty .Values.graph) (empty (include "dynaplan.workloads" .)) -}}
{{- fail "set either graph, or config.kubernetes.decode_workload or prefill_workload, or a workload for each of config.pools" -}}
{{- end -}}
{{- if not .Values.graph -}}
{{- $_ := set $config "environment" ($config.environment | default "kubernetes") -}}
{{- if $config.pools -}}
{{- $_ := set $config "kubernetes" (set $kubernetes "lease_name" (include "dynaplan.lease" .)) -}}
{{- end -}}
{{- end -}}
{{- $_ := set $config "metric_reporting_prometheus_port" .Values.metrics.port -}}
{{- if and (gt (int .Values.replicas) 1) (ne (dig "decisions" "store" "" $config) "etcd") -}}
{{- if not (or (kindIs "invalid" $kubernetes.leader_election) (include "dynaplan.isTrue" $kubernetes.leader_election)) -}}
{{- fail "more than one replica requires leader election: remove config.kubernetes.leader_election" -}}
{{- end -}}
{{- $_ := set $config "kubernetes" (set $kubernetes "leader_election" true) -}}
{{- end -}}
{{- toYaml $config -}}
{{- end }}
