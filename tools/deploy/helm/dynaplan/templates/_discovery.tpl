{{/* Where labelled workloads become models. */}}

{{/* Takes the root context and settings. Returns the release's own namespace, which is also the default for listed models. */}}
{{- define "dynaplan.ownNamespace" -}}
{{- get (last .) "kubernetes.namespace" | default (first .).Release.Namespace -}}
{{- end }}

{{/*
The first top-level setting that labelled models cannot inherit, because it selects the classic policy, or suits only Dynamo,
a gateway or separate roles. With such a setting and a namespace to discover, the planner would refuse the whole file.
*/}}
{{- define "dynaplan.conflictWithLabels" -}}
{{- $settings := include "dynaplan.settings" (list (omit (.Values.config | default dict) "deployments")) | fromJson -}}
{{- $conflicts := list
      "preset=dynamo" "optimization_target=(throughput|latency|load)"
      "(prefill|decode)_(min|max)_endpoint=" "gateway\\.\\w+=" "(enable_power_awareness|total_gpu_power_limit)=" "policy.engine_silent_s=[01]\\b"
      "bus.endpoints=" "discovery.(backend|components|workers)=" "kubernetes.(api_version|discovery_mode|grove_scale_to_zero)=" -}}
{{- $pattern := printf "^(%s)" (join "|" $conflicts) -}}
{{- $found := empty .Values.graph | ternary list (list "graph") -}}
{{- range $name, $value := $settings -}}
  {{- if and $value (regexMatch $pattern (printf "%s=%v" $name $value)) -}}
    {{- $found = append $found (print "config." $name) -}}
  {{- end -}}
{{- end -}}
{{- range $index, $argument := .Values.extraArgs -}}
  {{- $next := index (append $.Values.extraArgs "") (add1 $index) -}}
  {{- $assignment := printf "%s=%s" ($argument | trimPrefix "--set=" | trimPrefix "--" | replace "-" "_") $next -}}
  {{- if regexMatch $pattern $assignment -}}
    {{- $found = append $found (printf "%s in extraArgs" $argument) -}}
  {{- end -}}
{{- end -}}
{{- first $found | default "" -}}
{{- end }}

{{/* If the other values rule labels out, says which and what to do about it. */}}
{{- define "dynaplan.obstacleToLabels" -}}
{{- if (.Values.config | default dict).deployments -}}
  {{- with include "dynaplan.conflictWithLabels" . -}}
    {{ . }} cannot apply to labelled models; move it to the entries of config.deployments
  {{- end -}}
{{- else if include "dynaplan.namesModel" . -}}
  the values name a single model; move its graph, workloads, pools and scrape.targets to an entry of config.deployments
{{- end -}}
{{- end }}

{{/* Not empty if the planner looks for labels in its own namespace, although config.kubernetes.discover_namespaces may not name it. */}}
{{- define "dynaplan.discoversOwnNamespace" -}}
{{- $settings := include "dynaplan.settings" (list (.Values.config | default dict)) | fromJson -}}
{{- $others := get $settings "kubernetes.discover_namespaces" -}}
{{- if kindIs "bool" .Values.discoverOwnNamespace -}}
  {{- if .Values.discoverOwnNamespace }}true{{ end -}}
{{- else if include "dynaplan.obstacleToLabels" . -}}
{{- else if not (or $settings.deployments $others) -}}
  true
{{- else if and (kindIs "slice" $others) (empty $others) -}}
{{- else -}}
  {{- /* An upgrade does not take over models of another release, and asks for no rights that its user may lack. */ -}}
  {{- $previous := (include "dynaplan.previous" . | fromJson).settings -}}
  {{- $watched := get $previous "kubernetes.discover_namespaces" | default list -}}
  {{- if or $previous.deployments $watched -}}
    {{- if or (has "*" $watched) (has (include "dynaplan.ownNamespace" (list . $previous)) $watched) }}true{{ end -}}
  {{- else if .Values.rbac.create -}}
    true
  {{- end -}}
{{- end -}}
{{- end }}

{{/* The namespaces in which labelled workloads become models. */}}
{{- define "dynaplan.discoverNamespaces" -}}
{{- $settings := include "dynaplan.settings" (list (.Values.config | default dict)) | fromJson -}}
{{- $namespaces := get $settings "kubernetes.discover_namespaces" | default list | toStrings | uniq -}}
{{- $namesModel := include "dynaplan.namesModel" . -}}
{{- if has "*" $namespaces -}}
  {{- if gt (len $namespaces) 1 -}}
    {{- fail "config.kubernetes.discover_namespaces: list either namespaces, or only \"*\"" -}}
  {{- end -}}
{{- else if include "dynaplan.discoversOwnNamespace" . -}}
  {{- $namespaces = append $namespaces (include "dynaplan.targetNamespace" (list . (get $settings "kubernetes.namespace"))) | uniq -}}
{{- end -}}
{{- if $settings.deployments -}}
{{- else if and $namesModel $namespaces -}}
  {{- fail "with config.kubernetes.discover_namespaces or discoverOwnNamespace, move the graph, workloads, pools and scrape.targets to an entry of config.deployments" -}}
{{- else if not (or $namesModel $namespaces) -}}
  {{- fail "discoverOwnNamespace: false leaves no model to scale; set config.deployments or config.kubernetes.discover_namespaces" -}}
{{- end -}}
{{- toJson $namespaces -}}
{{- end }}

{{/*
Takes the root context, the name of a value in rbac, and an API group. Not empty if the Role covers that group.
Users can grant only the rights that they hold, and a namespace's admin holds none on a kind that is not installed.
*/}}
{{- define "dynaplan.coversGroup" -}}
{{- $root := first . -}}
{{- $value := get $root.Values.rbac (index . 1) -}}
{{- $group := index . 2 -}}
{{- if kindIs "bool" $value -}}
  {{- if $value }}true{{ end -}}
{{- else if not ($root.Capabilities.APIVersions.Has "apps/v1/Deployment") -}}
  {{- /* Without a cluster, as in `helm template`, the capabilities have no kinds. */ -}}
  true
{{- else -}}
  {{- range $root.Capabilities.APIVersions }}{{ if hasPrefix (print $group "/") . }}true{{ end }}{{ end -}}
{{- end -}}
{{- end }}

{{/* Releases of the same name may run in other namespaces. */}}
{{- define "dynaplan.discoveryRoleName" -}}
{{- printf "%s.%s.discovery" (include "dynaplan.name" .) .Release.Namespace -}}
{{- end }}
