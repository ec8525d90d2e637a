{{/*
What the release scales. A fleet is an entry of config.deployments, or else the whole of config.
A template can only return text, so these return JSON.
*/}}

{{/* Takes a list of configurations, and returns their settings under dotted names. Later ones override earlier ones, as in the planner. */}}
{{- define "dynaplan.settings" -}}
{{- $settings := dict -}}
{{- range . -}}
  {{- range $name, $value := . -}}
    {{- if kindIs "map" $value -}}
      {{- range $field, $inner := $value -}}
        {{- $_ := set $settings (print $name "." $field) $inner -}}
      {{- end -}}
    {{- else -}}
      {{- $_ := set $settings $name $value -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $settings -}}
{{- end }}

{{/* Takes the root context and an entry of config.deployments, which is empty if there is no such list. */}}
{{- define "dynaplan.fleet" -}}
{{- $root := first . -}}
{{- $entry := last . -}}
{{- $settings := include "dynaplan.settings" (list (omit ($root.Values.config | default dict) "deployments") $entry) | fromJson -}}
{{- $name := empty $entry | ternary "" (toString $entry.name) -}}
{{- $place := empty $entry | ternary "" (printf "config.deployments: %s: " $name) -}}
{{- $graph := get $settings "kubernetes.graph" | default $root.Values.graph | toString -}}

{{- $workloads := list (get $settings "kubernetes.decode_workload") (get $settings "kubernetes.prefill_workload") -}}
{{- range $settings.pools -}}
  {{- if not (get . (empty $graph | ternary "workload" "component")) -}}
    {{- fail (printf "%sthe pool %q needs a workload, or with graph a component" $place (toString .name)) -}}
  {{- end -}}
  {{- $workloads = append $workloads .workload -}}
{{- end -}}
{{- $workloads = compact $workloads | toStrings -}}
{{- if eq (empty $graph) (empty $workloads) -}}
  {{- if $entry -}}
    {{- fail (print $place "set either a graph, or kubernetes.decode_workload or prefill_workload, or a workload for each of pools") -}}
  {{- end -}}
  {{- fail "set either graph, or config.kubernetes.decode_workload or prefill_workload, or a workload for each of config.pools, or config.deployments" -}}
{{- end -}}

{{- /* The planner's default mode, disagg, needs a workload for each role. */ -}}
{{- $impliedMode := "" -}}
{{- if and $workloads (not (regexMatch "(^| |--|=)mode[= ]" (join " " $root.Values.extraArgs))) -}}
  {{- $roles := list -}}
  {{- range list "prefill" "decode" -}}
    {{- if get $settings (printf "kubernetes.%s_workload" .) }}{{ $roles = append $roles . }}{{ end -}}
  {{- end -}}
  {{- range $settings.pools -}}
    {{- $roles = append $roles (eq (toString .role) "prefill" | ternary "prefill" "decode") -}}
  {{- end -}}
  {{- $roles = uniq $roles | sortAlpha | join " and " -}}
  {{- $impliedMode = and (empty $settings.mode) (eq $roles "decode") | ternary "agg" "" -}}
  {{- $mode := $settings.mode | default $impliedMode | default "disagg" -}}
  {{- $needed := get (dict "agg" "decode" "disagg" "decode and prefill") $mode | default $mode -}}
  {{- if ne $roles $needed -}}
    {{- fail (printf "%smode %s needs workloads for %s, but there are workloads for %s; change mode or the workloads" $place $mode $needed $roles) -}}
  {{- end -}}
{{- end -}}

{{- /* The first name is the planner's default. The Lease of pools is not named after a workload, so that it stays when they change. */ -}}
{{- $suffix := has $settings.mode (list "prefill" "decode") | ternary (print "-" $settings.mode) "" -}}
{{- $lease := print ($graph | default (first $workloads) | base) "-dynaplan" $suffix -}}
{{- $namesLease := and (not (empty $settings.pools)) (empty $graph) -}}
{{- if $namesLease -}}
  {{- $prefix := empty $entry | ternary "" (print (replace "_" "-" $name) "-") -}}
  {{- $lease = printf "%s%s.%s" $prefix (include "dynaplan.name" $root) $root.Release.Namespace -}}
{{- end -}}

{{- dict "name" $name "place" $place "settings" $settings "graph" $graph "workloads" $workloads "namesLease" $namesLease
      "impliedMode" $impliedMode "annotatesPause" (dig "pause" true $root.Values.rbac)
      "lease" (get $settings "kubernetes.lease_name" | default $lease | toString)
      "namespace" (include "dynaplan.targetNamespace" (list $root (get $settings "kubernetes.namespace"))) | toJson -}}
{{- end }}

{{/* Not empty if the values name a model at the top level. */}}
{{- define "dynaplan.namesModel" -}}
{{- $settings := include "dynaplan.settings" (list (.Values.config | default dict)) | fromJson -}}
{{- $names := pick $settings "pools" "scrape.targets" "kubernetes.graph" "kubernetes.decode_workload" "kubernetes.prefill_workload" -}}
{{- if or .Values.graph (values $names | compact) }}true{{ end -}}
{{- end }}

{{/* All fleets, in the order of config.deployments. */}}
{{- define "dynaplan.fleets" -}}
{{- $fleets := list -}}
{{- range (.Values.config | default dict).deployments | default (include "dynaplan.namesModel" . | empty | ternary list (list dict)) -}}
  {{- $fleets = append $fleets (include "dynaplan.fleet" (list $ .) | fromJson) -}}
{{- end -}}
{{- toJson $fleets -}}
{{- end }}

{{/* Takes the root context and kubernetes.namespace. Returns the namespace of a fleet, its Services and its Lease. */}}
{{- define "dynaplan.targetNamespace" -}}
{{- $root := first . -}}
{{- $configured := last . -}}
{{- $namespace := $configured | default $root.Release.Namespace | toString -}}
{{- $others := list -}}
{{- range $root.Values.extraEnv -}}
  {{- if and (not $configured) (eq .name "DYN_PARENT_DGD_K8S_NAMESPACE") .value -}}
    {{- $others = append $others .value -}}
  {{- end -}}
{{- end -}}
{{- range regexFindAll "kubernetes\\.namespace=\\S+" (join " " $root.Values.extraArgs) -1 -}}
  {{- $others = append $others (trimPrefix "kubernetes.namespace=" .) -}}
{{- end -}}
{{- if and $root.Values.rbac.create (without $others $namespace) -}}
  {{- fail "set config.kubernetes.namespace instead of naming the namespace in extraEnv or extraArgs: the Role is created there" -}}
{{- end -}}
{{- $namespace -}}
{{- end }}

{{/* PLURAL.GROUP for a workload. A chart cannot use API discovery, so other kinds must have that form already. */}}
{{- define "dynaplan.resource" -}}
{{- $kind := dir . | lower -}}
{{- if regexMatch "^deploy(ments?)?((\\.v1)?\\.apps)?$" $kind -}}
deployments.apps
{{- else if regexMatch "^(sts|statefulsets?)((\\.v1)?\\.apps)?$" $kind -}}
statefulsets.apps
{{- else if regexMatch "^(lws|leaderworkersets?)(\\.|$)" $kind -}}
leaderworkersets.leaderworkerset.x-k8s.io
{{- else -}}
{{- regexReplaceAll "^([^.]+)\\.v[0-9][a-z0-9]*\\." $kind "${1}." -}}
{{- end -}}
{{- end }}

{{/* Takes the fleets, and fails if two of them would use the same name, workload or Lease. */}}
{{- define "dynaplan.checkOverlap" -}}
{{- $names := dict -}}
{{- $owners := dict -}}
{{- range $fleet := . -}}
  {{- if hasKey $names .name -}}
    {{- fail (printf "config.deployments: %s is listed twice; give each entry its own name" .name) -}}
  {{- end -}}
  {{- $_ := set $names .name true -}}

  {{- $claims := list -}}
  {{- range .workloads -}}
    {{- $claims = append $claims (list (printf "scale %s/%s" (include "dynaplan.resource" .) (base .)) "list each workload once") -}}
  {{- end -}}
  {{- if .graph -}}
    {{- $roles := dict "prefill" (list "prefill") "decode" (list "decode") "agg" (list "decode") -}}
    {{- range get $roles (toString .settings.mode) | default (list "decode" "prefill") -}}
      {{- $claims = append $claims (list (printf "scale the %s workers of the graph %s" . $fleet.graph) "give each its own kubernetes.graph") -}}
    {{- end -}}
  {{- end -}}
  {{- $claims = append $claims (list (print "use the Lease " .lease) "give each its own kubernetes.lease_name") -}}

  {{- range $claims -}}
    {{- $claim := printf "%s in the namespace %s" (first .) $fleet.namespace -}}
    {{- if not (hasKey $owners $claim) -}}
      {{- $_ := set $owners $claim $fleet.name -}}
    {{- else if eq (get $owners $claim) $fleet.name -}}
      {{- fail (printf "%stwo pools or roles would %s; %s" $fleet.place $claim (last .)) -}}
    {{- else -}}
      {{- fail (printf "config.deployments: %s and %s would both %s; %s" (get $owners $claim) $fleet.name $claim (last .)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}
