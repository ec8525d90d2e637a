openapi: 3.0.3
info:
  title: Dynaplan HTTP API
  version: "1"
  description: |
    `dynaplan serve` provides this API at `http.listen`. A scheduler waits for the open decision, applies it,
    and acknowledges it:

        GET  /v1/decisions/open?wait=30s    -> 200 {"decision_id": 0, "prefill": null, "decode": 5, ...}
        POST /v1/decisions/0/complete       -> 200, or .../fail
        GET  /v1/decisions/open?wait=30s    -> 204 on timeout; retry

    IDs start at 0 and never repeat, even after a restart or failover. At most one decision is open (`published`) at a time.
    A scheduler that restarts gets the open decision again. Counts are absolute.

    A standby serves reads, and answers 503 to `open`, `complete` and `fail`.

    Errors have the body `{"error": "..."}`. Every GET route also supports HEAD. An unknown path
    returns 404, and an unsupported method returns 405 with `Allow`.

    Without a token file, a `Host` header that is neither loopback nor in `http.allowed_hosts` is answered 403.

    Limits: 500 reads and 500 writes per second across all clients (429 with Retry-After; `/healthz`, `/live`,
    `/health` and `/readyz` are exempt), 256 connections, 128 waiting clients, 1 MiB of body, 16 KiB of header, 8 KiB of path and query,
    10 s to send a header.
servers:
  - url: http://127.0.0.1:9086
security: []
paths:
  /v1/decisions/open:
    get:
      summary: Wait for the open decision
      description: Never returns a decision that is acknowledged, failed, timed out or superseded.
      parameters:
        - name: after
          in: query
          description: Only a decision with a larger ID, to wait for one that supersedes the decision being applied.
          schema: {type: integer, format: int64, minimum: -1, default: -1}
        - &wait
          name: wait
          in: query
          description: How long to wait for one, as `30s`, `500ms`, or a number of seconds; 0 (the default) to 60 s.
          schema: {type: string, pattern: '^[0-9]+(\.[0-9]+)?(ms|s)?$', default: 0s}
      responses: &awaited
        "200": {$ref: '#/components/responses/Decision'}
        "204": {description: The wait timed out.}
        "400": {$ref: '#/components/responses/Refusal'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/decisions/next:
    get:
      summary: Wait for the oldest decision after an ID
      description: Returns decisions in any state, for following the history. Apply only one that is `published`.
      parameters:
        - name: after
          in: query
          description: The last ID seen. The default, -1, selects the oldest stored decision.
          schema: {type: integer, format: int64, minimum: -1, default: -1}
        - *wait
      responses: *awaited
  /v1/decisions:
    get:
      summary: List stored decisions, oldest first (at least the last 100)
      responses:
        "200":
          description: The decisions. A standby returns those that it knows.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Decisions'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/decisions/{id}:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      summary: Get a decision
      responses:
        "200": {$ref: '#/components/responses/Decision'}
        "400": {$ref: '#/components/responses/Refusal'}
        "404": {$ref: '#/components/responses/Refusal'}
        "503":
          description: The planner is a standby or is starting, and does not have this decision. Retry, or query the leader.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/decisions/{id}/complete:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      summary: Acknowledge a decision
      description: Idempotent. A decision in a final state is returned unchanged with 200.
      security: [{}, {token: []}]
      responses: &settled
        "200":
          description: The decision, or only its ID if it is no longer stored.
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: '#/components/schemas/Decision'
                  - $ref: '#/components/schemas/ForgottenDecision'
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "409":
          description: This ID has not been published.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        "503":
          description: The planner is a standby, is starting or cannot write to its store. Retry.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/decisions/{id}/fail:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      summary: Mark a decision as failed
      description: |
        Expected counts fall back to those that are ready, and the same target may be proposed again under a new id.
        From the second failure in a row on, the next decision waits for 5 s, then 10 s, and then 20 s.
        Idempotent. The body counts only while the decision is open.
      security: [{}, {token: []}]
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                reason: {type: string, nullable: true, description: The model's condition shows its first 300 bytes.}
                prefill: {type: integer, nullable: true, minimum: 0, maximum: 1000000, description: Like decode.}
                decode:
                  type: integer
                  nullable: true
                  minimum: 0
                  maximum: 1000000
                  description: The count that was set instead, like `expected` in an inventory. Not with pools.
      responses: *settled
  /v1/inventory:
    put:
      summary: Set the fleet's replica counts
      description: |
        Without an inventory, ready is the number of workers that are discovered or send FPMs, and expected is the last
        published count. Null or omitted counts are unknown. An inventory applies until the next one, or until the workers show
        that a later decision was applied. A standby answers 503.
      security: [{}, {token: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/InventoryTold'}
            example: {decode: {ready: 3, expected: 4, rolling: true}}
      responses:
        "204": {description: Accepted.}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/gateway:
    post:
      summary: Report the requests at a gateway
      description: |
        Requires `gateway.push`. Push at once when a request finds no replica, and at least every 5 s. After 10 s without a push,
        the fleet does not scale to zero. An omitted figure is not measured. A standby answers 503.
      security: [{}, {token: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              minProperties: 1
              properties:
                waiting: {type: integer, minimum: 0, maximum: 1000000000, description: Requests that wait now and have not reached an engine.}
                rejected: {type: integer, minimum: 0, maximum: 1000000000, description: Rejected for lack of capacity since the previous push.}
                requests: {type: integer, minimum: 0, maximum: 1000000000, description: Arrived since the previous push.}
            example: {waiting: 3, rejected: 1, requests: 12}
      responses:
        "204": {description: Accepted.}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/scale-requests:
    post:
      summary: Request replicas from a global planner
      description: |
        Uses the bodies of Dynamo's GlobalPlanner. A well-formed request returns 200 with the `status`
        `success`, `rejected` (over budget or busy; retry) or `error`. Counts are absolute, so requests are
        idempotent. Requires `scale_requests.enabled`.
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
          description: The result.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ScaleAnswer'}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "404": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/scale-requests/health:
    get:
      summary: Get the global planner's status
      responses:
        "200":
          description: The status, in the format of Dynamo's GlobalPlanner.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ScaleHealth'}
        "404": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/config:
    get:
      summary: Get the settings that can change at runtime
      responses:
        "200": {$ref: '#/components/responses/Config'}
        default: {$ref: '#/components/responses/Refusal'}
    patch:
      summary: Change settings atomically
      description: |
        These include targets, minimums, maximums, budgets, `advisory`, `pause_prefill` and `pause_decode`. Each
        change is journaled and logged. Fields in a section have dotted names.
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
      summary: Get the minimums and GPU budgets in Dynamo's format
      responses:
        "200": {$ref: '#/components/responses/Minimums'}
        default: {$ref: '#/components/responses/Refusal'}
    patch:
      summary: Change the minimums and GPU budgets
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
  /v1/deployments:
    get:
      summary: List the deployments and their shares of the GPU budget
      description: |
        Exists only if the configuration has `deployments`. The API of each deployment is then below its `url`.
        A standby answers with its own view of the budget. See docs/guides/shared-gpus.md.
      responses:
        "200":
          description: The shared budget and the deployments.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Deployments'}
        "404": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/status:
    get:
      summary: Show what the planner does for each deployment
      description: At the root of a process with `deployments`, this and the next three paths cover all of them.
      parameters:
        - {name: history, in: query, description: Adds `gpu_history`., schema: {type: string}}
        - {name: shared_gpus, in: query, description: Adds `shared_gpus`., schema: {type: string}}
      responses:
        "200":
          description: One row for each deployment.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Status'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/engines:
    get:
      summary: Compare the pass times, speeds and capacities of the engines
      description: See docs/concepts/capacity.md#see-each-engine.
      parameters:
        - {name: passes, in: query, description: "Adds `passes` and `curve` for up to 8 engines of each role.", schema: {type: string}}
      responses:
        "200":
          description: The engines of each deployment, by role.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/EngineComparison'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/usage:
    get:
      summary: Sum up the ledgers for a period
      description: See docs/guides/usage.md. A process answers at most 4 of these at a time, and lists at most 100,000 hours.
      parameters:
        - {name: last, in: query, description: A duration of up to 400 days., schema: {type: string, default: 7d}}
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - {name: hourly, in: query, description: Adds `hourly`., schema: {type: string}}
        - {name: if_slo_attainment, in: query, description: "In percent. Adds an entry to `what_if`, which takes up to 6.", schema: {type: number}}
        - {name: if_startup_time_s, in: query, description: Adds an entry to `what_if`., schema: {type: number}}
      responses:
        "200":
          description: The sums by deployment and in total.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Usage'}
        "400": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/history:
    get:
      summary: List one deployment's past decisions and load
      description: See docs/guides/monitoring.md#review-an-incident. The root of a process with several deployments answers 422.
      parameters:
        - {name: last, in: query, description: The length of the period., schema: {type: string, default: 24h}}
        - $ref: '#/components/parameters/from'
        - $ref: '#/components/parameters/to'
        - {name: lines, in: query, description: "Adds `lines`, `resolution_s` and `seconds_without_data`.", schema: {type: string}}
        - {name: deployment, in: query, description: "At the root, names the model. It need not run any more.", schema: {type: string}}
        - {name: limit, in: query, description: Lists only the newest decisions., schema: {type: integer, minimum: 1, maximum: 100000}}
      responses:
        "200":
          description: The history of the period.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/History'}
        "400": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/pause:
    put:
      summary: Pause scaling, or pin replica counts
      description: |
        On Kubernetes, this writes the annotation `dynaplan/pause`. Elsewhere only the leader takes it. See docs/guides/incidents.md.
        422 means that a count does not fit, and nothing was changed. After a 503, `deployments` shows which ones are paused.
        A call for all models also gets 503 while one has not started, or a namespace has not been listed.
        A call for several deployments leaves their earlier pauses in place, and says so in `warning`.
      security: [{}, {token: []}]
      parameters:
        - {name: keep_earlier, in: query, schema: {type: boolean}, description: "Do the same for a single deployment."}
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                replicas: {type: integer, minimum: 0, description: "Of decode, unless the mode is prefill."}
                prefill_replicas: {type: integer, minimum: 0}
                duration_s: {type: number}
            example: {replicas: 2, duration_s: 7200}
      responses:
        "200": {$ref: '#/components/responses/Pauses'}
        "400": {$ref: '#/components/responses/Refusal'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "422": {$ref: '#/components/responses/Refusal'}
        "503": {$ref: '#/components/responses/Pauses'}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      summary: Resume scaling
      security: [{}, {token: []}]
      responses:
        "200": {$ref: '#/components/responses/Pauses'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/forget:
    post:
      summary: Leave a period out of what a model learns, or reset its tuning
      description: |
        Give `last`, `next`, or `from` with an optional `to`. Without a period, the model forgets its whole tuning. See docs/concepts/scaling.md.
        A period is at most 7 days long, and begins at most 7 days ago. With several deployments, call it below `/deployments/NAME`.
      security: [{}, {token: []}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                last: {type: string, description: "A duration that ends now."}
                next: {type: string, description: "A duration that begins now."}
                from: {type: string, description: "A date and time, Unix seconds, or a duration before now."}
                to: {type: string, description: "The same. The default is now."}
            example: {next: 2h}
      responses:
        "200":
          description: What the model does now.
          content:
            application/json:
              schema:
                type: object
                required: [deployments]
                properties:
                  deployments:
                    type: array
                    items:
                      type: object
                      required: [name, message, warnings]
                      properties:
                        name: {type: string}
                        message: {type: string}
                        warnings: {type: array, items: {type: string}}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "422": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/batch/lease:
    post:
      summary: Report batch work, and renew its lease
      description: |
        Call it about once a second. See docs/guides/batch.md. With several deployments, call it below `/deployments/NAME`.
        The metrics port also serves this route, but only for the model's lease token.
      security: [{}, {token: []}, {leaseToken: []}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [dispatcher, in_flight]
              properties:
                dispatcher: {type: string, description: "Its name, in at most 128 bytes. Each process needs its own."}
                in_flight: {type: integer, minimum: 0}
                isl: {type: number, description: The mean input tokens of a request.}
                cached_isl: {type: number, description: "Those in the prefix cache. By default, the share that recent requests had."}
                osl: {type: number, description: "The mean output tokens. This and isl default to those of the model's recent requests."}
                backlog: {type: integer, minimum: 0, description: Requests that are not sent yet.}
                deadline_in_s: {type: number, description: "For the backlog, within a year. Negative once it has passed."}
            example: {dispatcher: nightly, in_flight: 12, isl: 2000, osl: 500, backlog: 40000, deadline_in_s: 28800}
      responses:
        "200":
          description: The lease. The first answer has a limit of 0.
          content:
            application/json:
              schema:
                type: object
                required: [limit, valid_for_s, state, ends_in_s, late, warnings]
                properties:
                  limit: {type: integer, description: Send no request while this many are in flight.}
                  valid_for_s: {type: number, description: "After this time, the limit is 0."}
                  state: {$ref: '#/components/schemas/SpareState'}
                  ends_in_s: {type: number, nullable: true, description: When the backlog is expected to be done.}
                  late: {type: boolean, description: That is after the deadline.}
                  warnings: {type: array, items: {type: string}}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "422": {$ref: '#/components/responses/Refusal'}
        "429": {$ref: '#/components/responses/Refusal'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/schedules:
    get:
      summary: List the configured schedules and the one-off events
      responses:
        "200": {$ref: '#/components/responses/Schedules'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/schedules/{name}:
    put:
      summary: Add or replace a one-off event
      description: |
        The body has the fields of an entry of `schedules` in the configuration, without `name` and `cron`. `begin` defaults to now.
        At most 100 events are kept, in the journal and the store. 409 means that the name is in the configuration. See docs/guides/schedules.md.
      security: [{}, {token: []}]
      parameters: &schedule_name
        - {name: name, in: path, required: true, schema: {type: string, pattern: '^[a-z0-9][a-z0-9_-]{0,62}$'}}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, minProperties: 1}
            example: {begin: "2035-03-01T18:00:00+01:00", duration_s: 7200, min_endpoint: 4}
      responses:
        "200": {$ref: '#/components/responses/Schedules'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "409": {$ref: '#/components/responses/Refusal'}
        "422": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      summary: Remove a one-off event
      security: [{}, {token: []}]
      parameters: *schedule_name
      responses:
        "200": {$ref: '#/components/responses/Schedules'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "404": {$ref: '#/components/responses/Refusal'}
        "409": {$ref: '#/components/responses/Refusal'}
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
      summary: Explain the last tick
      description: |
        Returns each role's estimates, targets and stage results.
        For an earlier tick, use `dynaplan replay --explain TIME`.
      responses:
        "200":
          description: The explanation.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Explanation'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/events:
    get:
      summary: Stream the state as server-sent events
      description: |
        Sends a `state` event on connection, at each tick, when a decision changes, and at least every 10 s. The data is one
        line of JSON (`Summary`). Slow clients are disconnected. The limit is 64 subscribers.
      responses:
        "200":
          description: The event stream.
          content:
            text/event-stream:
              schema: {type: string, pattern: '^retry: \d+\n\nevent: state\ndata: \{.*\}\n\n'}
        "503": {$ref: '#/components/responses/Refusal'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/run:
    get:
      summary: Get the dashboard's chart data
      description: An internal format for the dashboard of the same version.
      responses:
        "200":
          description: Up to the last 2 to 4 hours.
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
          description: An HTML page that loads only `/v1/events` and `/v1/run`.
          content:
            text/html:
              schema: {type: string, pattern: '^<!DOCTYPE html>'}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/state:
    get:
      summary: Get the planner's state and holds
      description: Always available, including on a standby and without a store, bus or engines.
      responses:
        "200":
          description: The current state.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/State'}
        default: {$ref: '#/components/responses/Refusal'}
  /healthz:
    get:
      summary: Check that the process is alive
      responses:
        "200":
          description: The process is alive.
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
      summary: Check that the planner can make decisions
      responses:
        "200": &missing
          description: Readiness. With 503, `missing` lists the causes.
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
          description: The current metrics.
          content:
            text/plain:
              schema: {type: string, pattern: '# TYPE dynaplan_'}
        default: {$ref: '#/components/responses/Refusal'}
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: Required for writes if `http.token_file` is set, which is mandatory on addresses other than loopback.
    leaseToken:
      type: http
      scheme: bearer
      description: The content of the model's file in `http.lease_token_dir`.
  parameters:
    from:
      name: from
      in: query
      description: The start of the period, as an ISO 8601 time, Unix seconds, or a duration before now. Excludes `last`.
      schema: {type: string}
    to:
      name: to
      in: query
      description: The end of the period, in the same forms. The default is now.
      schema: {type: string}
    id:
      name: id
      in: path
      required: true
      schema: {type: integer, format: int64, minimum: 0}
  responses:
    Pauses:
      description: The pause of each deployment after the call.
      content:
        application/json:
          schema:
            type: object
            properties:
              error: {type: string}
              warning: {type: string, description: Names the models that are refused and do not run.}
              deployments:
                type: array
                items:
                  type: object
                  required: [name, pause, pause_stored]
                  properties:
                    name: {type: string}
                    pause: {$ref: '#/components/schemas/Pause'}
                    pause_stored: {type: boolean, description: False until the decision store has the last change.}
                    warning: {type: string}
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
    Schedules:
      description: Each schedule with its current or next range. One-off events leave the list when they end.
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [schedules, warnings]
            properties:
              warnings: {type: array, items: {type: string}}
              schedules:
                type: array
                items:
                  type: object
                  additionalProperties: false
                  required: [name, source, state]
                  properties:
                    name: {type: string}
                    source: {type: string, enum: [config, api]}
                    cron: {type: string}
                    time_zone: {type: string}
                    state: {type: string, enum: [upcoming, active, ended]}
                    begin: {type: string, format: date-time}
                    end: {type: string, format: date-time, description: Absent if a cron range goes on for more than 32 days.}
                    min_endpoint: {type: integer, description: In mode agg.}
                    prefill_min_endpoint: {type: integer}
                    decode_min_endpoint: {type: integer}
                    max_endpoint: {type: integer, description: In mode agg.}
                    prefill_max_endpoint: {type: integer}
                    decode_max_endpoint: {type: integer}
                    requests_per_second: {type: number}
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
        An error. Any route can return 400 (malformed request), 403, 404, 405, 408, 413, 414, 429, 431, 500, or
        503 (too many clients that wait, or the planner is stopping).
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    Unauthorized:
      description: The token is missing or invalid.
      headers:
        WWW-Authenticate: {schema: {type: string, pattern: '^Bearer'}, required: true}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
  schemas:
    Pause:
      type: object
      nullable: true
      required: [message, valid]
      properties:
        message: {type: string}
        valid: {type: boolean, description: False if its text is unreadable or its count does not fit. It still pauses.}
        until: {type: string}
        prefill: {type: integer, description: The pinned count.}
        decode: {type: integer}
    LatencySummary:
      type: object
      description: The percentiles cover about 10 minutes. null is unknown.
      properties:
        target_ms: {type: number, nullable: true, description: null with measure_only.}
        unreachable: {type: boolean, description: Even an idle replica misses the target.}
        idle_ms: {type: number, nullable: true, description: Estimated for a mean request on an idle replica.}
        p50_ms: {type: number, nullable: true}
        p90_ms: {type: number, nullable: true}
        p99_ms: {type: number, nullable: true}
    Targets:
      type: object
      required: [options, note]
      properties:
        ttft: {$ref: '#/components/schemas/LatencySummary'}
        itl: {$ref: '#/components/schemas/LatencySummary'}
        note: {type: string}
        options:
          type: array
          description: Possible targets, the strictest first, with the replicas of each role that they need.
          items:
            type: object
            properties:
              ttft_ms: {type: number}
              itl_ms: {type: number}
              replicas: {type: object, additionalProperties: {type: integer}}
              peak_replicas: {type: object, additionalProperties: {type: integer}}
    Figure:
      type: object
      nullable: true
      description: null if it is not known yet, lies far beyond the measured passes, or is contradicted by them.
      required: [value, measured]
      additionalProperties: false
      properties:
        value: {type: number}
        measured: {type: boolean, description: False for an estimate that no measured pass confirms.}
    PassScale:
      type: object
      description: The passes at which the engines are compared.
      required: [unit, batches, note]
      additionalProperties: false
      properties:
        unit: {type: string, enum: [requests, prompt_tokens]}
        batches: {type: array, items: {type: number}, description: Ascending. Empty until such a pass has been measured.}
        usual_pass:
          type: object
          description: The pass at the median batch. A decode pass grows in all three numbers, and a prefill pass only in its prompt tokens.
          required: [requests, kv_tokens, prompt_tokens]
          properties: {requests: {type: number}, kv_tokens: {type: number}, prompt_tokens: {type: number}}
        note: {type: string}
    PassTimes:
      type: object
      required: [largest_batch, pass_ms]
      additionalProperties: false
      properties:
        largest_batch:
          type: integer
          nullable: true
          description: Since the planner started, or among the passes that it stored. Of a scraped engine, the largest mean between two scrapes.
        pass_ms: {type: array, items: {$ref: '#/components/schemas/Figure'}, description: For each of the scale's `batches`.}
        passes: &pass_points {type: array, description: "[batch, ms], ascending.", items: {type: array, items: {type: number}}}
        curve: *pass_points
        curve_min: *pass_points
        curve_max: *pass_points
    ComparedEngines:
      type: object
      required: [scales, engines, note]
      additionalProperties: false
      properties:
        scales:
          type: object
          description: Aggregated engines that send FPMs have both, and their speeds are compared on `decode`.
          properties: {prefill: {$ref: '#/components/schemas/PassScale'}, decode: {$ref: '#/components/schemas/PassScale'}}
        engines:
          type: array
          description: The slowest first, and those of unknown speed last.
          items:
            type: object
            required: [worker_id, dp_rank, silent, speed, capacity_rps]
            additionalProperties: false
            properties:
              worker_id: {type: string}
              dp_rank: {type: integer}
              pool: {type: string}
              silent: {type: boolean, description: "It has stopped reporting, so it has no speed or capacity."}
              speed: {allOf: [{$ref: '#/components/schemas/Figure'}], description: The median engine's pass time over its own.}
              capacity_rps: {allOf: [{$ref: '#/components/schemas/Figure'}], description: 0 if it misses a target even when idle.}
              rps_min: {type: number, description: "The lower end of that capacity's range, for an engine that decodes."}
              rps_max: {type: number, description: Its upper end.}
              bottleneck: {type: string, enum: [compute, itl, ttft, sequences, kv_cache]}
              prefill: {$ref: '#/components/schemas/PassTimes'}
              decode: {$ref: '#/components/schemas/PassTimes'}
        note: {type: string, description: Why figures are missing.}
    EngineComparison:
      type: object
      required: [deployments]
      properties:
        deployments:
          type: array
          items:
            type: object
            required: [name, roles]
            properties:
              name: {type: string}
              roles: {type: object, additionalProperties: {$ref: '#/components/schemas/ComparedEngines'}}
    Status:
      type: object
      required: [now, deployments]
      properties:
        now: {type: number, description: Unix time.}
        budget: {type: integer, nullable: true, description: The shared GPU budget; only at the root of several deployments.}
        config_error: {type: string, description: Why the configuration file is not in force; likewise.}
        discovery_warnings: {type: array, items: {type: string}, description: Labelled models that do not run and namespaces that cannot be read; likewise.}
        conditions: {$ref: '#/components/schemas/Conditions'}
        models_listed: {type: boolean, description: "False until the workloads of every watched namespace have been listed; likewise."}
        models:
          type: array
          description: Every known model, also one that does not run; likewise.
          items:
            type: object
            required: [name, namespace, source, state, message, problem, since, scaling_stopped]
            properties:
              name: {type: string}
              namespace: {type: string}
              source: {type: string, enum: [file, label]}
              state: {type: string, enum: [starting, scaling, advising, measuring, no_engine, refused, failed, removed]}
              message: {type: string}
              problem: {type: string, nullable: true, description: Why its newest settings are not in force.}
              since: {type: number, description: The Unix time at which it entered the state.}
              scaling_stopped: {type: boolean, description: As the metric dynaplan_model_scaling_stopped.}
              conditions: {$ref: '#/components/schemas/Conditions'}
              gpus: {type: integer, description: "What its pods hold against the budget. Only if it has failed, is refused or shows no engine."}
        shared_gpus:
          type: object
          description: The budget and the GPUs that each model holds against it, also a removed one, for up to 4 hours since the start; likewise.
          properties:
            from: {type: number, description: The Unix time since which all lists are complete.}
            budget: {type: array, description: "The changes as [Unix time, GPUs]. null is no limit.", items: {type: array, items: {type: number, nullable: true}}}
            models:
              type: array
              items:
                type: object
                properties:
                  name: {type: string}
                  gpus: {type: array, description: "The changes as [Unix time, GPUs].", items: {type: array, items: {type: number}}}
        teams:
          type: array
          description: The sums of the running models of each namespace; likewise.
          items:
            type: object
            required: [namespace, models, gpus, wanted_gpus, gpu_limit, cost_per_hour]
            properties:
              namespace: {type: string}
              models: {type: integer}
              gpus: {type: number}
              measured_gpus: {type: number, description: "The part of `gpus` that is only measured, and counts against no budget."}
              wanted_gpus: {type: integer, description: Without a budget.}
              gpu_limit: {type: integer, nullable: true, description: Its max_gpus in namespace_budgets.}
              paid_gpus:
                type: object
                description: Its part of the installed GPUs, while all nodes are known. A namespace without models then has an entry too.
                required: [models, spare, other]
                additionalProperties: {type: number}
              cost_per_hour: {type: number, nullable: true, description: "Of `paid_gpus` if all nodes have a price, and otherwise of the models that have one."}
        nodes: {$ref: '#/components/schemas/Nodes'}
        deployments:
          type: array
          items:
            type: object
            required: [name, leader, advisory, paused, pause, roles, activity, warnings]
            properties:
              name: {type: string, description: "Without `deployments`, the model's name, or `default`."}
              leader: {type: boolean}
              advisory: {type: boolean}
              measure_only: {type: boolean}
              paused: {type: boolean, description: Also by the settings pause_prefill and pause_decode.}
              pause: {$ref: '#/components/schemas/Pause'}
              pause_stored: {type: boolean}
              roles:
                type: object
                additionalProperties:
                  type: object
                  properties:
                    ready: {type: integer}
                    desired: {type: integer}
                    spare: {type: integer, description: Replicas that stay only because their nodes must. Absent if there are none.}
                    load: {type: number, nullable: true, description: In replicas.}
                    reasons: {$ref: '#/components/schemas/StatedReasons'}
                    advised: {type: integer, nullable: true, description: Only in advisory mode.}
                    advised_pools: {type: object, additionalProperties: {type: integer}}
              gpus: {type: number, nullable: true}
              gpu_limit: {type: integer, nullable: true}
              cost_per_hour: {type: number, nullable: true}
              requests_per_second: {type: number, nullable: true}
              attainment: {type: number, nullable: true, description: From 0 to 1.}
              slo_attainment: {type: number, description: In percent.}
              attainment_source: {type: string, enum: [measured, estimated, unknown]}
              activity: {type: string, description: "The worst condition, or why a healthy model has its count."}
              conditions: {$ref: '#/components/schemas/Conditions'}
              targets: {$ref: '#/components/schemas/Targets'}
              warnings: {type: array, items: {type: string}}
              notes: {type: array, items: {type: string}, description: "What the tuning keeps for bursts or leaves out, and what batch work runs."}
              online_requests_per_second: {type: number, nullable: true, description: Without those within a lease. Only beside `batch`.}
              attainment_includes_batch: {type: boolean}
              batch: {$ref: '#/components/schemas/Batch'}
              gpu_history: {type: array, description: "The last changes as [Unix time, GPUs].", items: {type: array, items: {type: number}}}
              gpu_history_cut: {type: boolean, description: Earlier changes may have been dropped.}
    Nodes:
      type: object
      description: See docs/guides/nodes.md. Only at the root, on Kubernetes. Without kubernetes.whole_nodes, it has only the models' pods.
      required: [list, notes]
      properties:
        gpus: {$ref: '#/components/schemas/NodeParts'}
        cost_per_hour: {$ref: '#/components/schemas/NodeParts'}
        list:
          type: array
          description: The emptiest first.
          items:
            type: object
            required: [name, gpus, gpu_type, uses, state, message]
            properties:
              name: {type: string}
              gpus: {type: integer, nullable: true}
              gpu_type: {type: string, description: Empty if it is unknown.}
              uses:
                type: array
                items:
                  type: object
                  required: [owner, use, pods, gpus]
                  properties:
                    owner: {type: string, description: "A model, or the namespace of other pods."}
                    use: {type: string, enum: [needed, spare, terminating, other]}
                    pods: {type: integer}
                    gpus: {type: number, description: A slice counts as a part of a GPU.}
              state: {type: string, enum: [needed, emptying, empty]}
              message: {type: string}
        notes: {type: array, items: {type: string}, description: What keeps scale-downs from freeing nodes.}
    NodeParts:
      type: object
      description: Of all GPU nodes. Absent while they are unknown, and as a cost also if one has no price.
      required: [models, spare, other, idle]
      additionalProperties: {type: number}
    SpareState:
      type: string
      description: "`open`, or why no capacity is spare."
      enum: [open, load_unknown, standby, breach, scale_down, full]
    Batch:
      type: object
      required: [state, spare, tokens_per_s, load, dispatchers]
      properties:
        state: {$ref: '#/components/schemas/SpareState'}
        spare: {type: integer, description: "Further requests of the model's mean size that may be in flight."}
        requests_per_s: {type: number, description: Of the requests within leases.}
        input_tokens_per_s: {type: number}
        tokens_per_s: {type: number, description: Their output.}
        load: {type: number, description: "Their work, in replicas of all roles."}
        prefill_load: {type: number}
        dispatchers:
          type: array
          items:
            type: object
            required: [name, in_flight, granted, limit]
            properties:
              name: {type: string}
              in_flight: {type: integer}
              granted: {type: integer, description: The requests in flight that are not load.}
              limit: {type: integer}
              fault: {type: string, enum: [expired, over_lease, overstates]}
              backlog: {type: integer}
              deadline_in_s: {type: number}
              ends_in_s: {type: number}
              late: {type: boolean}
    UsageRow:
      type: object
      description: Of a deployment, of a namespace, of all, or of an hour. null is unknown. A saving below 0 is a loss.
      required: [hours, gpu_hours, cost, requests, attainment, tokens]
      properties:
        name: {type: string}
        namespace: {type: string, description: Of the workloads. Empty if it is unknown.}
        models: {type: integer, description: Only of a namespace.}
        from: {type: string}
        hours: {type: number, description: With data.}
        hours_without_data: {type: number}
        priced_hours: {type: number}
        gpu_hours: {type: number, nullable: true}
        need_gpu_hours: {type: number, nullable: true}
        cost: {type: number, nullable: true}
        cost_per_million_tokens: {type: number, nullable: true}
        requests: {type: number, nullable: true}
        requests_in_time: {type: number, nullable: true}
        attainment: {type: number, nullable: true}
        tokens: {type: number, nullable: true}
        batch_tokens: {type: number, nullable: true, description: The part of the tokens for batch work within leases.}
        useful_ratio: {type: number, nullable: true, description: The share of the GPU time that the work would fill within the targets.}
        batch_ratio: {type: number, nullable: true, description: The part of that share for batch work.}
        fixed_gpu_hours: {type: number, nullable: true}
        saved_gpu_hours: {type: number, nullable: true}
        saved_gpu_hours_ratio: {type: number, nullable: true}
        fixed_cost: {type: number, nullable: true}
        saved_cost: {type: number, nullable: true}
        saved_cost_ratio: {type: number, nullable: true}
        fixed_attainment: {type: number, nullable: true}
        fixed_replicas: {type: object, additionalProperties: {type: integer}}
        hpa_gpu_hours: {type: number, nullable: true}
        saved_gpu_hours_over_hpa: {type: number, nullable: true}
        saved_gpu_hours_over_hpa_ratio: {type: number, nullable: true}
        hpa_cost: {type: number, nullable: true}
        saved_cost_over_hpa: {type: number, nullable: true}
        saved_cost_over_hpa_ratio: {type: number, nullable: true}
        hpa_attainment: {type: number, nullable: true}
        hpa_settings:
          type: object
          description: By role. A role is missing if its fixed fleet is cheaper than any HPA.
          additionalProperties: {type: object, properties: {utilization: {type: number}, window_s: {type: number}, minimum: {type: number}}}
        compared_hours: {type: number, description: The planner sized the fleet and knew the load. Other hours count as they were.}
        advisory_hours: {type: number}
        advised_gpu_hours: {type: number, nullable: true, description: Had the planner scaled in the advisory hours.}
        advised_cost: {type: number, nullable: true}
        advised_attainment: {type: number, nullable: true}
        advised_startup:
          type: object
          description: The startup time of the advice. It is measured if others started a replica. Absent in the total, and without advisory hours.
          properties: {seconds: {type: number}, measured: {type: boolean}}
        what_if:
          type: array
          description: Had the planner scaled with another setting or startup time.
          items:
            type: object
            properties:
              slo_attainment: {type: number}
              startup_time_s: {type: number}
              gpu_hours: {type: number, nullable: true}
              cost: {type: number, nullable: true}
              attainment: {type: number, nullable: true}
        attainment_setting: {type: number, nullable: true, description: From 0 to 1.}
        reliable: {type: boolean, description: Of the comparisons with the fixed fleet and the HPA. False with any of the first four marks.}
        advice_reliable: {type: boolean}
        marks:
          type: array
          items: {type: string, enum: [below_setting, attainment_unknown, too_short, coarse, advice_below_setting, advice_too_short, advisory, paused, backlog]}
        baseline_hours: {type: number, nullable: true, description: The time of the baseline_ and real_ amounts. These keys are null before a day. The total sums the other rows.}
        baseline_gpu_hours: {type: number, nullable: true}
        baseline_gpu_hours_low: {type: number, nullable: true, description: Below baseline_gpu_hours_high if the baseline is a range.}
        baseline_gpu_hours_high: {type: number, nullable: true}
        real_gpu_hours: {type: number, nullable: true}
        saved_gpu_hours_over_baseline: {type: number, nullable: true, description: The baseline less the real fleet.}
        saved_gpu_hours_over_baseline_ratio: {type: number, nullable: true, description: "null also if the baseline is almost nothing, or less than half the real fleet."}
        baseline_cost: {type: number, nullable: true, description: Like real_cost it leaves out prepaid GPUs.}
        baseline_cost_low: {type: number, nullable: true}
        baseline_cost_high: {type: number, nullable: true}
        real_cost: {type: number, nullable: true}
        saved_cost_over_baseline: {type: number, nullable: true}
        saved_cost_over_baseline_ratio: {type: number, nullable: true}
        baseline_attainment: {type: number, nullable: true}
        real_attainment: {type: number, nullable: true, description: Of all the time that the planner scaled.}
        over_best_hpa_ratio: {type: number, nullable: true, description: The GPU-hours beyond those of the HPA that is tuned in hindsight.}
        saving_reliable: {type: boolean, description: Like reliable. In the total it is of the rows that have a saving.}
        baseline_source: {type: string, enum: [stated, before, smallest_fixed, none]}
        baseline_name: {type: string}
        baseline_settings:
          type: object
          description: By role. A fixed count has only replicas. An HPA has a minimum and a maximum if they are known.
          additionalProperties:
            type: object
            properties: {replicas: {type: number}, utilization: {type: number}, window_s: {type: number}, minimum: {type: number}, maximum: {type: number}}
        baseline_marks:
          type: array
          items:
            type: string
            enum: [seen_too_briefly, no_rule_fits, roles_changed, limits_unknown, load_revised, misses_setting, sized_for_served, shortage_left_out]
        baseline_notes: {type: array, description: The baseline's marks as sentences., items: {type: string}}
        notes: {type: array, description: The marks as sentences., items: {type: string}}
        warnings: {type: array, items: {type: string}}
        data_from: {type: string, description: When the data of the period begin. Absent if there are none.}
        gaps: {type: array, description: Runs of whole hours without data., items: {type: object, properties: {from: {type: string}, to: {type: string}}}}
        hourly: {type: array, description: A UsageRow for each hour., items: {type: object}}
    History:
      type: object
      required: [from, to, deployments]
      properties:
        from: {type: string}
        to: {type: string}
        deployments:
          type: array
          items:
            type: object
            required: [name, decisions, warnings]
            properties:
              name: {type: string}
              decisions: {type: array, description: Oldest first., items: {$ref: '#/components/schemas/PastDecision'}}
              seconds_without_data: {type: number}
              resolution_s: {type: number, description: "A line keeps the first, lowest, highest and last value of such a time."}
              lines:
                type: array
                items:
                  type: object
                  properties:
                    name: {type: string, enum: [load, ready, gpus, attainment, target_attainment, paused]}
                    unit: {type: string}
                    role: {type: string}
                    t: {type: array, description: Milliseconds since `from`., items: {type: number}}
                    v: {type: array, description: A null begins a gap., items: {type: number, nullable: true}}
              warnings: {type: array, items: {type: string}}
    PastDecision:
      type: object
      required: [time, decision_id, state, reason, detail]
      properties:
        time: {type: string}
        decision_id: {type: integer, nullable: true}
        state: {type: string, enum: [published, acknowledged, failed, timed_out, superseded, advised]}
        prefill: {$ref: '#/components/schemas/PastChange'}
        decode: {$ref: '#/components/schemas/PastChange'}
        reason: {type: string, nullable: true}
        detail: {type: string}
    PastChange:
      type: object
      properties:
        from: {type: integer, nullable: true}
        to: {type: integer}
    Usage:
      type: object
      required: [from, to, baseline, deployments, total]
      properties:
        from: {type: string}
        to: {type: string}
        baseline: {type: string}
        deployments: {type: array, items: {$ref: '#/components/schemas/UsageRow'}}
        namespaces: {type: array, description: "The sums of the models of each namespace, without savings. `nodes.bill` also has their other GPUs.", items: {$ref: '#/components/schemas/UsageRow'}}
        nodes:
          type: object
          description: Only at the root, on Kubernetes.
          required: [hours, model_node_hours, summary, warnings]
          properties:
            hours: {type: number, description: With data.}
            model_node_hours: {type: number, description: Of the nodes that held a model's pod.}
            paid:
              type: object
              description: All GPU nodes, with kubernetes.whole_nodes. `total` is the sum of the four parts.
              required: [hours, node_hours, models, spare, other, idle, total]
              properties:
                hours: {type: number, description: With data.}
                node_hours: {type: number}
              additionalProperties:
                type: object
                required: [gpu_hours, cost]
                properties:
                  gpu_hours: {type: number}
                  cost: {type: number, nullable: true, description: null unless all nodes had a price throughout.}
            bill: {type: array, description: The lines add up to `paid`., items: {$ref: '#/components/schemas/BillLine'}}
            bill_is_complete: {type: boolean, description: "`bill` has the namespaces of the models for all the time that they have data for."}
            hourly_bill: {type: array, description: With `hourly`., items: {$ref: '#/components/schemas/BillLine'}}
            summary: {type: string}
            warnings: {type: array, items: {type: string}}
        total: {$ref: '#/components/schemas/UsageRow'}
        yardstick: {type: string, description: A sentence on the total's over_best_hpa_ratio. Can be empty.}
    BillLine:
      type: object
      required: [namespace, use, model, gpu_hours, cost]
      properties:
        from: {type: string, description: "The hour, in `hourly_bill`."}
        namespace: {type: string, description: "Empty for idle GPUs, and if it is unknown."}
        use: {type: string, enum: [models, spare, other, idle]}
        model: {type: string, description: Empty except for spare replicas.}
        gpu_hours: {type: number}
        cost: {type: number, nullable: true}
    Error:
      type: object
      additionalProperties: false
      required: [error]
      properties:
        error: {type: string, minLength: 1}
    Role: {type: string, enum: [prefill, decode]}
    Count: {type: integer, minimum: 0}
    Moment: {type: string, format: date-time, pattern: '^\d{4,}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$'}
    Deployments:
      type: object
      additionalProperties: false
      required: [budget, deployments, refused]
      properties:
        budget:
          type: object
          additionalProperties: false
          required: [max_gpu_budget, min_gpu_budget, settled, free, journal]
          properties:
            max_gpu_budget: {type: integer, minimum: 0, nullable: true, description: Null means unlimited.}
            min_gpu_budget: {type: integer, minimum: 0, nullable: true, description: Null if there is none.}
            settled: {type: boolean, description: Whether the budget has been divided. Nothing scales up before that.}
            free:
              type: integer
              nullable: true
              description: >-
                GPUs that no deployment holds or has within its limit. Negative while the deployments exceed the budget.
                Without `max_gpu_budget`, it is null.
            gpu_types: {$ref: '#/components/schemas/GpuShares'}
            namespaces: {$ref: '#/components/schemas/GpuShares'}
            journal: {type: string, description: "`ok`, or why the arbiter's journal cannot be written."}
        deployments:
          type: array
          description: The running deployments. One that is starting or restarting is absent.
          items: {$ref: '#/components/schemas/Deployment'}
        refused:
          type: array
          description: Entries of the configuration that were not applied. A previous version of one keeps running.
          items:
            type: object
            additionalProperties: false
            required: [name, cause]
            properties:
              name: {type: string}
              cause: {type: string}
    Deployment:
      type: object
      additionalProperties: false
      required: [name, url, missing, leader, limit, held, wanted, grant]
      properties:
        name: {type: string}
        url: {type: string, pattern: '^/deployments/', description: The path of its API and dashboard.}
        missing:
          type: array
          items: {$ref: '#/components/schemas/Missing'}
        leader: {type: boolean, description: Whether this process leads it.}
        limit: {type: integer, minimum: 0, nullable: true, description: The GPUs that it may use. Null until the budget is settled.}
        held: {type: integer, minimum: 0, description: The GPUs of its running or ordered replicas.}
        wanted: {type: integer, minimum: 0, nullable: true, description: The GPUs that it asks for. Null before its first tick.}
        parts: {$ref: '#/components/schemas/GpuShares'}
        grant:
          nullable: true
          description: The last change of its limit or standing; null before the first.
          allOf: [{$ref: '#/components/schemas/Grant'}]
    GpuShares:
      type: array
      description: The GPUs of each type, namespace, or part of a deployment. Absent without budgets by type or by namespace.
      items:
        type: object
        additionalProperties: false
        required: [name, limit, held, wanted]
        properties:
          name: {type: string, description: "A part is a role or a pool, or has an empty name if the deployment has one type."}
          gpu_type: {type: string, description: "Of a part: its entry of `gpu_budgets`, or `*`."}
          weight: {type: number, description: Of a namespace.}
          limit: {type: integer, minimum: 0, nullable: true}
          held: {type: integer, minimum: 0}
          wanted: {type: integer, minimum: 0}
    Grant:
      type: object
      description: A line of the arbiter's journal. Counts are GPUs at the time `t`.
      additionalProperties: false
      required: [t, effect, deployment, limit, before, wanted, held, free, reason, value_per_gpu, standing, waits_since, givers]
      properties:
        t: {type: number, description: Seconds since the Unix epoch.}
        effect: {type: string, enum: [grant]}
        deployment: {type: string}
        limit: {$ref: '#/components/schemas/Count'}
        before: {type: integer, minimum: 0, description: The previous limit.}
        wanted: {$ref: '#/components/schemas/Count'}
        held: {$ref: '#/components/schemas/Count'}
        free: {type: integer, description: Of the budget after this grant. Negative while the deployments exceed it.}
        reason: {type: string, description: The reason that the deployment's last tick gave.}
        value_per_gpu: {type: number, description: "The requests per second that a GPU serves, times the deployment's `weight`."}
        standing: {type: string, enum: [satisfied, waiting, outranked]}
        waits_since: {type: number, nullable: true, description: "Since when it has wanted more than its limit, in the same clock as `t`."}
        part: {type: string, description: "The role or pool, if the deployment has several types of GPU."}
        gpu_type: {type: string}
        givers: {type: array, items: {type: string}, description: The deployments that must release GPUs while it is `waiting`.}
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
        caller_namespace: {type: string, minLength: 1, description: The caller's Dynamo namespace.}
        graph_deployment_name: {type: string, minLength: 1}
        k8s_namespace: {type: string, minLength: 1}
        target_replicas:
          type: array
          items:
            type: object
            required: [sub_component_type, desired_replicas]
            properties:
              sub_component_type: {$ref: '#/components/schemas/Role'}
              component_name: {type: string, nullable: true, description: Selects the pool if none declares the role.}
              desired_replicas: {type: integer, maximum: 1000000}
        blocking: {type: boolean, nullable: true, description: Respond only when the replicas are ready.}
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
          description: The graph's desired replicas; empty unless it was scaled.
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
      required: [decision_id, state, prefill, decode, reason, published_at, timeout_s, remove_workers, why]
      properties:
        decision_id: {type: integer, format: int64, minimum: 0}
        state: {$ref: '#/components/schemas/DecisionState'}
        prefill: {type: integer, minimum: 0, nullable: true, description: Desired replicas; null if never set.}
        decode: {type: integer, minimum: 0, nullable: true, description: Desired replicas; null if never set.}
        pools:
          type: object
          description: Desired replicas of every pool; `prefill` and `decode` are their sums. Absent without pools.
          additionalProperties: {type: integer, minimum: 0}
        reason: {type: string, nullable: true, description: Null where another coordinator wrote the decision.}
        published_at: {type: string, format: date-time, nullable: true, pattern: '^\d{4,}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$'}
        timeout_s: {type: number, minimum: 0, description: Acknowledgement timeout.}
        remove_workers:
          type: object
          description: |
            The IDs of the workers to remove: those that already drain, then those that are stuck, then the least loaded.
            Fixed for a decision. With pools, they belong to the pools that shrink.
            Replicas that have not started are not named, so a list can be shorter than the reduction.
          additionalProperties: false
          required: [prefill, decode]
          properties:
            prefill: {type: array, items: {type: string}}
            decode: {type: array, items: {type: string}}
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
            basis: {type: string, enum: [unknown, idle, measured, saturation, recurrence, predictor, traffic, unserved, bursts]}
            load: {type: number, description: "Work arriving now, in replicas."}
            forecast: {type: number, description: Peak load expected within the horizon.}
            margin: {type: number, minimum: 0, description: The part of the forecast that covers its error.}
            margin_parts:
              type: object
              description: They add up to `margin`.
              required: [drift, rises, losses]
              properties:
                drift: {type: number, description: "0, except in records of 0.3.0 and earlier: for an ordinary rise."}
                rises: {type: number, description: "0, except in those records: after rises that the forecast missed."}
                losses: {type: number, description: "0, except in those records: after replicas were lost."}
                error: {type: number, description: "The whole margin."}
            long_prompt_share: {type: number, description: The estimated share of prompts that miss the TTFT target even on an idle engine.}
            long_prompt_tokens: {type: number, description: The uncached tokens from which a prompt does.}
            forecast_error: {type: number, minimum: 0, description: The mean relative distance of the load from the forecast of one startup time earlier.}
            most_load: {type: number, description: "The most that the load can be, if that would need more replicas than load, which is the least."}
            sparse_engines: {type: integer, minimum: 1, description: "Engines whose FPMs show too few passes. The role's load, rates and capacity are then left out."}
            requests_uncounted: {type: boolean, description: "Sampled FPMs show the load, but not the requests. The role's rates are then left out."}
            burst_floor: {type: number, description: "The tuned minimum, which the forecast does not go below."}
            horizon_s: {type: number, minimum: 0}
            traffic_disagrees: {type: boolean, description: The last traffic reading contradicts the engines and is ignored.}
            waiting: {type: number, minimum: 0, description: Requests that wait in front of the role. Absent without a source.}
            rejected_rps: {type: number, minimum: 0, description: Requests per second that the frontend rejects. Absent without a source.}
        capacity:
          type: object
          required: [bottleneck]
          properties:
            bottleneck: {type: string, enum: [compute, itl, ttft, sequences, kv_cache]}
            utilization: {type: number, description: "Planned load of each replica, 0 to 1."}
            attainment: {type: number, description: "Recent SLO attainment, 0 to 1."}
            attainment_source: {$ref: '#/components/schemas/AttainmentSource'}
            estimated_attainment: {type: number, description: "The estimate from FPMs and unserved demand, also while `attainment` is measured."}
            gain: {type: number, description: "The margin over the forecast error."}
            learned_limit: {type: number, description: "The share of its modelled capacity that a replica serves, as a trial has shown. `utilization` includes it."}
            extrapolated_from: {type: number, description: "The largest lasting batch, if the stated capacity needs a much larger one."}
            rps_min: {type: number, description: "With `extrapolated_from`: the lower end of the capacity's range, in requests/s."}
            rps_max: {type: number, description: "With `extrapolated_from`: its upper end. On measured GPUs, the range holds the truth about nine times in ten."}
        recommend: {$ref: '#/components/schemas/StageResult'}
        stabilize: {$ref: '#/components/schemas/StageResult'}
        hold: {$ref: '#/components/schemas/StageResult'}
        limit: {$ref: '#/components/schemas/StageResult'}
        hot_engine: {$ref: '#/components/schemas/EngineName'}
        slow_engine: {$ref: '#/components/schemas/EngineName'}
        breach:
          type: object
          description: While every engine misses a target, how one of them does. In ms, or in requests for `queue`.
          required: [kind, value, limit]
          additionalProperties: false
          properties:
            kind: {type: string, enum: [ttft, itl, queue]}
            value: {type: number}
            limit: {type: number}
        scale_down_at: {$ref: '#/components/schemas/ScaleDownAt'}
        trial:
          type: object
          description: Present while a trial tests whether more replicas cure a symptom.
          required: [symptom, level, replicas]
          properties:
            symptom: {$ref: '#/components/schemas/Symptom'}
            level: {type: number}
            replicas: {type: integer, minimum: 0, description: Above the need.}
        baselines:
          type: array
          description: The present symptoms that a trial did not cure. Absent if there is none.
          items:
            type: object
            required: [symptom, level, retry_at]
            properties:
              symptom: {$ref: '#/components/schemas/Symptom'}
              level: {type: number}
              retry_at: {type: number, description: "The next trial, in Unix seconds. A clearly higher level starts one sooner."}
        pools:
          type: array
          items:
            type: object
            required: [name, replicas, ready, reason]
            properties:
              name: {type: string}
              replicas: {type: integer, minimum: 0, description: Desired.}
              ready: {type: integer, minimum: 0}
              unavailable: {type: integer, minimum: 0}
              reason: {type: string}
              price: {type: number, description: Of one replica for an hour.}
              replica_rps: {type: number, description: Measured capacity of one replica.}
              price_per_million_tokens: {type: number}
              startup_s: {type: number}
              losses_per_day: {type: number}
              unavailable_since: {type: number, description: In Unix seconds.}
        reference_pool: {type: string, description: The stages up to `hold` count replicas of this pool.}
        spare: {type: integer, minimum: 0, description: Replicas that stay only because their nodes must.}
        without_pool: {type: integer, minimum: 0, description: Workers in no pool.}
        in_two_pools: {type: integer, minimum: 0, description: Workers in two pools.}
        tuning:
          type: object
          description: The candidate that the backtest has chosen, and what it would have achieved.
          required: [forecast, margin, window_s, minimum, tested_s, attainment, replicas, reaches_setting]
          additionalProperties: false
          properties:
            forecast: {type: string, enum: [level, period, trend, yesterday, last_week]}
            margin: {type: number, minimum: 0, description: As a share of the forecast.}
            window_s: {type: number}
            minimum: {type: integer, minimum: 0}
            tested_s: {type: number, description: "Older load counts less, so this approaches 3 days."}
            attainment: {type: number, minimum: 0, maximum: 1, description: Without the misses that replicas do not prevent.}
            replicas: {type: number, description: The mean.}
            reaches_setting: {type: boolean}
            replicas_to_reach: {type: number, description: "If it does not, the mean of the cheapest candidate that does."}
            since_burst_s: {type: number, description: "Set while bursts call for the minimum or a wide margin."}
            reserve_lasts_s: {type: number, description: "Unless another burst comes, that reserve ends within this time."}
            left_out_for_s: {type: number, description: "The rest of a period that is left out of the tuning."}
            headroom_relief: {type: number, description: "The share of the headroom that an unspent error budget has given up."}
            load_factor: {type: number, description: "The factor on the load with which the backtest misses as often as the fleet."}
            loss_reserve:
              type: object
              description: Spare replicas, while losses recur.
              required: [replicas, losses, within_s]
              properties:
                replicas: {type: integer}
                losses: {type: integer, description: "How often replicas were lost in the last `within_s`."}
                within_s: {type: number}
        obstacles:
          type: array
          description: What the inventories of the role or its pools report.
          items:
            type: object
            additionalProperties: false
            properties:
              pool: {type: string}
              unschedulable: {type: integer, minimum: 0}
              disrupted: {type: integer, minimum: 0}
              cause: {type: string}
        safety:
          type: object
          description: Present while a safety limit changes the decision.
          required: [limit, proposed]
          properties:
            limit: {type: string, enum: [serving_replicas, not_zero, growth]}
            proposed: {type: integer, minimum: 0, description: "The count before the safety limit; with pools, their sum."}
    Symptom:
      type: string
      enum: [rejections, queue, late_requests, saturation, traffic_count]
      description: |
        A sign of shortage that the engines' work does not explain. Its level is a number of requests for `queue`, 1 for `saturation`,
        and otherwise a share from 0 to 1.
    AttainmentSource:
      type: string
      enum: [measured, estimated, unknown]
      description: Measured at the frontend, estimated from FPMs, or unknown because the engines look capped by a router that no source shows.
    Attainment:
      type: object
      description: The recent SLO attainment of each role. Empty before the first tick and under the classic policy.
      additionalProperties:
        type: object
        additionalProperties: false
        required: [source, value, estimated]
        properties:
          source: {$ref: '#/components/schemas/AttainmentSource'}
          value: {type: number, nullable: true, description: "From `source`, 0 to 1. Null if that is unknown, or without requests."}
          estimated: {type: number, nullable: true, description: "From FPMs and unserved demand, 0 to 1. Null in the same cases."}
    Measured:
      type: object
      nullable: true
      description: What the requests of the last `window_s` seconds got at the frontend. Null while no source reports. Members that are not measured are absent.
      additionalProperties: false
      required: [window_s, requests]
      properties:
        window_s: {type: number, minimum: 0}
        requests: {type: number, minimum: 0, description: "Served, rejected or overdue."}
        ttft_ms: {type: number, description: The mean.}
        itl_ms: {type: number, description: The mean.}
        itl_max_ms: {type: number, description: The mean if all requests that were preempted in the window are still waiting.}
        departed: {type: number, minimum: 0, description: "First tokens whose clients had left the queue. They count as missed, and not in `ttft_ms`."}
        attainment: {type: number, description: "0 to 1. Rejected and overdue requests count as missed."}
        attainment_min: {type: number, description: The lowest attainment that the histograms allow.}
        attainment_max: {type: number, description: The highest.}
        waiting: {type: number, minimum: 0, description: Requests that wait in front of the engines now.}
        rejected_rps: {type: number, minimum: 0, description: Requests per second that were rejected for lack of capacity.}
    StageResult:
      type: object
      required: [replicas, reason]
      properties:
        replicas: {type: integer, minimum: 0}
        reason: {type: string}
    DrainingWorker:
      type: object
      description: A worker that a decision names for removal.
      additionalProperties: false
      required: [worker_id, role, decision_id, running_requests, queued_requests, drained]
      properties:
        worker_id: {type: string}
        role: {type: string, enum: [prefill, decode]}
        decision_id: {type: integer, format: int64, minimum: 0, description: The latest decision that names the worker.}
        running_requests: {type: integer, minimum: 0, nullable: true, description: On all ranks; null if unknown.}
        queued_requests: {type: integer, minimum: 0, nullable: true, description: On all ranks; null if unknown.}
        drained:
          type: boolean
          description: |
            Reports since the worker was named show that nothing runs or waits, or the worker has left discovery.
            Becomes false again if the worker takes a request or falls silent.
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
        pool: {type: string, description: Required if the role has several pools.}
        unschedulable: {type: integer, minimum: 0, maximum: 1000000, nullable: true, description: Expected replicas that cannot start.}
        disrupted: {type: integer, minimum: 0, maximum: 1000000, nullable: true, description: Ready replicas that are about to be removed.}
        min_replicas: {type: integer, minimum: 0, maximum: 1000000, nullable: true, description: The workload must not have fewer.}
        min_available: {type: integer, minimum: 0, maximum: 1000000, nullable: true, description: The workload accepts no count between 0 and this one.}
        obstacle: {type: string, maxLength: 1000, description: The cause that the explanation names.}
        terminating: {type: integer, minimum: 0, maximum: 1000000, nullable: true, description: Replicas beyond the expected ones that still hold their GPUs.}
        unready_removed_first:
          description: How many unready replicas a lower count removes before it removes a ready one. If null or left out, all of them.
          type: integer
          minimum: 0
          maximum: 1000000
          nullable: true
        gpus_per_replica:
          description: What one replica takes from the budget. If null or left out, the last value stays.
          type: integer
          minimum: 1
          maximum: 1000000
          nullable: true
    PoolsTold:
      description: One object, or with pools a list that has each pool at most once.
      oneOf:
        - {$ref: '#/components/schemas/RoleTold'}
        - {type: array, minItems: 1, items: {$ref: '#/components/schemas/RoleTold'}}
    InventoryTold:
      type: object
      description: Roles of the planner's mode only; in mode agg the role is decode.
      additionalProperties: false
      minProperties: 1
      properties:
        prefill: {$ref: '#/components/schemas/PoolsTold'}
        decode: {$ref: '#/components/schemas/PoolsTold'}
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
        unready_removed_first: {type: integer, minimum: 0, description: "As in the last inventory. Absent if that had none, and with pools."}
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
      description: A condition that blocks scaling.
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
            The latest time at which the hold ends, or the next retry if it waits for the store or bus.
            Null if there is no deadline, as for a pause or standby.
    Engine:
      type: object
      additionalProperties: false
      required: [worker_id, dp_rank, role, silent_s]
      properties:
        worker_id: {type: string}
        dp_rank: {type: integer, minimum: 0}
        role: {$ref: '#/components/schemas/Role'}
        silent_s: {type: number, minimum: 0, description: Seconds since the last FPM.}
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
              text: {type: string, description: Human-readable explanation.}
              conclusion: {$ref: '#/components/schemas/Conclusion'}
              reasons: {$ref: '#/components/schemas/StatedReasons'}
              findings: {$ref: '#/components/schemas/Findings'}
              summary: {type: array, items: {type: string}, description: The demand and the outcome in a line each.}
              lines: {$ref: '#/components/schemas/StageLines'}
              trial_text: {$ref: '#/components/schemas/TrialText'}
              scale_down_at: {$ref: '#/components/schemas/ScaleDownAt'}
              why:
                type: object
                description: As in `why` of a decision, one role.
                properties:
                  stages: {$ref: '#/components/schemas/Stages'}
        holds:
          type: array
          description: Conditions that block scaling.
          items: {type: object}
        mode: {type: string, enum: [disagg, prefill, decode, agg]}
        advisory: {type: boolean}
        measure_only: {type: boolean}
        scale_down_window_s: {type: number, nullable: true}
        warnings: {$ref: '#/components/schemas/Warnings'}
        conditions: {$ref: '#/components/schemas/Conditions'}
    Conditions:
      type: array
      description: What is wrong, the worst first. docs/guides/troubleshooting.md lists the types.
      items:
        type: object
        additionalProperties: false
        required: [type, severity, since, message, remedy]
        properties:
          type: {type: string}
          severity: {type: string, enum: [critical, warning, notice]}
          since: {type: number, nullable: true, description: Unix time.}
          message: {type: string}
          remedy: {type: string, description: "Empty if the message has it, or if nothing is to be done."}
    StatedReasons:
      type: array
      description: "The codes of the reasons that the role's sentences give in words, holds first. Absent with the classic policy."
      items: {type: string}
    Conclusion: {type: string, description: "The result of the last tick or its holds, in words."}
    Findings:
      type: array
      description: "Unreachable latency targets, hot or slow engines, and symptoms that scaling does not cure."
      items: {type: string}
    StageLines:
      type: array
      description: "The replica counts, then one line for each stage."
      items: {type: string}
    TrialText: {type: string, description: "The open trial, in words. Absent without one."}
    ScaleDownAt: {type: number, description: "The earliest scale-down if the load stays as it is, in Unix seconds. Absent if the role does not wait for one."}
    Warnings:
      type: array
      description: "Current problems of scrapes or discovery, the traffic source and the decision store."
      items: {type: string}
    Summary:
      type: object
      additionalProperties: false
      required: [now, tick_at, tick_every_s, mode, advisory, leader, missing, holds, roles, decision]
      properties:
        now: {type: number, description: "Seconds since the Unix epoch, as all times here."}
        tick_at: {type: number, nullable: true, description: When the last tick ran.}
        tick_every_s: {type: number}
        targets: {$ref: '#/components/schemas/Targets'}
        mode: {type: string, enum: [disagg, prefill, decode, agg]}
        advisory: {type: boolean}
        measure_only: {type: boolean}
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
              conclusion: {$ref: '#/components/schemas/Conclusion'}
              reasons: {$ref: '#/components/schemas/StatedReasons'}
              findings: {$ref: '#/components/schemas/Findings'}
              summary: {type: array, items: {type: string}, description: The demand and the outcome in a line each.}
              lines: {$ref: '#/components/schemas/StageLines'}
              trial_text: {$ref: '#/components/schemas/TrialText'}
              scale_down_at: {$ref: '#/components/schemas/ScaleDownAt'}
              desired: {$ref: '#/components/schemas/Count'}
              gpus_per_replica: {type: integer, minimum: 0, nullable: true}
              pool_gpus: {type: integer, minimum: 0, description: Of the ready replicas of all pools. Absent without pools.}
              reason: {type: string, nullable: true, description: The reason that the last tick gave for this role.}
        estimated_ttft_ms: {type: number, nullable: true, description: The highest estimate of any engine.}
        estimated_itl_ms: {type: number, nullable: true, description: The highest estimate of any engine.}
        target_ttft_ms: {type: number}
        target_itl_ms: {type: number}
        slo_attainment: {type: number, description: "The target, in percent."}
        measured: {$ref: '#/components/schemas/Measured'}
        attainment: {$ref: '#/components/schemas/Attainment'}
        gpu_budget: {type: integer, minimum: 0, nullable: true, description: Null means unlimited.}
        scale_down_window_s: {type: number, nullable: true}
        warnings: {$ref: '#/components/schemas/Warnings'}
        conditions: {$ref: '#/components/schemas/Conditions'}
        decision:
          nullable: true
          description: The newest one, as in `/v1/decisions`.
          type: object
    State:
      type: object
      additionalProperties: false
      required: [ready, missing, leader, listen, token_needed, inventory, replicas, measured, attainment, engines, draining, holds,
        decision, bus, traffic, store, journal]
      properties:
        ready: {type: boolean, description: As readyz.}
        missing:
          type: array
          items: {$ref: '#/components/schemas/Missing'}
        leader: {type: boolean}
        listen: {type: string, description: The bound address.}
        token_needed: {type: boolean, description: Whether writes require a token.}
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
        measured: {$ref: '#/components/schemas/Measured'}
        attainment: {$ref: '#/components/schemas/Attainment'}
        stages:
          type: object
          description: The last tick's stages, by role. Absent before the first tick and under the classic policy.
          additionalProperties: {$ref: '#/components/schemas/Stages'}
        engines:
          type: array
          items: {$ref: '#/components/schemas/Engine'}
        draining:
          type: array
          items: {$ref: '#/components/schemas/DrainingWorker'}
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
            connected: {type: boolean, description: Whether FPMs can be received.}
            reason: {type: string, description: The connection error; empty if there is none.}
            received: {$ref: '#/components/schemas/Count'}
            decoded: {$ref: '#/components/schemas/Count'}
            gaps: {$ref: '#/components/schemas/Count'}
            refused:
              type: object
              description: Messages that were not used, by cause.
              additionalProperties: {$ref: '#/components/schemas/Count'}
            errors:
              type: object
              description: Connection failures, by cause.
              additionalProperties: {$ref: '#/components/schemas/Count'}
        discovery:
          type: object
          description: The state of discovery.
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
            source: {type: string, nullable: true, description: The traffic source; null if there is none.}
            state: {type: string, enum: [unknown, idle, known]}
            reason: {type: string, description: Why it is unknown.}
            window_s: {type: number, nullable: true, exclusiveMinimum: true, minimum: 0}
            num_req: {type: number, nullable: true, minimum: 0, description: Requests that came in the window.}
            isl: {type: number, nullable: true, minimum: 0, description: Mean input length in tokens.}
            osl: {type: number, nullable: true, minimum: 0, description: Mean output length in tokens.}
            kv_hit_rate: {type: number, nullable: true, minimum: 0, maximum: 1}
            accept_length: {type: number, nullable: true, minimum: 0, description: Tokens that a pass yields with speculative decoding.}
            read_at: {type: string, format: date-time, nullable: true, description: Time of the last successful reading.}
            never_matched:
              type: array
              description: Settings whose selectors have never matched a series.
              items: {type: string}
            remarks: {type: array, items: {type: string}}
            forecast_by:
              type: object
              description: Always empty. load_predictor names the predictor.
              additionalProperties: {type: string}
        frontend:
          type: object
          description: The source of measured latency, the router's queue and rejections.
          additionalProperties: false
          required: [source, state, frontends, reason]
          properties:
            source: {type: string, nullable: true, description: Where the frontends are read; null if none is configured or discovered.}
            state: {type: string, enum: [none, ok, partial, unavailable]}
            frontends: {type: integer, minimum: 0, description: Frontends that are being read.}
            reason: {type: string, description: Why a frontend cannot be read.}
        gateway:
          type: object
          description: The source of a gateway's queue, rejections and requests.
          additionalProperties: false
          required: [source, state, frontends, reason]
          properties:
            source: {type: string, nullable: true, description: Where the gateway is read; null if none is configured.}
            state: {type: string, enum: [none, ok, partial, unavailable]}
            frontends: {type: integer, minimum: 0, description: Processes of the gateway that are being read.}
            reason: {type: string, description: 'Why a process cannot be read, or which series it lacks.'}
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
          description: The scaled graph, with environment kubernetes.
          additionalProperties: false
          required: [environment, place, state, reason, last]
          properties:
            environment: {type: string, enum: [kubernetes]}
            place: {type: string, minLength: 1, description: Namespace and name of the graph.}
            state: {type: string, enum: [ok, unavailable]}
            reason: {type: string, description: Why the graph cannot accept a decision.}
            last: {type: string, description: The outcome of the last decision; empty before the first.}
        journal:
          type: object
          additionalProperties: false
          required: [state, reason, dropped]
          properties:
            state: {type: string, enum: [ok, degraded]}
            reason: {type: string}
            dropped: {$ref: '#/components/schemas/Count'}
