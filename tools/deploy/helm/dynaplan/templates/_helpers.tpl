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

{{- define "dynaplan.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- .Values.serviceAccount.name | default (include "dynaplan.name" .) -}}
{{- else -}}
{{- required "serviceAccount.name is required when serviceAccount.create is false" .Values.serviceAccount.name -}}
{{- end -}}
{{- end }}

{{/* What the planner reads in the whole cluster to follow the nodes. Empty if it does not follow them. */}}
{{- define "dynaplan.nodeResources" -}}
{{- $settings := include "dynaplan.settings" (list (.Values.config | default dict)) | fromJson -}}
{{- $watchesNodes := false -}}
{{- if include "dynaplan.discoverNamespaces" . | fromJsonArray -}}
  {{- $watchesNodes = include "dynaplan.isTrue" (get $settings "kubernetes.watch_nodes") -}}
{{- end -}}
{{- range include "dynaplan.fleets" . | fromJsonArray -}}
  {{- $watchesNodes = or $watchesNodes (include "dynaplan.isTrue" (get .settings "kubernetes.watch_nodes")) -}}
{{- end -}}
{{- if include "dynaplan.isTrue" (get $settings "kubernetes.whole_nodes") }}nodes, pods, resourcequotas, priorityclasses{{ else if $watchesNodes }}nodes{{ end -}}
{{- end }}

{{/* OpenShift assigns the IDs from the namespace's range, and refuses a pod with the chart's defaults. Other IDs stay. */}}
{{- define "dynaplan.podSecurityContext" -}}
{{- $context := .Values.podSecurityContext | default dict -}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
  {{- range list "runAsUser" "runAsGroup" "fsGroup" -}}
    {{- if eq (get $context . | int) 10001 -}}
      {{- $context = omit $context . -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toYaml $context -}}
{{- end }}

{{/* Takes a configuration, a dotted name and a value. Sets the field in the form in which the configuration has it, or else in its section. */}}
{{- define "dynaplan.set" -}}
{{- $config := first . -}}
{{- $name := index . 1 -}}
{{- if hasKey $config $name -}}
  {{- $_ := set $config $name (last .) -}}
{{- else -}}
  {{- $path := splitn "." 2 $name -}}
  {{- $_ := set $config $path._0 (set (get $config $path._0 | default dict) $path._1 (last .)) -}}
{{- end -}}
{{- end }}

{{/* Matches the top-level names that apply to the whole process. */}}
{{- define "dynaplan.processSettings" -}}
^((http|log|retention)(\..*)?|.*_port|enable_runtime_reconfiguration|runtime_warmup_trace_dir|gpu_prices?|deployments)$
{{- end }}

{{/* The planner's configuration file. */}}
{{- define "dynaplan.config" -}}
{{- $config := deepCopy (.Values.config | default dict) -}}
{{- $common := include "dynaplan.settings" (list (omit $config "deployments")) | fromJson -}}
{{- if and $config.metric_reporting_prometheus_port (ne (int $config.metric_reporting_prometheus_port) (int .Values.metrics.port)) -}}
  {{- fail "set metrics.port instead of config.metric_reporting_prometheus_port: the probes use that port" -}}
{{- end -}}
{{- if ne (get $common "kubernetes.graph" | default .Values.graph | toString) .Values.graph -}}
  {{- fail "set graph instead of config.kubernetes.graph" -}}
{{- end -}}
{{- $fleets := include "dynaplan.fleets" . | fromJsonArray -}}
{{- include "dynaplan.checkOverlap" $fleets -}}
{{- $hasStandby := gt (int .Values.replicas) 1 -}}

{{- range $index, $fleet := $fleets -}}
  {{- $own := $config -}}
  {{- if $config.deployments -}}
    {{- $own = index $config.deployments $index -}}
    {{- range keys $own -}}
      {{- if regexMatch (include "dynaplan.processSettings" .) . -}}
        {{- fail (printf "%s%s applies to the whole process; remove it from the entry" $fleet.place .) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- with .impliedMode -}}
    {{- $_ := set $own "mode" . -}}
  {{- end -}}
  {{- if .namesLease -}}
    {{- include "dynaplan.set" (list $own "kubernetes.lease_name" .lease) -}}
  {{- end -}}
  {{- /* With the value graph, the pod's environment selects this backend. */ -}}
  {{- if and .graph (not $.Values.graph) (not (get .settings "discovery.backend")) -}}
    {{- include "dynaplan.set" (list $own "discovery.backend" "kubernetes") -}}
  {{- end -}}
  {{- $elects := index .settings "kubernetes.leader_election" -}}
  {{- if and $hasStandby (ne (get .settings "decisions.store") "etcd") (not (kindIs "invalid" $elects)) (not (include "dynaplan.isTrue" $elects)) -}}
    {{- fail (print .place "more than one replica requires leader election: remove kubernetes.leader_election") -}}
  {{- end -}}
{{- end -}}

{{- with include "dynaplan.discoverNamespaces" . | fromJsonArray -}}
  {{- include "dynaplan.set" (list $config "kubernetes.discover_namespaces" .) -}}
{{- end -}}
{{- if not .Values.graph -}}
  {{- $_ := set $config "environment" ($config.environment | default "kubernetes") -}}
{{- end -}}
{{- $_ := set $config "metric_reporting_prometheus_port" .Values.metrics.port -}}
{{- if and $hasStandby (ne (get $common "decisions.store") "etcd") -}}
  {{- include "dynaplan.set" (list $config "kubernetes.leader_election" true) -}}
{{- end -}}
{{- toYaml $config -}}
{{- end }}

{{/* Covers what needs a restart. With deployments, that is only what applies to the whole process. */}}
{{- define "dynaplan.checksum" -}}
{{- $config := include "dynaplan.config" . | fromYaml -}}
{{- $runtime := .Files.Get "files/runtime-settings.json" | fromJson -}}
{{- if or $config.deployments (include "dynaplan.discoverNamespaces" . | fromJsonArray) -}}
  {{- $settings := include "dynaplan.settings" (list $config) | fromJson -}}
  {{- $kept := pick $settings "kubernetes.discover_namespaces" "kubernetes.max_models" "kubernetes.max_models_per_namespace" "kubernetes.whole_nodes" -}}
  {{- $_ := set $kept "deployments" true -}}
  {{- range $name, $value := $config -}}
    {{- if and (ne $name "deployments") (regexMatch (include "dynaplan.processSettings" .) $name) -}}
      {{- $_ := set $kept $name $value -}}
    {{- end -}}
  {{- end -}}
  {{- $config = $kept -}}
{{- else -}}
  {{- $config = include "dynaplan.settings" (list $config) | fromJson -}}
  {{- range $runtime.settings -}}
    {{- $_ := unset $config . -}}
  {{- end -}}
  {{- range $pool := $config.pools -}}
    {{- range $runtime.pools -}}
      {{- $_ := unset $pool . -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toYaml $config | sha256sum -}}
{{- end }}
