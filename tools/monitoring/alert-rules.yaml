# Alerts on a planner's own metrics (proto/metrics.md). Load them with `rule_files` of prometheus.yml.
groups:
  - name: dynaplan
    rules:
      - alert: DynaplanDown
        expr: "absent(dynaplan_build_info)"
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No planner is scraped."
          description: "Nobody scales the fleet. Is `dynaplan serve` running, and is it a target of this Prometheus?"
      - alert: DynaplanNoLeader
        expr: "sum(dynaplan_leader) == 0"
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No planner leads."
          description: "Every planner stands by: look at the store that they share (`/v1/state`, store)."
      - alert: DynaplanBusDown
        expr: "dynaplan_bus_connected == 0"
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No report of an engine can arrive."
          description: "The planner holds everything. `/v1/state` has the reason under bus."
      - alert: DynaplanStoreUnavailable
        expr: "dynaplan_store_available == 0 and on(instance) dynaplan_leader == 1"
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Decisions cannot be written."
          description: "`/v1/state` has the reason under store."
      - alert: DynaplanNotReady
        expr: "dynaplan_ready == 0 and on(instance) dynaplan_leader == 1"
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The planner is not ready."
          description: "`/readyz` names what is missing."
      - alert: DynaplanHeldLong
        expr: "dynaplan_hold{reason!~\"paused|standby|gpu_budget_guard_hold\"} == 1"
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.role }} has been held for long: {{ $labels.reason }}."
          description: "docs/troubleshooting.md says what each reason waits for."
      - alert: DynaplanScalingRefused
        expr: "dynaplan_hold{reason=~\"fleet_not_ready|decision_refused|store_unavailable|growth_ineffective\"} == 1"
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The planner cannot scale {{ $labels.role }}: {{ $labels.reason }}."
          description: "`/v1/state` shows the cause under fleet and store. docs/troubleshooting.md lists the remedies."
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
          summary: "A decision was {{ $labels.state }}."
          description: "The scheduler did not bring the fleet to the target: look at its log and at `/v1/decisions`."
      - alert: DynaplanTrafficUnknown
        expr: "dynaplan_traffic_reading{state=\"unknown\"} == 1 and on(instance) increase(dynaplan_traffic_readings_total{state=\"unknown\"}[15m]) > 2"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Traffic cannot be read."
          description: "Throughput scaling holds. `/v1/state` has the reason under traffic."
      - alert: DynaplanSelectorMatchesNothing
        expr: "dynaplan_traffic_never_matched == 1"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.field }} has never matched a series."
          description: "Compare it with the labels that Prometheus has; the planner's log lists them."
      - alert: DynaplanTargetUnreachable
        expr: "increase(dynaplan_ticks_total{reason=\"sla_unreachable\"}[15m]) > 10"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "More replicas cannot meet the target of {{ $labels.role }}."
          description: "Even an empty engine misses it: change the target, or the engine."
      - alert: DynaplanBudgetTooSmall
        expr: "increase(dynaplan_ticks_total{reason=\"budget_capped\"}[15m]) > 10"
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The GPU budget keeps {{ $labels.role }} from growing."
          description: "max_gpu_budget can be raised while the planner runs: `dynaplan control max_gpu_budget=N`."
      - alert: DynaplanReportsLost
        expr: "rate(dynaplan_fpm_gap_total[5m]) > 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Reports of engines get lost."
          description: "The bus drops them: look at the publishers' high-water mark, and at this machine's load."
      - alert: DynaplanJournalDegraded
        expr: "dynaplan_journal_degraded == 1"
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The journal does not keep everything."
          description: "Decisions go on, and cannot be replayed. `/v1/state` has the reason under journal."
      - alert: DynaplanModelsOff
        expr: "dynaplan_model_untrusted_engines > 0"
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Passes of {{ $value }} {{ $labels.role }} engines are not what their models expect."
          description: "Their estimates follow the passes. `dynaplan_engine_pass_time_ratio` names the engines: are they throttled, or is something else on their GPUs?"
      - alert: DynaplanReportNotWritten
        expr: "increase(dynaplan_reports_total{result=\"failed\"}[1d]) > 0"
        for: 0m
        labels: {severity: info}
        annotations:
          summary: "A report could not be written."
          description: "The log says why: report_output_dir. The next one is tried."
