{{/*
Which models an upgrade stops scaling. `lookup` finds nothing in `helm template`, which therefore renders a first installation.
*/}}

{{/* The name and the settings of the installed revision. The settings are empty if there is none, or if its file is broken. */}}
{{- define "dynaplan.previous" -}}
{{- $previous := dict "settings" dict -}}
{{- if .Release.IsUpgrade -}}
  {{- $candidates := list (lookup "v1" "ConfigMap" .Release.Namespace (include "dynaplan.name" .)) | compact -}}
  {{- if not $candidates -}}
    {{- /* The upgrade may change fullnameOverride. */ -}}
    {{- $candidates = (lookup "v1" "ConfigMap" .Release.Namespace "").items | default list -}}
  {{- end -}}
  {{- $selector := include "dynaplan.selector" . | fromYaml -}}
  {{- range $candidates -}}
    {{- $labels := pick (.metadata.labels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" -}}
    {{- if deepEqual $labels $selector -}}
      {{- $config := get (.data | default dict) "planner.yaml" | fromYaml -}}
      {{- if and $config (not $config.Error) -}}
        {{- $previous = dict "name" .metadata.name "settings" (include "dynaplan.settings" (list $config) | fromJson)
              "hasRoles" (dig "annotations" "dynaplan/rbac-created" "" .metadata | eq "true") -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $previous -}}
{{- end }}

{{/* Takes the root context and a namespace or "*". Returns the API groups in the installed Role for labelled workloads. */}}
{{- define "dynaplan.installedGroups" -}}
{{- $kind := eq (last .) "*" | ternary "ClusterRole" "Role" -}}
{{- $groups := list -}}
{{- if (first .).Release.IsUpgrade -}}
  {{- range (lookup "rbac.authorization.k8s.io/v1" $kind (trimAll "*" (last .)) (include "dynaplan.discoveryRoleName" (first .))).rules -}}
    {{- $groups = concat $groups (.apiGroups | default list) -}}
  {{- end -}}
{{- end -}}
{{- toJson $groups -}}
{{- end }}

{{/*
Takes the root context, settings and the value graph. Returns each workload or graph that they name, as "RESOURCE/NAME in NAMESPACE",
with the name of its entry. Unlike dynaplan.fleets, it accepts invalid settings, because the installed revision may have them.
*/}}
{{- define "dynaplan.listedObjects" -}}
{{- $root := first . -}}
{{- $common := index . 1 -}}
{{- $graph := last . -}}
{{- $objects := dict -}}
{{- range $entry := $common.deployments | default (list dict) -}}
  {{- $settings := include "dynaplan.settings" (list (omit $common "deployments") $entry) | fromJson -}}
  {{- $namespace := include "dynaplan.ownNamespace" (list $root $settings) -}}
  {{- $names := list (get $settings "kubernetes.decode_workload") (get $settings "kubernetes.prefill_workload") -}}
  {{- range $settings.pools -}}
    {{- $names = append $names .workload -}}
  {{- end -}}
  {{- with get $settings "kubernetes.graph" | default $graph -}}
    {{- $names = append $names (print "dynamographdeployments/" .) -}}
  {{- end -}}
  {{- range compact $names | toStrings -}}
    {{- $resource := include "dynaplan.resource" . | splitList "." | first -}}
    {{- $_ := set $objects (printf "%s/%s in %s" $resource (base .) $namespace) ($entry.name | default "" | toString) -}}
  {{- end -}}
{{- end -}}
{{- toJson $objects -}}
{{- end }}

{{- define "dynaplan.nowListed" -}}
{{- include "dynaplan.listedObjects" (list . (include "dynaplan.settings" (list (.Values.config | default dict)) | fromJson) .Values.graph) -}}
{{- end }}

{{/* The namespaces that the installed revision watches and the new one does not. "*" stands for all others. */}}
{{- define "dynaplan.droppedNamespaces" -}}
{{- $now := include "dynaplan.discoverNamespaces" . | fromJsonArray -}}
{{- $dropped := list -}}
{{- range get (include "dynaplan.previous" . | fromJson).settings "kubernetes.discover_namespaces" | default list -}}
  {{- if not (or (has . $now) (has "*" $now)) -}}
    {{- $dropped = append $dropped . -}}
  {{- end -}}
{{- end -}}
{{- toJson $dropped -}}
{{- end }}

{{/* The labelled workloads of those namespaces that no entry lists. Whoever created the chart's Role there may list them. */}}
{{- define "dynaplan.droppedLabelled" -}}
{{- $found := list -}}
{{- if and .Values.rbac.create (dig "lookupWorkloads" true .Values.rbac) -}}
  {{- $now := include "dynaplan.discoverNamespaces" . | fromJsonArray -}}
  {{- $listed := include "dynaplan.nowListed" . | fromJson -}}
  {{- $kinds := dict "Deployment" "apps/v1" "StatefulSet" "apps/v1" -}}
  {{- if and (.Capabilities.APIVersions.Has "leaderworkerset.x-k8s.io/v1") (ne (toString .Values.rbac.leaderWorkerSets) "false") -}}
    {{- $_ := set $kinds "LeaderWorkerSet" "leaderworkerset.x-k8s.io/v1" -}}
  {{- end -}}
  {{- range $namespace := include "dynaplan.droppedNamespaces" . | fromJsonArray -}}
    {{- range $kind, $version := $kinds -}}
      {{- range (lookup $version $kind (trimAll "*" $namespace) "").items -}}
        {{- $labels := .metadata.labels | default dict -}}
        {{- $object := printf "%ss/%s in %s" (lower $kind) .metadata.name .metadata.namespace -}}
        {{- $inherits := and (ne $kind "LeaderWorkerSet") (hasKey $labels "leaderworkerset.sigs.k8s.io/name") -}}
        {{- if and (eq (get $labels "dynaplan/managed") "true") (not (or $inherits (has .metadata.namespace $now) (hasKey $listed $object))) -}}
          {{- $found = append $found $object -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end }}

{{/* Fails if labelled models would stop only as a side effect of other values. */}}
{{- define "dynaplan.checkUpgrade" -}}
{{- $obstacle := include "dynaplan.obstacleToLabels" . -}}
{{- if and $obstacle (not (kindIs "bool" .Values.discoverOwnNamespace)) -}}
  {{- with include "dynaplan.droppedLabelled" . | fromJsonArray -}}
    {{- fail (printf "this upgrade would stop scaling the labelled %s, because %s. To stop scaling them, set discoverOwnNamespace=false" (join ", " .) $obstacle) -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* One line for each workload, graph or namespace that the installed revision scales and the new one does not. */}}
{{- define "dynaplan.dropped" -}}
{{- $previous := include "dynaplan.previous" . | fromJson -}}
{{- $lines := list -}}
{{- if $previous.name -}}
  {{- $graph := "" -}}
  {{- range dig "spec" "template" "spec" "containers" list (lookup "apps/v1" "Deployment" .Release.Namespace $previous.name) -}}
    {{- range .env -}}
      {{- $graph = eq .name "DYN_PARENT_DGD_K8S_NAME" | ternary .value $graph -}}
    {{- end -}}
  {{- end -}}
  {{- $watched := include "dynaplan.discoverNamespaces" . | fromJsonArray -}}
  {{- $listed := include "dynaplan.nowListed" . | fromJson -}}
  {{- range $object, $entry := include "dynaplan.listedObjects" (list . $previous.settings $graph) | fromJson -}}
    {{- if not (hasKey $listed $object) -}}
      {{- $isWatched := or (has "*" $watched) (has (splitList " " $object | last) $watched) -}}
      {{- $mayHaveLabel := and $isWatched (regexMatch "^(deployments|statefulsets|leaderworkersets)/" $object) -}}
      {{- $lines = append $lines (print $object (empty $entry | ternary "" (print ", of the entry " $entry))
            ($mayHaveLabel | ternary ", unless it has the label dynaplan/managed=true" "")) -}}
    {{- end -}}
  {{- end -}}
  {{- range include "dynaplan.droppedNamespaces" . | fromJsonArray -}}
    {{- $lines = append $lines (print "labelled workloads in " (eq . "*" | ternary "all other namespaces" .)) -}}
  {{- end -}}
  {{- $lines = concat $lines (include "dynaplan.droppedLabelled" . | fromJsonArray) -}}
  {{- if and .Values.rbac.create (eq (toString .Values.rbac.leaderWorkerSets) "false") (.Capabilities.APIVersions.Has "leaderworkerset.x-k8s.io/v1") -}}
    {{- range $namespace := $watched -}}
      {{- if include "dynaplan.installedGroups" (list $ $namespace) | fromJsonArray | has "leaderworkerset.x-k8s.io" -}}
        {{- $lines = append $lines (print "labelled LeaderWorkerSets in " (eq $namespace "*" | ternary "all namespaces" $namespace)) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $lines -}}
{{- end }}
