// Reason codes in plain words. `ends` marks a reason that blocks scaling and says what lifts it. With `expires`, the deadline of a
// hold is its latest end; otherwise it is only the next check. `fault` marks what may need an operator.

const REASONS = {
  no_change: {text: 'Replicas match demand'},
  scale_up: {text: 'More capacity needed'},
  scale_down: {text: 'Fewer replicas are enough'},
  scale: {text: 'Sized for the traffic forecast'},
  scale_from_zero: {text: 'Requests arrived at zero replicas'},
  set_lower_bound: {text: 'Forecast set the lower bound'},
  floor_applied: {text: 'Required by the traffic forecast'},
  minimum_applied: {text: 'Minimum replica count'},
  schedule_applied: {text: 'Required by a schedule'},
  latency_breach: {text: 'Latency above target'},
  backlog: {text: 'Requests are queuing'},
  unserved_demand: {text: 'The frontend queues or rejects requests'},
  wake_unavailable: {text: 'Keeping 1 replica, because nothing could wake the role from zero'},
  gpu_budget_reconcile: {text: 'Resized to fit the GPU budget'},
  disabled: {text: 'This scaling method is disabled'},
  step_capped: {text: 'Limited by the scaling rate', ends: 'the next step is allowed'},
  scale_down_capped_by_throughput: {text: 'Scale-down limited by the forecast', ends: 'the forecast falls'},
  scale_down_refused_consolidation: {text: 'Fewer replicas could not safely carry the load', ends: 'the load falls further'},
  scale_down_stabilizing: {text: 'Waiting before scaling down', ends: 'the load has stayed low for the scale-down window'},
  scale_down_disabled: {text: 'Scale-down is disabled', ends: 'load_scaling_down_sensitivity is set above 0'},
  decision_pending: {text: 'Waiting for the scheduler', ends: 'the decision is acknowledged', expires: true},
  scaling_in_progress: {text: 'Scaling in progress', ends: 'the last change has taken effect', expires: true},
  insufficient_data: {text: 'Collecting samples', ends: 'the engines have run enough forward passes'},
  model_not_ready: {text: 'Performance model not ready', ends: 'the engines have run enough forward passes'},
  partner_not_ready: {text: 'Waiting for the other role', ends: 'its performance model is ready'},
  standby: {text: 'Standby', ends: 'this planner acquires leadership'},
  paused: {text: 'Paused by an operator', ends: 'the role is resumed with dynaplan control'},
  power_rebalance_staged: {text: 'Waiting for power budget', ends: 'the other role has scaled down'},
  engines_missing: {text: 'Missing engine metrics block scale-down', ends: 'the engines report again', fault: true},
  no_fpm_data: {text: 'No engine metrics received', ends: 'the engines report', fault: true},
  worker_count_mismatch: {text: 'Engine metrics do not match the ready workers', ends: 'every ready worker reports', fault: true},
  engines_stuck: {text: 'A stuck engine blocks scale-down', ends: 'the engine recovers or is restarted', expires: true, fault: true},
  traffic_unknown: {text: 'Missing traffic metrics block scale-down', ends: 'the traffic source recovers', expires: true, fault: true},
  no_traffic_data: {text: 'No traffic metrics', ends: 'the traffic source returns data', fault: true},
  predict_failed: {text: 'Forecast failed', ends: 'the next forecast succeeds', fault: true},
  input_not_finite: {text: 'Invalid traffic metrics', ends: 'the traffic source returns finite values', fault: true},
  growth_ineffective: {text: 'Scaling does not help', ends: 'the cause is removed or the next trial begins', expires: true, fault: true},
  sla_unreachable: {text: 'Even an idle engine misses the target', ends: 'the target is raised or the engines get faster', fault: true},
  maximum_applied: {text: 'Maximum replica count reached', ends: 'max_endpoint is raised or the load falls', fault: true},
  budget_capped: {text: 'GPU budget reached', ends: 'max_gpu_budget is raised or the load falls', fault: true},
  gpu_budget_guard_hold: {text: 'Change is outside the GPU budget range', ends: 'the range is widened or the load changes', fault: true},
  power_budget_clamped: {text: 'Power budget reached', ends: 'total_gpu_power_limit is raised or the load falls', fault: true},
  power_budget_scale_up_suppressed: {
    text: 'Power budget blocks scale-up', ends: 'no rollout is running, all power caps are known and the minimum fits', fault: true,
  },
  store_unavailable: {text: 'Decisions cannot be stored or applied', ends: 'the store or fleet is reachable again', fault: true},
  fleet_not_ready: {text: 'The fleet refused the change', ends: 'a retry is accepted', fault: true},
  decision_refused: {text: 'Write conflict in the decision store', ends: 'no other planner writes to the store', fault: true},
};

// The planner also reports engines_missing for its normal wait after a start, reconnect or failover.
const WARM_UP = {text: 'Warming up, no scale-down yet', ends: 'all engines have had time to report', expires: true};

const describe = ({reason, warm_up}) => warm_up ? WARM_UP : REASONS[reason] ?? {text: reason};
