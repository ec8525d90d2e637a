openapi: 3.0.3
info:
  title: Dynaplan, decisions for external schedulers
  version: "1"
  description: |
    What `dynaplan serve` answers at `http.listen`. A scheduler waits for the next decision, brings the fleet to what it asks
    for, and acknowledges it:

        GET  /v1/decisions/next?after=-1&wait=30s    -> 200 {"decision_id": 0, "prefill": null, "decode": 5, ...}
        POST /v1/decisions/0/complete                -> 200, or .../fail
        GET  /v1/decisions/next?after=0&wait=30s     -> 204 nothing within the time; ask again

    Ids begin at 0 and are never repeated, across restarts and take-overs. At most one decision is open (`published`) at a time.
    A scheduler that starts anew looks at the newest one (`/v1/state`, or the last of `/v1/decisions`) and carries it out again
    while it is open: counts are targets, not differences.

    A planner that stands by serves everything that reads; calls that settle a decision are answered 503 until it leads.

    Every refusal is `{"error": "..."}`, one line that says what was expected. GET also answers HEAD. A path that does not
    exist is 404, another method on one that does is 405 with `Allow`.

    Without a token file, a `Host` header that is neither loopback nor in `http.allowed_hosts` is answered 403.

    Bounds: 500 requests/s that read, over all clients, and as many that change something (429 with Retry-After; `/healthz`, `/live`,
    `/health` and `/readyz` are always answered), 256 connections, 128 clients that wait, 1 MiB of body, 16 KiB of header, 8 KiB of path and query,
    10 s to send a header.
servers:
  - url: http://127.0.0.1:9086
security: []
paths:
  /v1/decisions/next:
    get:
      summary: The oldest decision with a larger id, as soon as there is one
      parameters:
        - name: after
          in: query
          description: The last id that was seen; -1 (the default) asks for the first that is kept.
          schema: {type: integer, format: int64, minimum: -1, default: -1}
        - name: wait
          in: query
          description: How long to wait for one, as `30s`, `500ms`, or a number of seconds; 0 (the default) to 60 s.
          schema: {type: string, pattern: '^[0-9]+(\.[0-9]+)?(ms|s)?$', default: 0s}
      responses:
        "200": {$ref: '#/components/responses/Decision'}
        "204": {description: None came within the time.}
        "400": {$ref: '#/components/responses/Refusal'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/decisions:
    get:
      summary: The decisions that are kept, oldest first; the last 100 at least
      responses:
        "200":
          description: Also by a planner that stands by, as far as it knows them.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Decisions'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/decisions/{id}:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: One decision as it now is
      responses:
        "200": {$ref: '#/components/responses/Decision'}
        "400": {$ref: '#/components/responses/Refusal'}
        "404": {$ref: '#/components/responses/Refusal'}
        "503":
          description: It is not known here; the planner stands by, or has not read its store yet. Ask the leader, or again.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/decisions/{id}/complete:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      summary: The fleet is as the decision asked
      description: May be repeated. A decision that is over already stays as it is, and the answer is 200 all the same.
      security: [{}, {token: []}]
      responses: &settled
        "200":
          description: The decision as it now is; of one that is no longer kept, only its id.
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: '#/components/schemas/Decision'
                  - $ref: '#/components/schemas/ForgottenDecision'
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "409":
          description: No decision has had this id yet.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        "503":
          description: The planner stands by, or its store has not been read yet or cannot be written. Ask again.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/decisions/{id}/fail:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      summary: The decision could not be carried out
      description: |
        Expected counts fall back to those that are ready, and the same target may be proposed again under a new id.
        May be repeated, as `complete`.
      security: [{}, {token: []}]
      responses: *settled
  /v1/inventory:
    put:
      summary: What the scheduler knows of the fleet
      description: |
        Without it ready is the number of workers that discovery knows, or that report where there is none, and expected the last
        published target. A count that is null or left out is not known. It holds until the next one, or until the fleet shows a count
        that was acknowledged since without one. A stand-by answers 503: tell the leader.
      security: [{}, {token: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/InventoryTold'}
            example: {decode: {ready: 3, expected: 4, rolling: true}}
      responses:
        "204": {description: Taken.}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/scale-requests:
    post:
      summary: Another planner asks for other counts of its graph
      description: |
        The bodies are those of Dynamo's GlobalPlanner. A request that could be read is answered 200; its `status` says what became of
        it: `success`, `rejected` (the budget, or a graph that is busy: ask again), `error`. Counts are targets, so that a request may
        be repeated. Answered where `scale_requests.enabled` is set.
      security: [{}, {token: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ScaleRequest'}
            example:
              caller_namespace: ns-a
              graph_deployment_name: a
              k8s_namespace: ns
              target_replicas: [{sub_component_type: decode, component_name: null, desired_replicas: 3}]
      responses:
        "200":
          description: What was decided.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ScaleAnswer'}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "404": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/scale-requests/health:
    get:
      summary: Who answers scale requests here, and whose
      responses:
        "200":
          description: As Dynamo's GlobalPlanner says it.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ScaleHealth'}
        "404": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/config:
    get:
      summary: The settings that may change while the planner runs
      responses:
        "200": {$ref: '#/components/responses/Config'}
        default: {$ref: '#/components/responses/Refusal'}
    patch:
      summary: Change some of them, all or nothing
      description: |
        Targets, minimums, budget, `advisory`, and `pause_prefill` and `pause_decode`, which leave a role alone whatever happens. Every
        change stands in the journal and in the log. What is named by its section has dots: `policy.trigger`.
      security: [{}, {token: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, minProperties: 1}
            example: {ttft: 400, max_gpu_budget: 16}
      responses:
        "200": {$ref: '#/components/responses/Config'}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "422": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/min-endpoints:
    get:
      summary: The minimums and GPU budgets in force, as Dynamo's planner answers
      responses:
        "200": {$ref: '#/components/responses/Minimums'}
        default: {$ref: '#/components/responses/Refusal'}
    patch:
      summary: Change them, as Dynamo's clients do
      description: |
        All fields change, or none. -1 turns a budget off. With several deployments, this path at the root takes and returns only the
        two bounds of the shared budget, and below `/deployments/NAME` it takes only minimums.
      security: [{}, {token: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, minProperties: 1}
            example: {decode_min_endpoint: 2, max_gpu_budget: 64}
      responses:
        "200": {$ref: '#/components/responses/Minimums'}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "422": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /engine/planner/config:
    get:
      summary: The settings that Dynamo's reconfiguration API can change
      servers: &system_port
        - url: http://127.0.0.1:9090
          description: "`http.system_port`, with `enable_runtime_reconfiguration`. See docs/reference/system-port.md."
      responses:
        "200":
          description: The settings in force and their revision.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [instance_id, revision, config, supported_fields]
                properties:
                  instance_id: {type: string, format: uuid, description: New at each start.}
                  revision: {$ref: '#/components/schemas/Count'}
                  config: {type: object, minProperties: 1}
                  supported_fields: {type: array, items: {type: string}}
        default: {$ref: '#/components/responses/Refusal'}
    patch:
      summary: Change settings if instance and revision still match
      description: A repeated request returns its operation and changes nothing. The body is limited to 64 KiB.
      servers: *system_port
      security: [{}, {token: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ConfigUpdate'}
      responses:
        "202": {$ref: '#/components/responses/Operation'}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "409": {$ref: '#/components/responses/Refusal'}
        "413": {$ref: '#/components/responses/Refusal'}
        "422": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /engine/planner/operations/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      summary: One of the last 32 updates, by its request_id
      servers: *system_port
      responses:
        "200": {$ref: '#/components/responses/Operation'}
        "404": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/explain:
    get:
      summary: Why the last tick did, or did not, change something
      description: |
        The same that `dynaplan replay --explain TIME` tells of the past. Estimates stand beside what they were compared with, so
        that the nearest change with another outcome can be read off.
      responses:
        "200":
          description: The last tick, whatever it concluded.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Explanation'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/events:
    get:
      summary: The state as it changes, as server-sent events
      description: |
        An event `state` at once, with each tick, with each change of a decision, and after ten seconds without either. Its data are one
        line of JSON (`Summary`). A client that does not read is disconnected; at most 64 listen.
      responses:
        "200":
          description: Goes on until one side ends it.
          content:
            text/event-stream:
              schema: {type: string, pattern: '^retry: \d+\n\nevent: state\ndata: \{.*\}\n\n'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/run:
    get:
      summary: The last hours as the dashboard draws them
      description: What `dynaplan report` puts into its page; for the dashboard of the same version.
      responses:
        "200":
          description: Between two and four hours, or all there is.
          content:
            application/json:
              schema: {type: object, required: [schema, run, totals, lines]}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /:
    get:
      summary: The dashboard
      responses:
        "200":
          description: A page that asks this server alone, for `/v1/events` and `/v1/run`.
          content:
            text/html:
              schema: {type: string, pattern: '^<!DOCTYPE html>'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/state:
    get:
      summary: What the planner sees and why it does not act
      description: Served from the start, also without store, bus or engines, and by a planner that stands by.
      responses:
        "200":
          description: The state now.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/State'}
        default: {$ref: '#/components/responses/Refusal'}
  /healthz:
    get:
      summary: Is the process alive
      responses:
        "200":
          description: Always.
          content:
            text/plain:
              schema: {type: string, enum: ["ok\n"]}
        default: {$ref: '#/components/responses/Refusal'}
  /live:
    get:
      summary: Start-up and liveness probe, on every listener
      responses: &started
        "200":
          description: The planner has started. It may be a standby, and may not have heard any engine.
          content:
            application/json:
              schema: {type: object, required: [status], properties: {status: {type: string, enum: [ready]}}}
        default: {$ref: '#/components/responses/Refusal'}
  /health:
    get:
      summary: Readiness probe of the pod, on every listener
      responses: *started
  /readyz:
    get:
      summary: Can decisions be expected
      responses:
        "200": &missing
          description: Nothing is missing, or (503) what is.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MissingParts'}
        "503": *missing
        default: {$ref: '#/components/responses/Refusal'}
  /metrics:
    get:
      summary: Metrics in Prometheus' text format
      responses:
        "200":
          description: The metrics now.
          content:
            text/plain:
              schema: {type: string, pattern: '# TYPE dynaplan_'}
        default: {$ref: '#/components/responses/Refusal'}
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: Needed by calls that change something where the planner has a `token_file`, and on any address but loopback.
  parameters:
    id:
      name: id
      in: path
      required: true
      schema: {type: integer, format: int64, minimum: 0}
  responses:
    Decision:
      description: A decision.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Decision'}
    Config:
      description: Every field that may change, by name.
      content:
        application/json:
          schema: {type: object, minProperties: 1}
    Minimums:
      description: By role, or `min_endpoint` in mode agg.
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [min_gpu_budget, max_gpu_budget]
            properties:
              mode: {type: string, enum: [disagg, prefill, decode, agg]}
              prefill_min_endpoint: {type: integer, minimum: 0}
              decode_min_endpoint: {type: integer, minimum: 0}
              min_endpoint: {type: integer, minimum: 0}
              min_gpu_budget: {type: integer}
              max_gpu_budget: {type: integer}
    Operation:
      description: The state of an update.
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [operation_id, instance_id, expected_revision, state]
            properties:
              operation_id: {type: string, description: The request_id.}
              instance_id: {type: string}
              expected_revision: {$ref: '#/components/schemas/Count'}
              state: {type: string, enum: [warming, applied, failed]}
              applied_revision: {$ref: '#/components/schemas/Count'}
              error: {type: string, minLength: 1}
              error_type: {type: string, enum: [conflict, ValueError, TimeoutError]}
    Refusal:
      description: |
        Why not. Without a status of their own: 400 (not HTTP, a broken escape), 403, 404, 405, 408, 413, 414, 429, 431, 500, and
        503 (too many connections, too many clients that wait, or the planner is stopping).
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    Unauthorized:
      description: The call changes something and needs the planner's token.
      headers:
        WWW-Authenticate: {schema: {type: string, pattern: '^Bearer'}, required: true}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
  schemas:
    Error:
      type: object
      additionalProperties: false
      required: [error]
      properties:
        error: {type: string, minLength: 1}
    Role: {type: string, enum: [prefill, decode]}
    Count: {type: integer, minimum: 0}
    Moment: {type: string, format: date-time, pattern: '^\d{4,}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$'}
    ConfigUpdate:
      type: object
      additionalProperties: false
      required: [instance_id, expected_revision, request_id, config]
      properties:
        instance_id: {type: string}
        expected_revision: {$ref: '#/components/schemas/Count'}
        request_id: {type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9_.-]{0,127}$'}
        config: {type: object, minProperties: 1, description: New values for some of the supported_fields.}
        warmup_trace: {type: string, minLength: 1, nullable: true, description: A file inside runtime_warmup_trace_dir.}
        cold_start: {type: boolean, default: false, description: Restart the predictor without history.}
    ScaleRequest:
      type: object
      required: [caller_namespace, graph_deployment_name, k8s_namespace, target_replicas]
      properties:
        caller_namespace: {type: string, minLength: 1, description: Dynamo namespace of the planner that asks.}
        graph_deployment_name: {type: string, minLength: 1}
        k8s_namespace: {type: string, minLength: 1}
        target_replicas:
          type: array
          items:
            type: object
            required: [sub_component_type, desired_replicas]
            properties:
              sub_component_type: {$ref: '#/components/schemas/Role'}
              component_name: {type: string, nullable: true, description: Finds the pool where none says that it has the role.}
              desired_replicas: {type: integer, maximum: 1000000}
        blocking: {type: boolean, nullable: true, description: Answer only when the replicas run.}
        timestamp: {type: number, nullable: true, description: Unix time.}
        predicted_load:
          type: object
          nullable: true
          properties:
            num_requests: {type: number, nullable: true}
            isl: {type: number, nullable: true}
            osl: {type: number, nullable: true}
    ScaleAnswer:
      type: object
      additionalProperties: false
      required: [status, message, current_replicas]
      properties:
        status: {type: string, enum: [success, rejected, error]}
        message: {type: string, minLength: 1}
        current_replicas:
          type: object
          description: What the graph is to have now; empty unless it was scaled.
          additionalProperties: false
          properties:
            prefill: {$ref: '#/components/schemas/Count'}
            decode: {$ref: '#/components/schemas/Count'}
    ScaleHealth:
      type: object
      additionalProperties: false
      required: [status, component, namespace, managed_namespaces]
      properties:
        status: {type: string, enum: [healthy]}
        component: {type: string, enum: [GlobalPlanner]}
        namespace: {type: string}
        managed_namespaces:
          oneOf:
            - {type: string, enum: [all]}
            - {type: array, items: {type: string}}
    DecisionState:
      type: string
      description: published is open; each of the others is final.
      enum: [published, acknowledged, failed, timed_out, superseded]
    Decision:
      type: object
      additionalProperties: false
      required: [decision_id, state, prefill, decode, reason, published_at, timeout_s, why]
      properties:
        decision_id: {type: integer, format: int64, minimum: 0}
        state: {$ref: '#/components/schemas/DecisionState'}
        prefill: {type: integer, minimum: 0, nullable: true, description: Replicas wanted; null where it was never set.}
        decode: {type: integer, minimum: 0, nullable: true, description: Replicas wanted; null where it was never set.}
        reason: {type: string, nullable: true, description: Null where another coordinator wrote the decision.}
        published_at: {type: string, format: date-time, nullable: true, pattern: '^\d{4,}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$'}
        timeout_s: {type: number, minimum: 0, description: Time for an acknowledgement.}
        why:
          type: object
          nullable: true
          description: What it was decided on; its members depend on the policy. A role's `unavailable` counts lost and overdue replicas.
    Stages:
      type: object
      description: The result of each stage of the pipeline policy. Absent under the classic policy.
      required: [demand, capacity, recommend, stabilize, hold, limit]
      properties:
        demand:
          type: object
          required: [basis, horizon_s, traffic_disagrees]
          properties:
            basis: {type: string, enum: [unknown, idle, measured, saturation, recurrence, predictor, traffic]}
            load: {type: number, description: "Work arriving now, in replicas."}
            forecast: {type: number, description: Peak load expected within the horizon.}
            horizon_s: {type: number, minimum: 0}
            traffic_disagrees: {type: boolean, description: The last traffic reading contradicts the engines and is ignored.}
        capacity:
          type: object
          required: [bottleneck]
          properties:
            bottleneck: {type: string, enum: [compute, itl, ttft, sequences, kv_cache]}
            utilization: {type: number, description: "Planned load of each replica, 0 to 1."}
            attainment: {type: number, description: "Recent SLO attainment as estimated from FPMs, 0 to 1."}
        recommend: {$ref: '#/components/schemas/StageResult'}
        stabilize: {$ref: '#/components/schemas/StageResult'}
        hold: {$ref: '#/components/schemas/StageResult'}
        limit: {$ref: '#/components/schemas/StageResult'}
        hot_engine: {$ref: '#/components/schemas/EngineName'}
        slow_engine: {$ref: '#/components/schemas/EngineName'}
    StageResult:
      type: object
      required: [replicas, reason]
      properties:
        replicas: {type: integer, minimum: 0}
        reason: {type: string}
    EngineName:
      type: object
      required: [worker_id, dp_rank]
      properties:
        worker_id: {type: string}
        dp_rank: {type: integer}
    ForgottenDecision:
      type: object
      additionalProperties: false
      required: [decision_id]
      properties:
        decision_id: {type: integer, format: int64, minimum: 0}
    Decisions:
      type: object
      additionalProperties: false
      required: [decisions]
      properties:
        decisions:
          type: array
          items: {$ref: '#/components/schemas/Decision'}
    RoleTold:
      type: object
      additionalProperties: false
      properties:
        ready: {type: integer, minimum: 0, maximum: 1000000, nullable: true}
        expected: {type: integer, minimum: 0, maximum: 1000000, nullable: true}
        rolling: {type: boolean, default: false}
        gpus_per_replica:
          description: What one replica takes from the budget. If null or left out, the last value stays.
          type: integer
          minimum: 1
          maximum: 1000000
          nullable: true
    InventoryTold:
      type: object
      description: Roles of the planner's mode only; in mode agg the role is decode.
      additionalProperties: false
      minProperties: 1
      properties:
        prefill: {$ref: '#/components/schemas/RoleTold'}
        decode: {$ref: '#/components/schemas/RoleTold'}
    RoleReplicas:
      type: object
      additionalProperties: false
      required: [desired, ready, starting, starting_since, overdue, lost, gpus_per_replica, watts_per_replica]
      properties:
        desired: {$ref: '#/components/schemas/Count'}
        ready: {$ref: '#/components/schemas/Count'}
        starting: {$ref: '#/components/schemas/Count'}
        starting_since: {type: string, format: date-time, nullable: true}
        overdue: {type: integer, minimum: 0, description: Desired replicas that did not start before their deadline.}
        lost: {type: integer, minimum: 0, description: Desired replicas that were ready before.}
        gpus_per_replica: {type: integer, minimum: 0, nullable: true}
        watts_per_replica: {type: integer, minimum: 0, nullable: true}
    RoleSeen:
      type: object
      additionalProperties: false
      required: [ready, expected, rolling]
      properties:
        ready: {$ref: '#/components/schemas/Count'}
        expected: {type: integer, minimum: 0, nullable: true}
        rolling: {type: boolean}
    Missing: {type: string, enum: [bus, engines, model, store, leader]}
    MissingParts:
      type: object
      additionalProperties: false
      required: [missing]
      properties:
        missing:
          type: array
          uniqueItems: true
          items: {$ref: '#/components/schemas/Missing'}
    Hold:
      type: object
      description: What keeps a role from acting.
      additionalProperties: false
      required: [role, reason, since, deadline]
      properties:
        role: {$ref: '#/components/schemas/Role'}
        reason: {type: string, minLength: 1}
        since: {type: string, format: date-time, nullable: true}
        deadline:
          type: string
          format: date-time
          nullable: true
          description: >-
            When it ends by itself at the latest; where it waits for the store or the bus, when that is looked at again.
            Null: a pause, or another planner leads.
    Engine:
      type: object
      additionalProperties: false
      required: [worker_id, dp_rank, role, silent_s]
      properties:
        worker_id: {type: string}
        dp_rank: {type: integer, minimum: 0}
        role: {$ref: '#/components/schemas/Role'}
        silent_s: {type: number, minimum: 0, description: Since its last report.}
    Explanation:
      type: object
      additionalProperties: false
      required: [t, roles, holds]
      properties:
        t: {type: number, description: "When the tick ran, seconds since the Unix epoch."}
        roles:
          type: object
          description: By role; prefill, decode.
          additionalProperties:
            type: object
            additionalProperties: false
            required: [text, why]
            properties:
              text: {type: string, description: For people.}
              why:
                type: object
                description: As in `why` of a decision, one role.
                properties:
                  stages: {$ref: '#/components/schemas/Stages'}
        holds:
          type: array
          description: What keeps a role from acting.
          items: {type: object}
    Summary:
      type: object
      additionalProperties: false
      required: [now, tick_at, tick_every_s, mode, advisory, leader, missing, holds, roles, decision]
      properties:
        now: {type: number, description: "Seconds since the Unix epoch, as all times here."}
        tick_at: {type: number, nullable: true, description: When the last tick ran.}
        tick_every_s: {type: number}
        mode: {type: string, enum: [disagg, prefill, decode, agg]}
        advisory: {type: boolean}
        leader: {type: boolean}
        missing:
          type: array
          items: {$ref: '#/components/schemas/Missing'}
        holds:
          type: array
          items: {type: object, required: [role, reason, since, deadline]}
        roles:
          type: object
          additionalProperties:
            type: object
            additionalProperties: false
            required: [ready, expected, text]
            properties:
              ready: {$ref: '#/components/schemas/Count'}
              expected: {type: integer, minimum: 0, nullable: true}
              text: {type: string, description: "As in `/v1/explain`; empty before the first tick."}
        decision:
          nullable: true
          description: The newest one, as in `/v1/decisions`.
          type: object
    State:
      type: object
      additionalProperties: false
      required: [ready, missing, leader, listen, token_needed, inventory, replicas, engines, holds, decision, bus, traffic, store, journal]
      properties:
        ready: {type: boolean, description: As readyz.}
        missing:
          type: array
          items: {$ref: '#/components/schemas/Missing'}
        leader: {type: boolean}
        listen: {type: string, description: The address that is really served.}
        token_needed: {type: boolean, description: By calls that change something.}
        inventory:
          type: object
          description: The roles of the mode.
          additionalProperties: false
          minProperties: 1
          properties:
            prefill: {$ref: '#/components/schemas/RoleSeen'}
            decode: {$ref: '#/components/schemas/RoleSeen'}
        replicas:
          type: object
          description: The planner's account of each role of the mode.
          additionalProperties: false
          minProperties: 1
          properties:
            prefill: {$ref: '#/components/schemas/RoleReplicas'}
            decode: {$ref: '#/components/schemas/RoleReplicas'}
        engines:
          type: array
          items: {$ref: '#/components/schemas/Engine'}
        holds:
          type: array
          items: {$ref: '#/components/schemas/Hold'}
        decision:
          nullable: true
          description: The newest one; null before the first, and while the store has not been read (`store` says so).
          allOf: [{$ref: '#/components/schemas/Decision'}]
        bus:
          type: object
          additionalProperties: false
          required: [transport, connected, reason, received, decoded, gaps, refused, errors]
          properties:
            transport: {type: string, minLength: 1}
            connected: {type: boolean, description: Can a report arrive now.}
            reason: {type: string, description: What is wrong with the connections; empty when nothing is.}
            received: {$ref: '#/components/schemas/Count'}
            decoded: {$ref: '#/components/schemas/Count'}
            gaps: {$ref: '#/components/schemas/Count'}
            refused:
              type: object
              description: Messages that were not used, by cause.
              additionalProperties: {$ref: '#/components/schemas/Count'}
            errors:
              type: object
              description: Attempts of the connections themselves that failed, by cause.
              additionalProperties: {$ref: '#/components/schemas/Count'}
        discovery:
          type: object
          description: What discovery knows of the fleet.
          additionalProperties: false
          required: [backend, state, reason, workers, refused, remarks]
          properties:
            backend: {type: string, minLength: 1}
            state: {type: string, enum: [ok, stale]}
            reason: {type: string}
            workers:
              type: object
              additionalProperties: false
              properties:
                prefill: {$ref: '#/components/schemas/Count'}
                decode: {$ref: '#/components/schemas/Count'}
            refused:
              type: object
              description: Records that were not used, by cause.
              additionalProperties: {$ref: '#/components/schemas/Count'}
            remarks: {type: array, items: {type: string}}
        traffic:
          type: object
          description: The last reading of the fleet's traffic. Its numbers are null while it is not known.
          additionalProperties: false
          required: [source, state, reason, window_s, num_req, isl, osl, kv_hit_rate, accept_length, read_at, never_matched, remarks, forecast_by]
          properties:
            source: {type: string, nullable: true, description: Who is asked; null for nobody.}
            state: {type: string, enum: [unknown, idle, known]}
            reason: {type: string, description: Why it is unknown.}
            window_s: {type: number, nullable: true, exclusiveMinimum: true, minimum: 0}
            num_req: {type: number, nullable: true, minimum: 0, description: Requests that came in the window.}
            isl: {type: number, nullable: true, minimum: 0, description: Mean input length in tokens.}
            osl: {type: number, nullable: true, minimum: 0, description: Mean output length in tokens.}
            kv_hit_rate: {type: number, nullable: true, minimum: 0, maximum: 1}
            accept_length: {type: number, nullable: true, minimum: 0, description: Tokens that a pass yields with speculative decoding.}
            read_at: {type: string, format: date-time, nullable: true, description: Of the last reading that was not unknown.}
            never_matched:
              type: array
              description: Fields of the configuration that were to select series and have matched none.
              items: {type: string}
            remarks: {type: array, items: {type: string}}
            forecast_by:
              type: object
              description: Under load_predictor auto, which predictors forecast requests, ISL and OSL, with which shares, and why.
              additionalProperties: {type: string}
        store:
          type: object
          additionalProperties: false
          required: [kind, state, reason]
          properties:
            kind: {type: string, enum: [file, memory, etcd]}
            state: {type: string, enum: [ok, unavailable]}
            reason: {type: string}
        fleet:
          type: object
          description: Who carries decisions out, with environment kubernetes.
          additionalProperties: false
          required: [environment, place, state, reason, last]
          properties:
            environment: {type: string, enum: [kubernetes]}
            place: {type: string, minLength: 1, description: Namespace and name of the graph.}
            state: {type: string, enum: [ok, unavailable]}
            reason: {type: string, description: Why it takes no decision now.}
            last: {type: string, description: What became of the last decision; empty before the first.}
        journal:
          type: object
          additionalProperties: false
          required: [state, reason, dropped]
          properties:
            state: {type: string, enum: [ok, degraded]}
            reason: {type: string}
            dropped: {$ref: '#/components/schemas/Count'}
