# Alerts on a planner's own metrics (proto/metrics.md). Load them with `rule_files` of prometheus.yml.
# The label `deployment` exists only with `deployments`. A standby exports the same metrics as its leader, so alerts
# about the fleet leave it out. Alerts about a process, such as its bus or its disk, include it.
groups:
  - name: dynaplan
    rules:
      - alert: DynaplanDown
        expr: "absent(dynaplan_build_info)"
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Dynaplan is down or is not being scraped."
          description: "The fleet may not be autoscaled. Check that `dynaplan serve` is running and is a target of this Prometheus."
      - alert: DynaplanNoLeader
        expr: "sum by (deployment) (dynaplan_leader) == 0"
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Dynaplan has no leader."
          description: "All planners are standbys. Check `store` in `{{ with $labels.deployment }}/deployments/{{ . }}{{ end }}/v1/state`."
      - alert: DynaplanBusDown
        expr: "dynaplan_bus_connected == 0"
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The FPM bus is disconnected."
          description: "Scaling is blocked. Check `bus` in `{{ with $labels.deployment }}/deployments/{{ . }}{{ end }}/v1/state`."
      - alert: DynaplanStoreUnavailable
        expr: "dynaplan_store_available == 0 and on(job, instance, deployment) dynaplan_leader == 1"
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The decision store is unavailable."
          description: "Decisions cannot be published. Check `store` in `{{ with $labels.deployment }}/deployments/{{ . }}{{ end }}/v1/state`."
      # These two cover models that may not run, and so have no leader. Every replica knows them, and they fire once.
      - alert: DynaplanModelScalingStopped
        expr: "max by (job, deployment, workload_namespace) (dynaplan_model_scaling_stopped) == 1"
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The model was scaled, and no longer is."
          description: "It keeps its replicas, whatever its load. The overview page has the cause. To release a model on purpose, set its label dynaplan/managed to false."
      # The state is left out, so that a change between the two does not restart the wait.
      - alert: DynaplanModelCannotStart
        expr: "max by (job, deployment, workload_namespace) (dynaplan_model_state{state=~\"refused|failed\"}) == 1 unless on(job, deployment, workload_namespace) dynaplan_model_scaling_stopped == 1"
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The model is not scaled, because it was refused or has failed to start."
          description: "The overview page has the cause and the remedy."
      - alert: DynaplanNotReady
        expr: "dynaplan_ready == 0 and on(job, instance, deployment) dynaplan_leader == 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The planner is not ready."
          description: "`{{ with $labels.deployment }}/deployments/{{ . }}{{ end }}/readyz` lists the failing checks."
      - alert: DynaplanRequestsRejected
        expr: "dynaplan_rejected_requests_per_second > 0 and on(job, instance, deployment) dynaplan_leader == 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The frontend rejects {{ $value | humanize }} requests/s for lack of capacity."
          description: "Run `dynaplan control {{ with $labels.deployment }}--deployment {{ . }} {{ end }}--explain` to see what limits the scale-up. See docs/guides/troubleshooting.md#requests-are-rejected-or-late."
      - alert: DynaplanSloMissed
        expr: "dynaplan_measured_attainment_ratio < dynaplan_target_attainment_ratio and on(job, instance, deployment) dynaplan_leader == 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The measured SLO attainment is {{ $value | humanizePercentage }}, below slo_attainment."
          description: "Run `dynaplan control {{ with $labels.deployment }}--deployment {{ . }} {{ end }}--explain`. See docs/guides/troubleshooting.md#requests-are-rejected-or-late."
      - alert: DynaplanAttainmentUnknown
        expr: "dynaplan_attainment_source{source=\"unknown\"} == 1 and on(job, instance, deployment) dynaplan_leader == 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The SLO attainment of {{ $labels.role }} is unknown: the engines look capped by a router."
          description: "Requests may be queued or rejected unseen. Set traffic.scrape_urls to the frontends."
      # A pin sets the role's minimum and maximum, so it shows as maximum_applied.
      - alert: DynaplanHeldLong
        expr: "dynaplan_hold{reason!~\"paused|standby|gpu_budget_guard_hold|growth_ineffective\"} == 1 unless (dynaplan_hold{reason=\"maximum_applied\"} and on(job, instance, deployment, role) dynaplan_pinned_replicas) unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Scaling of {{ $labels.role }} has been blocked for 45 minutes: {{ $labels.reason }}."
          description: "Run `dynaplan control {{ with $labels.deployment }}--deployment {{ . }} {{ end }}--explain`. docs/reference/reasons.md describes each reason."
      - alert: DynaplanScalingRefused
        expr: "dynaplan_hold{reason=~\"fleet_not_ready|decision_refused|store_unavailable\"} == 1 unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The planner cannot scale {{ $labels.role }}: {{ $labels.reason }}."
          description: "Check `fleet` and `store` in `{{ with $labels.deployment }}/deployments/{{ . }}{{ end }}/v1/state`. docs/reference/reasons.md lists the remedies."
      # The range bridges a symptom that flaps, and the time of another trial.
      - alert: DynaplanScalingDoesNotHelp
        expr: "max_over_time(dynaplan_symptom_baseline[10m]) and on(job, instance, deployment) dynaplan_leader == 1"
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Scaling does not help: more {{ $labels.role }} replicas did not cure the symptom {{ $labels.symptom }} (growth_ineffective)."
          description: "`dynaplan control {{ with $labels.deployment }}--deployment {{ . }} {{ end }}--explain` names the likely limit. See docs/guides/troubleshooting.md#scaling-does-not-help."
      # The counter shows a limit that acted only between two scrapes.
      - alert: DynaplanSafetyLimit
        expr: "(dynaplan_safety_limit == 1 or increase(dynaplan_safety_limit_activations_total[15m]) > 0) and on(job, instance, deployment) dynaplan_leader == 1"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The safety limit {{ $labels.limit }} changed a decision for {{ $labels.role }}."
          description: "The planner's log has the proposal and the decision. See docs/guides/troubleshooting.md#a-safety-limit-acts."
      - alert: DynaplanPowerBudgetReached
        expr: "dynaplan_hold{reason=~\"power_budget_clamped|power_budget_scale_up_suppressed|power_rebalance_staged\"} == 1 unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The power budget prevents a scale-up of {{ $labels.role }}."
          description: "Raise total_gpu_power_limit, lower the GPUs' power cap, or finish the rolling update."
      - alert: DynaplanReplicasUnavailable
        expr: "dynaplan_unready_replicas{state=~\"lost|overdue\"} > 0 unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}{{ $value }} {{ $labels.role }} replicas are {{ $labels.state }}."
          description: "They count against the GPU budget and serve no requests. Look for Pending or crashing pods."
      - alert: DynaplanDecisionNotCarriedOut
        expr: "increase(dynaplan_decisions_total{state=~\"failed|timed_out\"}[30m]) > 0"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}A decision was not applied: {{ $labels.state }}."
          description: "Check the scheduler's log and `{{ with $labels.deployment }}/deployments/{{ . }}{{ end }}/v1/decisions`."
      - alert: DynaplanTrafficUnknown
        expr: "dynaplan_traffic_reading{state=\"unknown\"} == 1 and on(job, instance, deployment) increase(dynaplan_traffic_readings_total{state=\"unknown\"}[15m]) > 2 unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Traffic metrics are unavailable."
          description: "Throughput scaling is blocked. Check `traffic` in `{{ with $labels.deployment }}/deployments/{{ . }}{{ end }}/v1/state`."
      - alert: DynaplanSelectorMatchesNothing
        expr: "dynaplan_traffic_never_matched == 1 unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}{{ $labels.field }} has never matched a series."
          description: "Compare the setting with the label values in Prometheus. The planner's log lists them."
      - alert: DynaplanTargetUnreachable
        expr: "increase(dynaplan_ticks_total{reason=\"sla_unreachable\"}[15m]) > 10 unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The {{ $labels.role }} latency target is unreachable."
          description: "Even an idle engine misses it. Raise the target or use a faster engine."
      - alert: DynaplanBudgetTooSmall
        expr: "increase(dynaplan_ticks_total{reason=\"budget_capped\"}[15m]) > 10 unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The GPU budget prevents a scale-up of {{ $labels.role }}."
          description: "{{ with $labels.deployment }}Raise the shared max_gpu_budget in the configuration file, or this deployment's own{{ else }}Raise it at runtime{{ end }} with `dynaplan control {{ with $labels.deployment }}--deployment {{ . }} {{ end }}max_gpu_budget=N`."
      # The ticks of a pin stay in the range after it has ended.
      - alert: DynaplanMaximumReached
        expr: "increase(dynaplan_ticks_total{reason=\"maximum_applied\"}[15m]) > 10 unless on(job, instance, deployment, role) last_over_time(dynaplan_pinned_replicas[15m]) unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The maximum replica count prevents a scale-up of {{ $labels.role }}."
          description: "Raise it at runtime with `dynaplan control {{ with $labels.deployment }}--deployment {{ . }} {{ end }}max_endpoint=N`, or with the role's own maximum."
      - alert: DynaplanPoolUnavailable
        expr: "time() - dynaplan_pool_unavailable_since_timestamp_seconds > 1800 and on(job, instance, deployment) dynaplan_leader == 1"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The pool {{ $labels.pool }} has been unavailable for {{ $value | humanizeDuration }}."
          description: "Other pools stand in if they can, usually at a higher price. Check this pool's stock, quota and pods."
      - alert: DynaplanPausedLong
        expr: "dynaplan_paused == 1 unless on(job, instance, deployment) dynaplan_pause_end_timestamp_seconds unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Scaling has been paused or pinned for 4 hours, and the pause has no end."
          description: "`dynaplan status{{ with $labels.deployment }} {{ . }}{{ end }}` shows the pause. Run `dynaplan resume{{ with $labels.deployment }} {{ . }}{{ end }}`, or unset pause_prefill or pause_decode."
      - alert: DynaplanCountReverted
        expr: "increase(dynaplan_kubernetes_reversals_total[30m]) > 2.5"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Another writer keeps undoing the replica count."
          description: "Stop your GitOps tool, operator or autoscaler from setting `replicas`."
      - alert: DynaplanNodeNotDrained
        expr: "dynaplan_kubernetes_expired_notices > 0"
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Replicas run on nodes that were marked for removal long ago, and no longer have replacements."
          description: "`dynaplan status{{ with $labels.deployment }} {{ . }}{{ end }}` names a node. Drain it, or return it to service."
      - alert: DynaplanReportsLost
        expr: "rate(dynaplan_fpm_gap_total[5m]) > 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}FPMs are being dropped."
          description: "Check the publishers' high-water mark and the load on the planner's host."
      - alert: DynaplanJournalDegraded
        expr: "dynaplan_journal_degraded == 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The journal is dropping records."
          description: "Scaling continues, but this period cannot be replayed. Check `journal` in `{{ with $labels.deployment }}/deployments/{{ . }}{{ end }}/v1/state`."
      - alert: DynaplanLedgerDegraded
        expr: "dynaplan_ledger_degraded == 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}The usage ledger cannot be written."
          description: "Scaling continues, but `dynaplan usage` may lack this period. Search the log for `ledger:`, and check the disk of journal.dir."
      - alert: DynaplanConfigInvalid
        expr: "dynaplan_config_last_reload_successful == 0"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The configuration file, or an entry of its deployments, was refused."
          description: "The previous settings stay in force, but a restart may fail. `dynaplan status` and the log have the cause."
      - alert: DynaplanModelsOff
        expr: "dynaplan_model_untrusted_engines > 0 unless on(job, instance, deployment) dynaplan_leader == 0"
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Pass times deviate from the {{ $labels.role }} models (engines affected: {{ $value }})."
          description: "Estimates use recent pass times instead. Find the engines with `dynaplan_engine_pass_time_ratio`, and check for throttling or other workloads on their GPUs."
      - alert: DynaplanReportNotWritten
        expr: "increase(dynaplan_reports_total{result=\"failed\"}[1d]) > 0"
        for: 0m
        labels: {severity: info}
        annotations:
          summary: "{{ with $labels.deployment }}{{ . }}: {{ end }}Failed to write an HTML report."
          description: "Search the log for report_output_dir. The planner retries at the next report interval."
