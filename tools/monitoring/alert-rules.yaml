# Alerts on a planner's own metrics (proto/metrics.md). Load them with `rule_files` of prometheus.yml.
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
        expr: "sum(dynaplan_leader) == 0"
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Dynaplan has no leader."
          description: "All planners are standbys. Check `store` in `/v1/state`."
      - alert: DynaplanBusDown
        expr: "dynaplan_bus_connected == 0"
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The FPM bus is disconnected."
          description: "Scaling is blocked. Check `bus` in `/v1/state`."
      - alert: DynaplanStoreUnavailable
        expr: "dynaplan_store_available == 0 and on(instance) dynaplan_leader == 1"
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The decision store is unavailable."
          description: "Decisions cannot be published. Check `store` in `/v1/state`."
      - alert: DynaplanNotReady
        expr: "dynaplan_ready == 0 and on(instance) dynaplan_leader == 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The planner is not ready."
          description: "`/readyz` lists the failing checks."
      - alert: DynaplanRequestsRejected
        expr: "dynaplan_rejected_requests_per_second > 0 and on(instance) dynaplan_leader == 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The frontend rejects {{ $value | humanize }} requests/s for lack of capacity."
          description: "Run `dynaplan control --explain` to see what limits the scale-up. See docs/guides/troubleshooting.md#requests-are-rejected-or-late."
      - alert: DynaplanSloMissed
        expr: "dynaplan_measured_attainment_ratio < dynaplan_target_attainment_ratio and on(instance) dynaplan_leader == 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The measured SLO attainment is {{ $value | humanizePercentage }}, below slo_attainment."
          description: "Run `dynaplan control --explain`. See docs/guides/troubleshooting.md#requests-are-rejected-or-late."
      - alert: DynaplanAttainmentUnknown
        expr: "dynaplan_attainment_source{source=\"unknown\"} == 1 and on(instance) dynaplan_leader == 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The SLO attainment of {{ $labels.role }} is unknown: the engines look capped by a router."
          description: "Requests may be queued or rejected unseen. Set traffic.scrape_urls to the frontends."
      - alert: DynaplanHeldLong
        expr: "dynaplan_hold{reason!~\"paused|standby|gpu_budget_guard_hold|growth_ineffective\"} == 1"
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "Scaling of {{ $labels.role }} has been blocked for 45 minutes: {{ $labels.reason }}."
          description: "Run `dynaplan control --explain`. docs/reference/reasons.md describes each reason."
      - alert: DynaplanScalingRefused
        expr: "dynaplan_hold{reason=~\"fleet_not_ready|decision_refused|store_unavailable\"} == 1"
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The planner cannot scale {{ $labels.role }}: {{ $labels.reason }}."
          description: "Check `fleet` and `store` in `/v1/state`. docs/reference/reasons.md lists the remedies."
      # The range bridges a symptom that flaps, and the time of another trial.
      - alert: DynaplanScalingDoesNotHelp
        expr: "max_over_time(dynaplan_symptom_baseline[10m]) and on(instance) dynaplan_leader == 1"
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Scaling does not help: more {{ $labels.role }} replicas did not cure the symptom {{ $labels.symptom }} (growth_ineffective)."
          description: "`dynaplan control --explain` names the likely limit. See docs/guides/troubleshooting.md#scaling-does-not-help."
      # The counter shows a limit that acted only between two scrapes.
      - alert: DynaplanSafetyLimit
        expr: "(dynaplan_safety_limit == 1 or increase(dynaplan_safety_limit_activations_total[15m]) > 0) and on(instance) dynaplan_leader == 1"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The safety limit {{ $labels.limit }} changed a decision for {{ $labels.role }}."
          description: "The planner's log has the proposal and the decision. See docs/guides/troubleshooting.md#a-safety-limit-acts."
      - alert: DynaplanPowerBudgetReached
        expr: "dynaplan_hold{reason=~\"power_budget_clamped|power_budget_scale_up_suppressed|power_rebalance_staged\"} == 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The power budget prevents a scale-up of {{ $labels.role }}."
          description: "Raise total_gpu_power_limit, lower the GPUs' power cap, or finish the rolling update."
      - alert: DynaplanReplicasUnavailable
        expr: "dynaplan_unready_replicas{state=~\"lost|overdue\"} > 0"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} {{ $labels.role }} replicas are {{ $labels.state }}."
          description: "They count against the GPU budget and serve no requests. Look for Pending or crashing pods."
      - alert: DynaplanDecisionNotCarriedOut
        expr: "increase(dynaplan_decisions_total{state=~\"failed|timed_out\"}[30m]) > 0"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "A decision was not applied: {{ $labels.state }}."
          description: "Check the scheduler's log and `/v1/decisions`."
      - alert: DynaplanTrafficUnknown
        expr: "dynaplan_traffic_reading{state=\"unknown\"} == 1 and on(instance) increase(dynaplan_traffic_readings_total{state=\"unknown\"}[15m]) > 2"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Traffic metrics are unavailable."
          description: "Throughput scaling is blocked. Check `traffic` in `/v1/state`."
      - alert: DynaplanSelectorMatchesNothing
        expr: "dynaplan_traffic_never_matched == 1"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.field }} has never matched a series."
          description: "Compare the setting with the label values in Prometheus. The planner's log lists them."
      - alert: DynaplanTargetUnreachable
        expr: "increase(dynaplan_ticks_total{reason=\"sla_unreachable\"}[15m]) > 10"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.role }} latency target is unreachable."
          description: "Even an idle engine misses it. Raise the target or use a faster engine."
      - alert: DynaplanBudgetTooSmall
        expr: "increase(dynaplan_ticks_total{reason=\"budget_capped\"}[15m]) > 10"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The GPU budget prevents a scale-up of {{ $labels.role }}."
          description: "Raise it at runtime with `dynaplan control max_gpu_budget=N`."
      - alert: DynaplanMaximumReached
        expr: "increase(dynaplan_ticks_total{reason=\"maximum_applied\"}[15m]) > 10"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The maximum replica count prevents a scale-up of {{ $labels.role }}."
          description: "Raise it at runtime with `dynaplan control max_endpoint=N`, or with the role's own maximum."
      - alert: DynaplanPoolUnavailable
        expr: "time() - dynaplan_pool_unavailable_since_timestamp_seconds > 1800 and on(instance) dynaplan_leader == 1"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The pool {{ $labels.pool }} has been unavailable for {{ $value | humanizeDuration }}."
          description: "Other pools stand in if they can, usually at a higher price. Check this pool's stock, quota and pods."
      - alert: DynaplanPausedLong
        expr: "dynaplan_hold{reason=\"paused\"} == 1"
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "Scaling of {{ with $labels.deployment }}{{ . }} {{ end }}{{ $labels.role }} has been paused for 4 hours."
          description: "Remove the annotation dynaplan/pause, or unset pause_prefill or pause_decode."
      - alert: DynaplanCountReverted
        expr: "increase(dynaplan_kubernetes_reversals_total[30m]) > 2.5"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Another writer keeps undoing the replica count."
          description: "Stop your GitOps tool, operator or autoscaler from setting `replicas`."
      - alert: DynaplanReportsLost
        expr: "rate(dynaplan_fpm_gap_total[5m]) > 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "FPMs are being dropped."
          description: "Check the publishers' high-water mark and the load on the planner's host."
      - alert: DynaplanJournalDegraded
        expr: "dynaplan_journal_degraded == 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The journal is dropping records."
          description: "Scaling continues, but this period cannot be replayed. Check `journal` in `/v1/state`."
      - alert: DynaplanModelsOff
        expr: "dynaplan_model_untrusted_engines > 0"
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Pass times deviate from the {{ $labels.role }} models (engines affected: {{ $value }})."
          description: "Estimates use recent pass times instead. Find the engines with `dynaplan_engine_pass_time_ratio`, and check for throttling or other workloads on their GPUs."
      - alert: DynaplanReportNotWritten
        expr: "increase(dynaplan_reports_total{result=\"failed\"}[1d]) > 0"
        for: 0m
        labels: {severity: info}
        annotations:
          summary: "Failed to write an HTML report."
          description: "Search the log for report_output_dir. The planner retries at the next report interval."
