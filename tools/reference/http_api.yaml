# The HTTP API, from which generate.py writes docs/openapi.json and the tables of docs/http-api.md.
#
# A route has
#   at      the servers that answer it, each with the permission that it asks for (docs/http-api.md explains them)
#   does    its summary; `note` may add one sentence
#   query   its parameters, from the `parameters` of its group. {names} in the path come from there, too
#   body    the request's body
#   gives   the body of each successful status; without it, 200 with JSON that has no schema here
#
# A route or group with `internal: true` is only for Synod's own programs: openapi.json has it, the page does not.
#
# A body is json, text, html, events, bytes, form, protobuf, grpc, or a schema. A schema is
#   TYPE Description.   a JSON type, `any`, `string/null`, an enumeration `a|b`, or the Name of another schema
#   [SCHEMA]            a list
#   {name: SCHEMA}      an object; `name!` is required
# App, Pod, Job, Schedule and AppUpdate come from docs/schema/.

info:
  title: Synod
  version: v1
  description: The HTTP API of Synod's masters, app schedulers, agents and coordinators. See docs/http-api.md.

# The coordinator's admin server has no default port; this one is an example.
ports: {master: 5050, scheduler: 8080, agent: 5051, coordinator: 8081}

# A master forwards every request below these paths to the leading app scheduler.
forwarded: [/v2, /v1/jobs, /v0/scheduled-jobs, /synod/v1/services, /synod/v1/plan, /synod/v1/jobs, /synod/v1/quotas,
            /synod/v1/endpoints, /synod/v1/calls, /synod/v1/deployments, /synod/v1/health, /synod/v1/ensembles,
            /synod/v1/stored-volumes, /synod/v1/volume-operations, /synod/v1/applies, /synod/v1/projects,
            /synod/v1/content]

schemas:
  ProjectOperation:
    id!: string
    state!: running|succeeded|failed
    step!: string
    object!: string Of that step.
    deployment!: string Empty until it has begun.
    notes!: [string]
    failure!: string
    rejection: any The `status` and `body` with which the deployment was rejected.
    wait: any The `reason` and `message` of a step that waits.
  Error:
    message: string What went wrong. Some routes call it `error`.
    error: string
    details: any Of status 422, a list of objects with the `path` of a field and its `errors`.
    deployments: [{id: string A deployment that blocks the change (status 409).}]
  Empty: {}
  DeploymentStarted: {deploymentId!: string, version!: string The time of the change.}
  Deployment:
    id!: string
    version: string
    affectedApps: [string]
    steps: [object]
    currentActions: [object]
    currentStep: integer
    totalSteps: integer
  Task:
    id!: string
    appId!: string
    slaveId: string The agent's ID.
    host: string
    ports: [integer]
    state: string A Mesos task state, such as TASK_RUNNING.
    version: string
  Tasks: {tasks!: [Task]}
  Group:
    id: string
    apps: [App]
    groups: [Group]
    dependencies: [string]
    version: string In a PUT, the version to roll back to.
    scaleBy: number In a PUT, a factor for the instances of all apps.
  Plan:
    steps!: [{actions: [{action: string, app: string}]}]
    apps!:
      - name!: string
        action!: create|replace|scale|update|none
        fields: [{path: string, before: any, after: any}]
        instances: {before: integer, after: integer}
        each: object The resources of one instance.
        where:
          text: string
          rooms: [{agent: string, instances: integer}]
          unplaced: integer
          preempted: integer How many instances it would preempt, including those that the caller may not see.
          victims: [{name: string, agent: string, app_goes_down: boolean, run_fails: boolean}]
  Run:
    id!: string
    jobId!: string
    status!: STARTING|ACTIVE|SUCCESS|FAILED
    createdAt: string
    completedAt: string/null
    overridden: boolean In the answer to a start whose overrides were accepted.
    tasks: [{id: string, status: string, startedAt: string/null, completedAt: string/null}]
  Hosts:
    assigned!: [{host: string, owner: string}]
    routes!: [{host: string, path: string, app: string, state: active|blocked|not_owner, groups: [string]}]
    missing_apps: [{route: string, app: string}]
  Permission: see|read|change|enter|own
  Grant:
    who!: string A user, `@group`, the path of an app, `known` or `anyone`.
    right!: Permission
    place: string The path; `/` if absent.
    until: integer When the grant expires.
    why: string A reason, as free text.
  Limits:
    place!: string The path whose tasks are limited.
    run_as: string A Unix user, or `own` for a new user ID.
    root: boolean
    privileged: boolean
    userns: boolean
    capabilities: [string]
    host_paths: [string A path of the agents; `:ro` at its end allows only reading.]
    ports: [string A host port or range that apps may publish.]
    roles: [string A Mesos role whose reservations apps may use.]
    allow_from: [string A namespace or an outside address that may connect to its tasks.]
    reaches: [string A namespace or a link-local address to which its tasks may connect.]
  AccessControl:
    state!: open|rehearse|on
    local: string
    grants!: [Grant]
    limits!: [Limits]
    names!: [{name: string, groups: [string], subject: string}]
  Mode:
    state!: open|rehearse|on `rehearse` is audit mode.
    admin: string A user who is to own `/`; the response has their token.
    local: string Which local users are trusted while access control is off. `owner`, `everyone` or a Unix group.
  User: {name!: string, groups: [string], password: string, subject: string The user's subject at the OIDC provider.}
  Provider:
    issuer!: string
    client_id!: string
    public_url!: string The URL at which browsers reach the masters.
    client_secret: string
    name: string
    groups: string
    scopes: string
    ca: string
  NewToken:
    name!: string The user.
    for_ms: integer Lifetime; 90 days if absent.
    only: {right!: Permission, place: string}
  Token:
    token!: string Shown only this once.
    id!: string
    until!: integer
    shortened: boolean Whether the caller's own credential has cut the lifetime.
    parent: string
  Secrets:
    secrets!: [{secret: string, version: integer, size: integer, at: integer, by: string, key: string}]
    key: string ID of the key with which this master encrypts.
  Apply:
    id!: string
    state!: running|paused|succeeded|failed|superseded|cancelled
    message!: string
    author!: string
    steps!: [{kind: string, paths: [string], state: string, deployment: string, warnings: [string], unready: boolean,
              assessed: boolean}]
    crash_loop: boolean
    pruned!: [object]
    rejection: object
  ZnodeWritten: {path!: string, version: integer}

groups:
  - name: Apps
    about: >-
      Marathon's API. The fields of an app are in [app-spec.md](app-spec.md). A caller with `see` but without `read`
      gets definitions without commands, environment variables and downloads.
    parameters:
      id: string The app's path without the first slash, such as `shop/web`. Its slashes are not encoded.
      version: string A version, which is a time such as `2026-12-21T07:00:00.000Z`.
      task: string A task's ID.
      directory: string The directory of a project's file. Its bind mounts below that are backed up.
      leaveData: boolean `true` gives up the directories of a project's services that are not deployed.
      group: string The group of the apps that are to use it.
      stops: string The services that the caller is about to stop and start again, separated by commas.
      suspends: string Those that it is about to suspend, which keep their resources.
      sum: string The fingerprint of a volume's files.
      digest: string The SHA-256 of an object's index.
      chunk: string The SHA-256 of a chunk.
      volume: string The name of a volume.
      id.filter: string Only apps whose ID contains this text.
      cmd: string Only apps whose command contains this text.
      label: string A label selector, such as `tier==web,zone in (a,b)`.
      embed: ['string `apps.tasks`, `apps.lastTaskFailure`, `apps.taskStats` or `apps.readiness`.']
      force: boolean `true` overrides a deployment in progress. Without it, such a change gets status 409.
      pull: boolean `true` resolves the tags of the images again.
      partialUpdate: boolean `false` resets the fields that the body leaves out to their defaults.
      keepScaling: boolean With `true` a rollback keeps a count that scaling has set, and never stops a running app.
      gracePeriodSeconds: integer Replaces `taskKillGracePeriodSeconds` for this deployment, until the leader changes.
      ignoreConditions: boolean With `true` this deployment does not wait for the conditions of `dependencies`.
      status: ['string `running` or `staging`.']
      host: string Only the tasks on this host.
      scale: boolean `true` scales the app down instead of replacing the tasks.
      wipe: boolean `true` destroys the instances' persistent volumes.
    routes:
      GET /v2/apps:
        {at: {scheduler: see}, does: List apps, query: [id.filter, cmd, label, embed], gives: {200: {apps!: [App]}}}
      POST /v2/apps: {at: {scheduler: change}, does: Create an app, query: [force], body: App, gives: {201: App}}
      PUT /v2/apps:
        at: {scheduler: change}
        does: Create or update several apps in one deployment
        query: [force, partialUpdate, ignoreConditions]
        body: [AppUpdate]
        gives: {200: DeploymentStarted}
      PATCH /v2/apps:
        at: {scheduler: change}
        does: Update several existing apps in one deployment
        query: [force]
        body: [AppUpdate]
        gives: {200: DeploymentStarted}
      GET /v2/apps/{id}:
        at: {scheduler: see}
        does: Get an app with its tasks
        note: '`GROUP/*` as the ID lists the apps of a group, under the key `*`.'
        query: [embed]
        gives: {200: {app: App}}
      PUT /v2/apps/{id}:
        at: {scheduler: change}
        does: Create, update or scale an app
        note: A body with only `version` rolls back to that version.
        query: [force, partialUpdate, keepScaling]
        body: AppUpdate
        gives: {200: DeploymentStarted, 201: DeploymentStarted}
      PATCH /v2/apps/{id}:
        at: {scheduler: change}
        does: Update an existing app
        query: [force, gracePeriodSeconds, ignoreConditions]
        body: AppUpdate
        gives: {200: DeploymentStarted}
      DELETE /v2/apps/{id}:
        at: {scheduler: change}
        does: Delete an app and its persistent volumes
        note: '`force` is `true` by default here.'
        query: [force, gracePeriodSeconds]
        gives: {200: DeploymentStarted}
      POST /v2/apps/{id}/restart:
        at: {scheduler: change}
        does: Start a rolling restart
        query: [force, gracePeriodSeconds, ignoreConditions]
        gives: {200: DeploymentStarted}
      GET /v2/apps/{id}/versions:
        {at: {scheduler: see}, does: List an app's versions, gives: {200: {versions!: [string]}}}
      GET /v2/apps/{id}/versions/{version}: {at: {scheduler: see}, does: Get a version of an app, gives: {200: App}}
      GET /v2/apps/{id}/tasks: {at: {scheduler: see}, does: List an app's tasks, query: [status], gives: {200: Tasks}}
      DELETE /v2/apps/{id}/tasks:
        at: {scheduler: change}
        does: Kill an app's tasks
        note: With `scale`, the response is a deployment.
        query: [host, scale, wipe, force]
        gives: {200: {tasks: [Task], deploymentId: string}}
      DELETE /v2/apps/{id}/tasks/{task}:
        at: {scheduler: change}
        does: Kill one task
        query: [scale, wipe, force]
        gives: {200: {task: Task, deploymentId: string}}
      GET /v2/tasks:
        at: {scheduler: see}
        does: List the tasks of all apps
        note: 'With `Accept: text/plain`, one line for each service port.'
        query: [status]
        gives: {200: Tasks}
      POST /v2/tasks/delete:
        at: {scheduler: change}
        does: Kill several tasks
        query: [scale, wipe, force]
        body: {ids!: [string]}
        gives: {200: {tasks: [Task], deploymentId: string}}
      POST /synod/v1/plan:
        {at: {scheduler: read}, does: Preview a change without making it, body: [AppUpdate], gives: {200: Plan}}
      POST /synod/v1/plan/apps:
        internal: true
        at: {scheduler: read}
        does: Preview what applying files of apps and pods would change
        body: [object]
        gives: {200: Plan}
      POST /synod/v1/plan/convert:
        internal: true
        at: {scheduler: read}
        does: Convert an app's definition between YAML and JSON
        note: Give `yaml` or `json`; the response has the other. The definition is not validated.
        body: {yaml: string, json: object}
        gives: {200: {yaml: string, json: object}}
      PUT /synod/v1/apply/apps:
        at: {scheduler: change}
        does: Apply files of apps and pods as one deployment
        note: Fields that the last applied file set, and this one omits, return to their defaults.
        query: [force, pull]
        body: [object]
        gives: {200: DeploymentStarted}
      POST /synod/v1/applies:
        at: {scheduler: change}
        does: Deploy objects one after another, then prune
        body:
          steps: [{kind!: app|job|ensemble, objects!: [object]}]
          prune: {applySet!: string, apps: [string], jobs: [string]}
          canary: string
          pull: boolean
        gives: {201: Apply}
      GET /synod/v1/applies:
        at: {scheduler: read}
        does: List applies, newest first
        note: '`?pending=PATH` gives the last one of that object, if it has not deployed it.'
        gives: {200: {applies!: [Apply]}}
      GET /synod/v1/applies/{id}:
        {at: {scheduler: read}, does: Get an apply, note: '`?step=N` leaves out the other steps.', gives: {200: Apply}}
      DELETE /synod/v1/applies/{id}: {at: {scheduler: change}, does: Cancel an apply, gives: {200: Apply}}
      GET /synod/v1/projects:
        at: {scheduler: see}
        does: List the records of Compose projects
        note: '`?like=NAME` gives those whose names make the same IDs.'
        gives: {200: {projects!: [object]}}
      POST /synod/v1/projects/placement:
        {internal: true, at: {scheduler: read}, does: Plan where the services of a Compose project run, body: json}
      GET /synod/v1/closed-ports/{id}:
        {internal: true, at: {scheduler: read}, does: List the published ports of an app that nodes could not open}
      GET /synod/v1/content/objects:
        {internal: true, at: {scheduler: own /}, does: Count the copies of the objects that apps and jobs name}
      GET /synod/v1/content/objects/{digest}:
        {internal: true, at: {scheduler: own /}, does: Read the index of an object or a chunk, query: [group, chunk]}
      PUT /synod/v1/content/objects/{digest}:
        {internal: true, at: {scheduler: change}, does: Store the index of an object, query: [group], body: bytes,
         gives: {200: {missing!: [string], copies!: integer}}}
      PUT /synod/v1/content/objects/{digest}/chunks/{chunk}:
        {internal: true, at: {scheduler: change}, does: Store one of its chunks, query: [group], body: bytes}
      POST /synod/v1/content/deliveries:
        {internal: true, at: {scheduler: change}, does: Copy objects to the nodes that run these services,
         query: [group, stops, suspends], body: object, gives: {200: {done!: boolean}}}
      GET /synod/v1/content/volumes/{volume}:
        {internal: true, at: {scheduler: read}, does: Compare a volume with the files that filled it, query: [group],
         gives: {200: {state!: string, sum!: string, files!: string, agents!: [string]}}}
      PUT /synod/v1/content/volumes/{volume}:
        {internal: true, at: {scheduler: change}, does: Record the fingerprint of the files that have replaced it,
         query: [group, sum], gives: {200: {state!: string, sum!: string, files!: string, agents!: [string]}}}
      POST /synod/v1/projects/operations:
        internal: true
        at: {scheduler: change}
        does: Begin a change of a Compose project
        query: [directory, leaveData]
        body: {name!: string, group!: string, deploy: [object], spans: boolean, remove: [string], secrets: [string],
               external: [string], prune: boolean, volumes: [string], anonymous_of: [string], only_ended: boolean,
               stop: [string], start: [string], restart: [string], changes: object, grace_seconds: integer,
               moves: object, no_deps: boolean}
        gives: {201: ProjectOperation}
      GET /synod/v1/projects/operations/{id}:
        {internal: true, at: {scheduler: read}, does: Get it, gives: {200: ProjectOperation}}
      DELETE /synod/v1/projects/operations/{id}:
        {internal: true, at: {scheduler: change}, does: Cancel it, gives: {200: ProjectOperation}}
      POST /synod/v1/prune/apps:
        internal: true
        at: {scheduler: read}
        does: Delete the apps and pods that have left a set of files
        note: Without `?dry_run=true` it takes only those that the caller may change.
        body: {applySet!: string, keep!: [string], only: [string], namespaces: [string]}
        gives: {200: {pruned!: [object]}}

  - name: Deployments and events
    parameters:
      id: string A deployment's ID.
      app: string An app's path without the first slash.
      force: boolean `true` only cancels the deployment, without a rollback.
      exited: boolean `true` starts the instances that have exited, also if none is in backoff.
      embed: ['string `lastUnusedOffers` or `why`.']
      event_type: ['string Only events of this type, such as `status_update_event`.']
    routes:
      GET /v2/deployments: {at: {scheduler: see}, does: List deployments in progress, gives: {200: [Deployment]}}
      PUT /v2/deployments/{id}:
        at: {scheduler: change}
        does: Pause or resume a deployment
        note: Resuming promotes a canary that has passed its step.
        body: {held!: boolean}
        gives: {200: {deploymentId!: string}}
      DELETE /v2/deployments/{id}:
        at: {scheduler: change}
        does: Roll a deployment back
        query: [force]
        gives: {200: DeploymentStarted, 202: null}
      GET /v2/queue: {at: {scheduler: see}, does: List the apps whose instances wait to start, query: [embed]}
      DELETE /v2/queue/{app}/delay:
        {at: {scheduler: change}, does: End an app's restart backoff, query: [exited], gives: {204: null}}
      GET /v2/events:
        at: {scheduler: see}
        does: Stream events
        note: 'Needs `Accept: text/event-stream`.'
        query: [event_type]
        gives: {200: events}

  - name: Groups and pods
    parameters:
      id: string The group's or pod's path without the first slash. The root group is `/v2/groups`.
      version: string A version, which is a time.
      instance: string An instance's ID.
      force: boolean `true` overrides a deployment in progress.
      dryRun: boolean `true` only returns the steps of the deployment.
      embed: ['string What to include, such as `group.groups`, `group.apps` or `group.apps.tasks`.']
    routes:
      GET /v2/groups/{id}: {at: {scheduler: see}, does: Get a group, query: [embed], gives: {200: Group}}
      POST /v2/groups/{id}:
        {at: {scheduler: change}, does: Create a group, query: [force], body: Group, gives: {201: DeploymentStarted}}
      PUT /v2/groups/{id}:
        at: {scheduler: change}
        does: Replace, scale or roll back a group
        query: [force, dryRun]
        body: Group
        gives: {200: {deploymentId: string, version: string, steps: [object]}}
      DELETE /v2/groups/{id}:
        {at: {scheduler: change}, does: Delete a group with its apps, query: [force], gives: {200: DeploymentStarted}}
      GET /v2/groups/{id}/apps:
        {at: {scheduler: see}, does: List a group's apps, query: [embed], gives: {200: {apps!: [App]}}}
      GET /v2/groups/{id}/versions: {at: {scheduler: see}, does: List a group's versions, gives: {200: [string]}}
      GET /v2/groups/{id}/versions/{version}:
        {at: {scheduler: see}, does: Get a version of a group, gives: {200: Group}}
      PUT /v2/groups/{id}/versions/{version}:
        {at: {scheduler: change}, does: Roll a group back, query: [force], gives: {200: DeploymentStarted}}
      GET /v2/pods: {at: {scheduler: see}, does: List pods, gives: {200: [Pod]}}
      POST /v2/pods: {at: {scheduler: change}, does: Create a pod, query: [force], body: Pod, gives: {201: Pod}}
      GET /v2/pods/::status: {at: {scheduler: see}, does: Get the status of all pods}
      GET /v2/pods/{id}: {at: {scheduler: see}, does: Get a pod, gives: {200: Pod}}
      PUT /v2/pods/{id}:
        {at: {scheduler: change}, does: Create or replace a pod, query: [force], body: Pod, gives: {200: Pod}}
      DELETE /v2/pods/{id}: {at: {scheduler: change}, does: Delete a pod, query: [force], gives: {202: null}}
      GET /v2/pods/{id}::status: {at: {scheduler: see}, does: Get the status of a pod and its instances}
      GET /v2/pods/{id}::versions: {at: {scheduler: see}, does: List a pod's versions, gives: {200: [string]}}
      GET /v2/pods/{id}::versions/{version}: {at: {scheduler: see}, does: Get a version of a pod, gives: {200: Pod}}
      DELETE /v2/pods/{id}::instances:
        {at: {scheduler: change}, does: Kill the instances with these IDs, body: [string]}
      DELETE /v2/pods/{id}::instances/{instance}: {at: {scheduler: change}, does: Kill one instance}

  - name: Jobs
    about: Metronome's API. The fields of a job are in [job-spec.md](job-spec.md).
    parameters:
      job: string A job's ID.
      schedule: string A schedule's ID.
      run: string A run's ID.
      embed: ['string `schedules`, `activeRuns`, `history` or `historySummary`.']
      stopCurrentJobRuns: boolean `true` stops runs in progress. Without it, a job that has any is not deleted.
      because: string Why the schedule is paused.
    routes:
      GET /v1/jobs: {at: {scheduler: see}, does: List jobs, query: [embed], gives: {200: [Job]}}
      POST /v1/jobs: {at: {scheduler: change}, does: Create a job, body: Job, gives: {201: Job}}
      GET /v1/jobs/{job}: {at: {scheduler: see}, does: Get a job, query: [embed], gives: {200: Job}}
      PUT /v1/jobs/{job}:
        {at: {scheduler: change}, does: Replace a job but keep its schedule, body: Job, gives: {200: Job}}
      DELETE /v1/jobs/{job}:
        {at: {scheduler: change}, does: Delete a job, query: [stopCurrentJobRuns], gives: {200: Job}}
      POST /v0/scheduled-jobs:
        {at: {scheduler: change}, does: Create a job with its schedule, body: Job, gives: {201: Job}}
      PUT /v0/scheduled-jobs/{job}:
        {at: {scheduler: change}, does: Replace a job and its schedule, query: [because], body: Job, gives: {200: Job}}
      GET /v1/jobs/{job}/schedules: {at: {scheduler: see}, does: List a job's schedules, gives: {200: [Schedule]}}
      POST /v1/jobs/{job}/schedules:
        {at: {scheduler: change}, does: Add the job's one schedule, body: Schedule, gives: {201: Schedule}}
      GET /v1/jobs/{job}/schedules/{schedule}: {at: {scheduler: see}, does: Get a schedule, gives: {200: Schedule}}
      PUT /v1/jobs/{job}/schedules/{schedule}:
        at: {scheduler: change}
        does: Replace, pause or resume a schedule
        query: [because]
        body: Schedule
        gives: {200: Schedule}
      DELETE /v1/jobs/{job}/schedules/{schedule}: {at: {scheduler: change}, does: Delete a schedule, gives: {200: null}}
      GET /v1/jobs/{job}/runs: {at: {scheduler: see}, does: List the runs in progress, gives: {200: [Run]}}
      POST /v1/jobs/{job}/runs:
        at: {scheduler: change}
        does: Start a run now
        note: 'An optional body `{"overrides": {...}}` sets `env`, `cpus` or `mem` for this run alone.'
        gives: {201: Run}
      PUT /v1/jobs/{job}/runs:
        {internal: true, at: {scheduler: change}, does: The same; releases that ignore idempotency keys reject it, gives: {201: Run}}
      GET /v1/jobs/{job}/runs/{run}:
        {at: {scheduler: see}, does: Get a run in progress, note: A finished run gives 404., gives: {200: Run}}
      POST /v1/jobs/{job}/runs/{run}/actions/stop: {at: {scheduler: change}, does: Stop a run, gives: {200: Run}}
      POST /synod/v1/plan/jobs:
        internal: true
        at: {scheduler: read}
        does: Preview what applying jobs would change
        body: [object]
        gives: {200: {jobs!: [object]}}
      PUT /synod/v1/apply/jobs: {at: {scheduler: change}, does: Create or replace a job from a file, body: object}
      POST /synod/v1/prune/jobs:
        internal: true
        at: {scheduler: read}
        does: Delete the jobs that have left a set of files
        note: Without `?dry_run=true` it takes only those that the caller may change.
        body: {applySet!: string, keep!: [string], only: [string], namespaces: [string]}
        gives: {200: {pruned!: [object]}}
      GET /v1/queue: {at: {scheduler: see}, does: List the runs that wait for capacity}

  - name: Nodes
    about: See [nodes.md](nodes.md) and [formats/node-records.md](formats/node-records.md).
    parameters:
      id: string A join token's ID.
      key: string The `key` of a drain, which is its agent's ID.
    routes:
      GET /synod/v1/nodes: {at: {master: see /}, does: 'List control plane nodes, spares, drains and removals'}
      POST /synod/v1/nodes:
        at: {master: own /}
        does: Change the control plane's settings
        note: 'With `node`, only its `preference`: promoted, demoted or automatic.'
        body: {size: integer, replace_after_s: integer, overlay: string, node: string, preference: string}
      GET /synod/v1/nodes/tokens: {at: {master: own /}, does: List join tokens}
      POST /synod/v1/nodes/tokens:
        at: {master: own /}
        does: Create a join token
        body: {control_plane: boolean, lifetime_s: integer}
        gives: {200: {token!: string, id!: string, expires_at_ms!: integer}}
      DELETE /synod/v1/nodes/tokens/{id}: {at: {master: own /}, does: Revoke a join token}
      POST /synod/v1/drains:
        at: {master: own /}
        does: Drain or remove a node
        note: '`gone` forgets the agent afterwards, `remove` the whole machine. `host` names a node without an agent.'
        body: {agent_id: string, host: string, now: boolean, grace_ms: integer, gone: boolean, remove: boolean, lose_data: boolean,
               force: boolean, deadline_ms: integer}
      GET /synod/v1/operations:
        at: {master: see, scheduler: see}
        does: List the operations of nodes, volumes and ensembles
        note: See [formats/operations.md](formats/operations.md).
      DELETE /synod/v1/drains/{key}: {at: {master: own /}, does: Cancel a drain, note: The node stays cordoned.}

  - name: Conditions and monitoring
    about: See [conditions.md](conditions.md) and [monitoring.md](monitoring.md).
    parameters:
      kind: string A kind of objects, such as `app` or `condition`.
      selector: string Labels, such as `a=b,c!=d,e,!f`.
      name: string Only the object of this name.
      address: string A coordinator's client address.
      tasks: string Beginnings of task IDs, separated by commas.
      id: string The app's path without the first slash.
    routes:
      GET /synod/v1/objects/{kind}:
        at: {master: see, scheduler: read /}
        does: List objects with their conditions
        note: An app scheduler lists only its own kinds, and takes no selector.
        query: [selector, name]
      GET /synod/v1/alerts: {at: {master: own /}, does: Show the webhook and its alerts}
      PUT /synod/v1/alerts:
        at: {master: own /}
        does: Set the webhook
        body: {url!: string Where alerts are posted., delay_s: integer How long a condition must last or be absent.}
      DELETE /synod/v1/alerts: {at: {master: own /}, does: Remove the webhook}
      GET /synod/v1/cpu-usage:
        {internal: true, at: {master: read /}, does: List the CPU time of tasks, query: [tasks]}
      GET /synod/v1/autoscalers/{id}:
        at: {scheduler: see}
        does: Get an app's last decision of autoscaling
        note: It needs `read` on the app.
        gives: {200: {instances!: integer, reason!: string, message!: string, decided_at_ms!: integer}}
      GET /synod/v1/quorum: {at: {master: see}, does: Say why the coordinators have no quorum}
      GET /synod/v1/monitoring/targets: {at: {master: see /}, does: List the servers for Prometheus}
      GET /synod/v1/monitoring/coordinators/{address}:
        at: {master: see /}
        does: Get a coordinator's metrics
        gives: {200: text}

  - name: Ensembles and volumes
    about: See [managed-ensembles.md](managed-ensembles.md) and [formats/volumes.md](formats/volumes.md).
    parameters:
      id: string The name of an ensemble or app, or the ID of an operation or transfer.
      app: string Only the volumes of this app.
      sizes: boolean `false` leaves out the sizes, and waits for no silent agent.
      targets: boolean Also list what scheduled backups copy.
      around: string With `targets`, only those with these names (one in each line), and what is linked to them. `*` lists all targets, and asks no agent.
      credentials: boolean `true` adds the login of its super user, for an owner of `/`.
      target: string An app, project, volume or id.
      agent_id: string The volume's agent.
      volume: string The volume's `path`.
      group: string Keep the volume if it belongs to another Compose project than this.
      dryRun: boolean `true` only checks the permission.
      forget: boolean Only drop the record that the group's Compose project has the volume on that agent.
      piece: integer The number of this piece, from 0.
      restart: boolean `true` restarts the members.
      wipe: boolean `true` confirms that the ensemble's data is deleted.
      force: boolean For an ensemble that is being deleted, `true` stops waiting for its agents.
    routes:
      GET /synod/v1/ensembles: {at: {scheduler: see}, does: List managed ensembles}
      GET /synod/v1/ensembles/{id}: {at: {scheduler: see}, does: 'Get an ensemble''s state, addresses and members', query: [credentials]}
      PUT /synod/v1/ensembles/{id}:
        at: {scheduler: change}
        does: Create or replace an ensemble's definition
        note: 'With `If-None-Match: *` it must be new.'
        body: json
        gives: {200: json, 201: json}
      PATCH /synod/v1/ensembles/{id}: {at: {scheduler: change}, does: Change some of its fields, body: json}
      POST /synod/v1/ensembles/{id}:
        at: {scheduler: change}
        does: Restart its members
        query: [restart]
      DELETE /synod/v1/ensembles/{id}: {at: {scheduler: change}, does: Delete an ensemble, query: [wipe, force]}
      GET /synod/v1/stored-volumes:
        {at: {scheduler: read}, does: List volumes with their owners, query: [app, sizes, targets, around]}
      DELETE /synod/v1/stored-volumes:
        at: {scheduler: change}
        does: Delete a volume that no instance has
        query: [agent_id, volume, group, dryRun, forget]
      GET /synod/v1/stored-volumes/replicated: {at: {scheduler: see}, does: List replicated volumes, query: [target]}
      POST /synod/v1/stored-volumes/replicated:
        at: {scheduler: change}
        does: Begin or end the replication of volumes, promote a copy, or repair them
        body: {target!: string, replicate: boolean, promote: string, repair: boolean, keep: string, lose_data: boolean}
      POST /synod/v1/stored-volumes/replicated/removal:
        internal: true
        at: {scheduler: change /}
        does: Say whether the replicated volumes can do without a node
        body: {agent_id!: string, switch: boolean}
      POST /synod/v1/stored-volumes/replicated/all-returned:
        {at: {scheduler: change /}, does: Expect no further node with replicated volumes after a restore}
      GET /synod/v1/volume-operations: {at: {scheduler: see}, does: List running and recent volume operations}
      POST /synod/v1/volume-operations:
        at: {scheduler: change}
        does: Begin a backup, restore, import, move or removal
        body: {kind!: backup|restore|import|move|remove, app: string, instance: integer, agent_id: string, volume: string,
               path: string, live: boolean, 'yes': boolean, force: boolean, manifest: object, only: [string],
               volume_id: string, host_paths: boolean, restricted: boolean, if_stopped: boolean,
               with_instances: [string], with_volumes: [string], held: [string], queue: boolean, restore: object}
      GET /synod/v1/volume-operations/{id}: {at: {scheduler: change}, does: Get an operation}
      POST /synod/v1/volume-operations/{id}:
        {internal: true, at: {scheduler: change}, does: Send or receive a piece of its data, query: [piece], body: bytes, gives: {200: bytes}}
      DELETE /synod/v1/volume-operations/{id}: {at: {scheduler: change}, does: Cancel an operation}
      GET /synod/v1/volumes:
        {at: {master: read, scheduler: read, agent: read /}, does: 'List apps with volumes, or the volumes of an agent'}
      POST /synod/v1/volumes/{id}:
        internal: true
        at: {scheduler: read}
        does: Check whether instances could run on other agents with their volumes
        note: It changes nothing. Without `agent_id`, the scheduler chooses the agent.
        body: {instances!: [{instance!: integer, agent_id: string}]}
        gives: {200: {instances!: [{agent_id!: string, agent!: string, reason: constraint|capacity, message: string}]}}
      PUT /synod/v1/volumes/{id}:
        internal: true
        at: {scheduler: change}
        does: Assign the volumes of a stopped instance to an agent, or give them up
        note: Naming an agent needs `own` on `/`. Persistent volumes on the former agent are set aside, unless `delete_old` is true.
        body: {instance!: integer, agent_id: string, agent: string, delete_old: boolean}
      POST /synod/v1/volumes:
        {internal: true, at: {agent: read /}, does: Keep the temporary volumes of running tasks, body: json}
      PUT /synod/v1/volumes:
        {internal: true, at: {agent: read /}, does: Note that another agent has a newer or an older copy of a volume, body: json}
      DELETE /synod/v1/volumes:
        {internal: true, at: {agent: read /}, does: Delete a volume,
         note: This and the transfers need `own` on `/`., body: json}
      POST /synod/v1/volumes/transfers:
        {internal: true, at: {agent: read /}, does: Begin a volume's download or upload, body: json}
      POST /synod/v1/volumes/transfers/{id}:
        {internal: true, at: {agent: read /}, does: Send or receive a piece, body: bytes}
      PUT /synod/v1/volumes/transfers/{id}:
        {internal: true, at: {agent: read /}, does: Commit an upload}
      DELETE /synod/v1/volumes/transfers/{id}:
        {internal: true, at: {agent: read /}, does: Abandon a transfer}
      POST /synod/v1/volumes/transfers/copies/{id}:
        {internal: true, at: {agent: read /}, does: Keep an upload as a copy beside its volume}
      PUT /synod/v1/volumes/transfers/copies/{id}:
        {internal: true, at: {agent: read /}, does: Swap a copy with its volume}
      DELETE /synod/v1/volumes/transfers/copies/{id}:
        {internal: true, at: {agent: read /}, does: Delete a copy}
      POST /synod/v1/pulls:
        {internal: true, at: {agent: read /}, does: Begin to pull an image,
         note: 'It needs `own` on `/`; through a master, `change` on `group`.'}
      GET /synod/v1/pulls:
        {internal: true, at: {agent: read /}, does: Show the progress or the digest of a pull,
         note: With the same permission.}
      POST /synod/v1/replicas:
        {internal: true, at: {agent: read /}, does: Exchange the records and states of replicated volumes,
         note: It needs `own` on `/`.}
      GET /synod/v1/content:
        {internal: true, at: {agent: read /}, does: List or read stored content, note: It needs `own` on `/`.}
      PUT /synod/v1/content:
        {internal: true, at: {agent: read /}, does: Store an index or a chunk, note: It needs `own` on `/`.}
      DELETE /synod/v1/content:
        {internal: true, at: {agent: read /}, does: Delete an object, note: It needs `own` on `/`.}
      PUT /synod/v1/labels:
        {internal: true, at: {agent: read /}, does: Change the node's labels, note: It needs `own` on `/`.}
      PUT /synod/v1/images-in-use:
        {internal: true, at: {agent: read /}, does: Name the images that garbage collection must leave,
         note: It needs `own` on `/`.}

  - name: Cluster status and operations
    about: >-
      What the CLI and the web console use. The responses are described in
      [formats/cluster-view.md](formats/cluster-view.md) and [formats/console.md](formats/console.md).
    parameters:
      app: string Only this app, with its versions and earlier runs.
      job: string Only this job.
      id: string A deployment's ID.
      since: string The `number` of the last change that the caller has.
      text: string Only events that contain this text.
      half: coordination|resources|apps Only events of `coordination`, `resources` or `apps`.
      before: integer The `next` of the previous page.
      limit: integer Events on a page.
      instances: boolean `false` leaves `tasks` empty and `rollout` null.
      task_id: string A task's ID.
      framework_id: string The ID of the task's framework.
      cpus: number CPUs of a task.
      mem: number Memory of a task in MiB.
      disk: number Disk space of a task in MiB.
      ports: integer Number of ports of a task.
      role: string The role that would receive the offer.
      framework: string The ID of the framework that would receive the offer.
    routes:
      GET /: {at: {master: none}, does: Get the web console, gives: {200: html}}
      GET /synod/v1/cluster: {at: {master: see}, does: 'Get servers, agents, frameworks, tasks and recent events'}
      GET /synod/v1/services: {at: {scheduler: see}, does: Get the status of apps and their instances, query: [app, instances]}
      GET /synod/v1/jobs: {at: {scheduler: see}, does: Get the status and history of jobs, query: [job]}
      GET /synod/v1/task:
        {at: {master: see}, does: Get a task with its history and usage, query: [task_id!, framework_id]}
      GET /synod/v1/release: {internal: true, at: {master: see /}, does: Name an agent of an earlier release}
      GET /synod/v1/changes:
        internal: true
        at: {master: see, scheduler: read /}
        does: Get what has changed
        note: 'A master streams it for `Accept: text/event-stream`.'
        query: [since]
      GET /synod/v1/history:
        {at: {master: see, scheduler: see}, does: 'List events, newest first', query: [text, half, before, limit]}
      GET /synod/v1/deployments:
        {at: {scheduler: see}, does: List recent deployments with their state, query: [app]}
      GET /synod/v1/deployments/{id}:
        {at: {scheduler: see}, does: Get the state of a deployment, note: 'See [formats/status.md](formats/status.md).'}
      GET /synod/v1/health: {at: {scheduler: see}, does: List the apps that are neither healthy nor stopped}
      GET /synod/v1/explain:
        internal: true
        at: {master: see}
        does: Ask on how many agents a task would fit
        query: [cpus, mem, disk, ports, role, framework]
      GET /synod/v1/quotas: {at: {scheduler: see}, does: Get the quotas of namespaces and their use}
      GET /synod/v1/roles:
        {internal: true, at: {master: see}, does: Get what other frameworks use of each quota}
      GET /synod/v1/notices:
        {internal: true, at: {master: see, scheduler: see}, does: List the security steps that remain to be done}
      POST /synod/v1/kill:
        at: {master: change}
        does: Kill a task of any framework
        body: {framework_id!: string, task_id!: string}
        gives: {200: null}
      POST /synod/v1/leave:
        internal: true
        at: {master: change /, scheduler: change /}
        does: Move the apps off an agent before it is drained
        note: With `data_on` instead of `agent_id`, it lists the apps that have data there, and what a drain waits for.
        body: {agent_id: string, force: boolean, data_on: string, forecast: boolean, evict: boolean, await_runs: boolean}
        gives: {200: {apps!: [string]}}
      GET /synod/v1/plan/loss:
        at: {scheduler: see}
        does: Forecast the loss of a node or zone
        note: With `?of=NAME` it is that of one node or zone; without, whether the cluster survives that of any one node.
        gives:
          200: {restored: boolean, uncertain: [string], apps: [object], survives: boolean, risks: [object], on_one_node: [object],
                stateful: [object]}
      GET /synod/v1/rebalance:
        at: {scheduler: read /}
        does: Get the state of rebalancing
        note: With `?dry_run=true` it also lists the moves that would spread the apps.
        gives: {200: {automatic!: boolean, running!: boolean, finished!: [object], moves: [object], on_one_node: [object]}}
      POST /synod/v1/rebalance: {at: {scheduler: change /}, does: Rebalance now}
      PUT /synod/v1/rebalance:
        {at: {scheduler: own /}, does: Turn automatic rebalancing on or off, body: {automatic!: boolean}}
      GET /v2/info: {at: {scheduler: none}, does: Get the scheduler's configuration}
      GET /v2/leader:
        {at: {scheduler: none}, does: Get the leading scheduler's address, gives: {200: {leader!: string}}}
      DELETE /v2/leader: {at: {scheduler: own /}, does: Make the leading scheduler step down}
      GET /v2/plugins: {at: {scheduler: none}, does: List Marathon plugins, note: The list is always empty.}

  - name: Health and metrics
    about: >-
      The metrics are listed in [monitoring.md](monitoring.md). The ingress serves `GET /metrics` on 127.0.0.1 at its
      `--metrics_port`.
    routes:
      GET /health:
        {at: {master: none, scheduler: none, agent: none, coordinator: none}, does: Check liveness, gives: {200: null}}
      GET /ready: {at: {coordinator: none}, does: Check readiness, note: 503 while the server does not serve clients.}
      GET /ping: {at: {scheduler: none}, does: Get `pong`, gives: {200: text}}
      GET /version: {at: {master: none, agent: none}, does: Get the version}
      GET /metrics:
        at: {master: see /, scheduler: see /, agent: see /, coordinator: none}
        does: Get metrics
        note: Prometheus text from masters, agents and coordinators, and from schedulers if `Accept` asks for it; else JSON.
        gives: {200: text}
      GET /metrics/prometheus: {at: {scheduler: see /}, does: Get metrics as Prometheus text, gives: {200: text}}
      GET /metrics/snapshot: {at: {master: see /, agent: see /}, does: Get metrics as Mesos' JSON}

  - name: Logs, files and agents
    about: >-
      The responses are described in [formats/agent-http.md](formats/agent-http.md). With access control on, an agent
      accepts these requests only through a master.
    parameters:
      agent: string An agent's ID.
      path: string A path of the agent's API, without the first slash.
      path.file: string A path in a sandbox.
      task: string A task's ID. For `runs`, the beginning of the IDs.
      framework: string The ID of the task's framework.
      container: string A container's ID.
      stream: stdout|stderr `stdout` (the default) or `stderr`.
      offset: integer The first byte. For logs, a negative offset counts from the end.
      length: integer Number of bytes. For logs, 65536 by default and at most 1 MiB.
      times: boolean `true` adds when each line was written.
      format: string `raw` returns the bytes instead of JSON.
    routes:
      GET /synod/v1/agents/{agent}/synod/v1/logs:
        at: {master: read}
        does: Read a task's log through the master
        query: &logs [task!, framework, stream, offset, length, times, format]
      GET /synod/v1/agents/{agent}/synod/v1/runs:
        {at: {master: read}, does: List an app's runs on an agent through the master, query: [task!]}
      GET /synod/v1/agents/{agent}/{path}:
        at: {master: see}
        does: Forward a request to an agent
        note: It needs `read` on the task that `task` names, or else on `/`.
        query: [task, framework]
      POST /synod/v1/agents/{agent}/{path}:
        at: {master: see}
        does: Forward a call to an agent
        note: Running a command needs `enter` on the task that `task` names; a call without a task needs `own` on `/`.
        query: [task, framework]
        body: json
      GET /synod/v1/logs: {at: {agent: read /}, does: Read a task's log, query: *logs}
      GET /synod/v1/runs: {at: {agent: read /}, does: List the runs whose sandboxes still exist, query: [task!]}
      GET /synod/v1/processes: {at: {agent: read /}, does: List a container's processes, query: [container!]}
      GET /synod/v1/agent: {at: {agent: see /}, does: 'Get the agent''s status, capabilities and tasks'}
      GET /files/browse: {at: {agent: read /}, does: List a directory, query: [path.file!]}
      GET /files/read: {at: {agent: read /}, does: Read part of a file, query: [path.file!, offset, length]}
      GET /files/download: {at: {agent: read /}, does: Download a file, query: [path.file!], gives: {200: bytes}}
      GET /containers: {at: {agent: see /}, does: List containers with their resource usage}
      GET /monitor/statistics: {at: {agent: see /}, does: Get the resource usage of executors}
      GET /monitor/statistics.json: {at: {agent: see /}, does: The same as `/monitor/statistics`}

  - name: Service discovery and ingress
    about: >-
      Agents also serve `/synod/v1/endpoints`, `/synod/v1/http_sd` and the Consul and Mesos-DNS routes, until access
      control is on. The responses of Synod's own routes are described in [formats/names.md](formats/names.md).
    parameters:
      allow_lists_only: boolean With `true` only its new allow lists are stored, as the route `NAME.pending-allow-lists`.
      name: string A service's dotted name, such as `web.shop`. For Mesos-DNS, a DNS name.
      state: string A Consul check state, such as `passing`, or `any`.
      host: string A host name, or a wildcard such as `*.example.com`.
      others: boolean `true` also lists what is not an app, such as agents.
      app: string Only traffic from or to this app.
      namespace: string A route's namespace.
      name.route: string A route's name.
      url: string The URL of the request whose rule is wanted.
      method: string Its method.
      running_app: ['string An app that has left the set too. The allow lists for its hosts stay.']
      header: ['string One of its headers, as `NAME:VALUE`.']
      format: json|prometheus `prometheus` returns the totals as metrics.
      index: integer For a blocking query, the last `X-Consul-Index`.
      wait: string How long a blocking query waits. The default is `5m`, the maximum `10m`.
      passing: boolean Only healthy instances.
      tag: string Only services with this tag.
    routes:
      GET /synod/v1/endpoints:
        at: {scheduler: see}
        does: List all apps with the addresses of their instances
        note: 'With `Accept: text/event-stream`, a stream of changes.'
        query: [others]
      GET /synod/v1/http_sd: {at: {scheduler: see}, does: List targets for Prometheus' `http_sd_configs`}
      GET /synod/v1/calls: {at: {scheduler: see}, does: Get traffic metrics between apps, query: [app, format]}
      GET /synod/v1/hosts: {at: {scheduler: see}, does: List ingress routes and assigned hosts, gives: {200: Hosts}}
      GET /synod/v1/routes:
        {at: {scheduler: see}, does: 'List HTTPRoutes, or find the rule for a request', query: [url, method, header]}
      GET /synod/v1/routes/{namespace}/{name.route}: {at: {scheduler: read}, does: Get an HTTPRoute}
      DELETE /synod/v1/routes/{namespace}/{name.route}: {at: {scheduler: change}, does: Delete an HTTPRoute, gives: {204: null}}
      PUT /synod/v1/apply/routes:
        {at: {scheduler: change}, does: Create or replace an HTTPRoute or the issuer, query: [allow_lists_only], body: object}
      POST /synod/v1/plan/routes:
        {internal: true, at: {scheduler: read}, does: Preview what applying HTTPRoutes would change, body: {routes!: [object], apps: [string]}}
      POST /synod/v1/prune/routes:
        internal: true
        at: {scheduler: read}
        does: Delete the HTTPRoutes that have left a set of files
        query: [running_app]
        body: {applySet!: string, keep!: [string], only: [string], namespaces: [string]}
      GET /synod/v1/certificates: {at: {scheduler: see}, does: List the certificates of the ingresses}
      POST /synod/v1/certificates/{host}/retry: {at: {scheduler: own /}, does: Repeat a failed ACME order, gives: {204: null}}
      PUT /synod/v1/hosts/{host}:
        {at: {scheduler: own /}, does: Assign a host to a namespace or app, body: {owner!: string}, gives: {204: null}}
      DELETE /synod/v1/hosts/{host}: {at: {scheduler: own /}, does: Remove a host's assignment, gives: {204: null}}
      GET /v1/catalog/services: {at: {scheduler: see}, does: 'Consul: list services', query: [index, wait]}
      GET /v1/catalog/service/{name}:
        {at: {scheduler: see}, does: 'Consul: list a service''s instances', query: [tag, index, wait]}
      GET /v1/catalog/datacenters: {at: {scheduler: see}, does: 'Consul: list datacenters', note: Always `dc1`.}
      GET /v1/health/service/{name}:
        {at: {scheduler: see}, does: 'Consul: list instances with their health', query: [passing, tag, index, wait]}
      GET /v1/health/state/{state}: {at: {scheduler: see}, does: 'Consul: list checks in a state', query: [index, wait]}
      GET /v1/status/leader: {at: {scheduler: see}, does: 'Consul: get this server''s address'}
      GET /v1/agent/self: {at: {scheduler: see}, does: 'Consul: get this server''s name and datacenter'}
      GET /v1/hosts/{name}: {at: {scheduler: see}, does: 'Mesos-DNS: get A records', note: &all It needs `see` on `/`.}
      GET /v1/services/{name}: {at: {scheduler: see}, does: 'Mesos-DNS: get SRV records', note: *all}
      GET /v1/enumerate: {at: {scheduler: see}, does: 'Mesos-DNS: list all records', note: *all}
      POST /envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources:
        {at: {scheduler: see}, does: 'xDS: stream resources', body: grpc, gives: {200: grpc}}
      POST /envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources:
        {at: {scheduler: see}, does: 'xDS: stream changes of resources', body: grpc, gives: {200: grpc}}
      POST /envoy.service.load_stats.v3.LoadReportingService/StreamLoadStats:
        {at: {scheduler: see}, does: 'xDS: report load', body: grpc, gives: {200: grpc}}

  - name: Authentication
    about: See [authentication.md](authentication.md).
    parameters:
      name: string A user's name.
      id: string A token's ID.
      code: string The code that `synod login --page` prints.
      once: string The secret of a one-time login link.
      code.oidc: string The authorization code from the OIDC provider.
      state: string The state from the OIDC provider.
    routes:
      GET /synod/v1/me: {at: {master: none}, does: Get the caller's identity and permissions}
      POST /synod/v1/login:
        at: {master: none}
        does: Log in and get a session cookie
        body: {name: string, password!: string A password or a token.}
        gives: {200: Empty}
      GET /synod/v1/login:
        internal: true
        at: {master: none}
        does: Log a browser in by single sign-on or a one-time link
        query: [once, code.oidc, state]
        gives: {303: null}
      DELETE /synod/v1/login: {at: {master: none}, does: Log out, gives: {200: Empty}}
      POST /synod/v1/terminals:
        internal: true
        at: {master: none}
        does: Begin the login of a terminal
        note: With the `secret` of the first response, it polls for the credential.
        body: {secret: string}
        gives: {200: {code: string, secret: string, login: string Empty until the user has confirmed.}}
      POST /synod/v1/terminals/{code}:
        {internal: true, at: {master: see}, does: Confirm a terminal's login, gives: {200: Empty}}
      POST /synod/v1/names: {at: {master: own /}, does: Create or update a user, body: User, gives: {200: Empty}}
      DELETE /synod/v1/names/{name}: {at: {master: own /}, does: Delete a user, gives: {200: Empty}}
      PUT /synod/v1/names/{name}/password:
        at: {master: none}
        does: Change a password
        note: Only that user and those with `own` on `/` may.
        body: {password!: string, old_password: string}
        gives: {200: Empty}
      GET /synod/v1/tokens:
        at: {master: see}
        does: List the caller's tokens, or all for an administrator
        gives: {200: {tokens!: [{id: string, name: string, until: integer, made: integer, by: string, only: object}]}}
      POST /synod/v1/tokens: {at: {master: see}, does: Create a token, body: NewToken, gives: {200: Token}}
      DELETE /synod/v1/tokens/{id}: {at: {master: see}, does: Revoke a token, gives: {200: Empty}}
      PUT /synod/v1/rights/provider:
        {at: {master: own /}, does: Set the OIDC provider, body: Provider, gives: {200: Empty}}
      DELETE /synod/v1/rights/provider: {at: {master: own /}, does: Remove the OIDC provider, gives: {200: Empty}}
      GET /.well-known/jwks.json: {at: {master: none}, does: Get the public keys of workload identities}

  - name: Access control and audit log
    about: See [access-control.md](access-control.md) and [audit-log.md](audit-log.md).
    parameters:
      who: string A user, `@group` or the path of an app.
      right: see|read|change|enter|own A permission.
      place: string A path, such as `/shop`.
      add: string The lists that keep their entries, separated by commas.
      fresh: string Ask the coordinators now; else the answer may be two seconds old.
    routes:
      GET /synod/v1/rights:
        {at: {master: see}, does: 'Get the mode, grants, limits and users', gives: {200: AccessControl}}
      POST /synod/v1/rights/key:
        at: {master: own /}
        does: Rotate the key that signs logins
        body: {now: boolean Ends all logins at once.}
      POST /synod/v1/rights/confirm:
        {at: {master: own /}, does: Accept the credentials of a restored backup, gives: {200: Empty}}
      POST /synod/v1/rights/state:
        at: {master: own /}
        does: Turn access control on or off, or start audit mode
        body: Mode
        gives: {200: {state!: string, token: string, link: string A one-time login link.}}
      POST /synod/v1/rights/grant: {at: {master: own}, does: Grant a permission, body: Grant, gives: {200: Empty}}
      POST /synod/v1/rights/revoke:
        at: {master: own}
        does: Revoke somebody's grants on a path
        body: {who!: string, place!: string}
        gives: {200: Empty}
      POST /synod/v1/rights/limits:
        at: {master: see}
        does: Set the limits of the tasks below a path
        note: It needs `own` on the parent path.
        query: [add]
        body: Limits
        gives: {200: Empty}
      GET /synod/v1/rights/quotas:
        at: {master: see}
        does: List the namespaces' usage and quotas of znodes and keys
        query: [fresh]
        gives:
          200:
            serving!: integer Coordinators that serve.
            enforcing!: integer Those of them that report quotas.
            ticket_servers!: [string A coordinator that accepts tickets.]
            open_etcd_ports: [string The host of a coordinator whose `synod.etcd.port` exposes the keys of tasks.]
            namespaces!: object By name, with `znodes_bytes`, `znodes_quota`, `keys_bytes`, `keys_quota` and `private`; `/` has the defaults.
      POST /synod/v1/rights/quotas:
        at: {master: change}
        does: Set a namespace's quotas of znodes and keys, or make its znodes private
        note: Sizes and defaults need `own` on `/`.
        body:
          place!: string A namespace, or `/` for the defaults.
          znodes: object/null With `bytes` or `percent`; null removes it.
          keys: object/null With `bytes` or `percent`; null removes it.
          private: boolean/null
        gives: {200: Empty}
      POST /synod/v1/rights/ticket:
        at: {master: change}
        does: Get five minutes of access to a namespace's znodes and keys
        note: An owner of `/` gets all namespaces.
        body: {place!: string}
        gives: {200: {ticket!: string, until!: integer}}
      GET /synod/v1/rights/who:
        {at: {master: see}, does: List who has a permission, query: [right!, place], gives: {200: {who!: [string]}}}
      GET /synod/v1/rights/may:
        at: {master: see}
        does: Check a permission
        note: Asking about somebody else needs `own` on the path.
        query: [who!, right!, place]
        gives: {200: {may!: boolean, why: string, grant: Grant}}
      GET /synod/v1/rights/rehearsed:
        {at: {master: own /, scheduler: own /}, does: List what this server would have denied in audit mode}
      GET /synod/v1/rights/beyond:
        {internal: true, at: {scheduler: own /}, does: List the apps and jobs that exceed their namespace's limits}
      GET /synod/v1/audit:
        at: {master: own, scheduler: own, agent: own}
        does: Read this server's recent audit records
        query: [place]
        gives: {200: {lines!: [object]}}

  - name: Secrets
    about: No route returns a secret's value to a user. See [secrets.md](secrets.md).
    parameters:
      id: string The secret's path without the first slash, such as `shop/db-password`.
    routes:
      GET /synod/v1/secrets: {at: {master: see}, does: List secrets, gives: {200: Secrets}}
      PUT /synod/v1/secrets/{id}:
        {at: {master: change}, does: Set a secret, note: The body is the value., body: bytes, gives: {200: Empty}}
      POST /synod/v1/secrets/{id}: {at: {master: change}, does: Roll back to the previous value, gives: {200: Empty}}
      DELETE /synod/v1/secrets/{id}: {at: {master: change}, does: Delete a secret, gives: {200: Empty}}
      POST /synod/v1/secrets-compare/{id}:
        at: {master: change}
        does: Compare a value with a secret
        note: The body is the value. Nothing is stored.
        body: bytes
        gives: {200: {same!: boolean, exists!: boolean, at: integer When the current value was set.}}
      POST /synod/v1/secrets:
        at: {master: own /}
        does: Re-encrypt all secrets with the master's newest key
        body: {key: string The expected ID of that key.}
        gives: {200: {sealed!: integer How many values were re-encrypted.}}

  - name: Znodes
    about: >-
      Only znodes whose ACL allows the operation to `world`, and none of Synod's own. The responses are described in
      [formats/console.md](formats/console.md).
    parameters:
      path: string A znode's path.
      after: string The `next` of the previous page of children.
      limit: integer Children on a page. The default is 100, the maximum 1,000.
      version: integer The version that the znode must have.
    routes:
      GET /synod/v1/znodes: {at: {master: read /}, does: Get a znode with its children, query: [path, after, limit]}
      POST /synod/v1/znodes:
        {at: {master: change /}, does: Create a znode, query: [path!], body: bytes, gives: {200: ZnodeWritten}}
      PUT /synod/v1/znodes:
        {at: {master: change /}, does: Set a znode's data, query: [path!, version!], body: bytes,
         gives: {200: ZnodeWritten}}
      DELETE /synod/v1/znodes:
        {at: {master: change /}, does: Delete a znode, query: [path!, version!], gives: {200: ZnodeWritten}}

  - name: Mesos
    about: >-
      [compatibility-mesos.md](compatibility-mesos.md) lists the supported calls. The three `/api/v1` routes take JSON
      or protobuf.
    parameters:
      only: string For `UPDATE_QUOTA`, the resources to change, separated by commas.
      role: string A role.
      slave_id: string Only this agent.
      framework_id: string Only this framework.
      task_id: string Only this task.
      limit: integer Tasks on a page.
      offset: integer Tasks to skip.
      order: asc|des `asc` lists the oldest task first.
      agents: string `names` leaves out the agents' resources.
    routes:
      POST /api/v1:
        at: {master: see, agent: read /}
        does: Call the operator API
        note: On a master, calls that change something need `own` on `/`.
        query: [only]
        body: json
      POST /api/v1/scheduler:
        {at: {master: member}, does: Call the scheduler API, body: json, gives: {200: json, 202: null}}
      POST /api/v1/executor:
        {at: {agent: executor}, does: Call the executor API, body: json, gives: {200: json, 202: null}}
      GET /state: {at: {master: see, agent: see /}, does: Get the whole state}
      GET /state-summary: {at: {master: see}, does: Get agents and frameworks in brief, query: [agents]}
      GET /slaves: {at: {master: see}, does: List agents, query: [slave_id]}
      GET /frameworks: {at: {master: see}, does: List frameworks, query: [framework_id]}
      GET /tasks: {at: {master: see}, does: List tasks, query: [framework_id, task_id, limit, offset, order]}
      GET /roles: {at: {master: see}, does: List roles}
      GET /flags: {at: {master: read /}, does: Get the master's flags}
      GET /redirect: {at: {master: none}, does: Redirect to the leading master, gives: {307: null}}
      GET /quota: {at: {master: see}, does: List quotas}
      POST /quota:
        {at: {master: see}, does: Set a role's quota, note: &more It needs `own` on `/`., body: json,
         gives: {200: null}}
      DELETE /quota/{role}: {at: {master: see}, does: Remove a role's quota, note: *more, gives: {200: null}}
      GET /weights: {at: {master: see}, does: List the weights of roles}
      PUT /weights: {at: {master: see}, does: Set weights, note: *more, body: json, gives: {200: null}}
      GET /maintenance/status: {at: {master: see /}, does: List the machines in maintenance}
      GET /maintenance/schedule: {at: {master: see /}, does: Get the maintenance schedule}
      POST /maintenance/schedule:
        {at: {master: see /}, does: Replace the schedule, note: *more, body: json, gives: {200: null}}
      POST /machine/down: {at: {master: own /}, does: Begin the maintenance of machines, body: json, gives: {200: null}}
      POST /machine/up: {at: {master: own /}, does: End the maintenance of machines, body: json, gives: {200: null}}
      POST /teardown:
        {at: {master: own /}, does: Remove the framework `frameworkId` and its tasks, body: form, gives: {200: null}}
      POST /reserve:
        {at: {master: own /}, does: Reserve `resources` on the agent `slaveId`, body: form, gives: {202: null}}
      POST /unreserve: {at: {master: own /}, does: Release `resources` on `slaveId`, body: form, gives: {202: null}}
      POST /create-volumes: {at: {master: own /}, does: Create `volumes` on `slaveId`, body: form, gives: {202: null}}
      POST /destroy-volumes: {at: {master: own /}, does: Destroy `volumes` on `slaveId`, body: form, gives: {202: null}}

  - name: ZooKeeper admin server
    about: >-
      [compatibility.md](compatibility.md) lists the commands. Here `own /` means a ZooKeeper login, sent as
      `Authorization: digest USER:PASSWORD`: the super user if Synod's masters keep their state in the ensemble, and
      otherwise anybody with every permission on the root znode. The port `metricsProvider.httpPort` serves only
      `/health`, `/ready` and `/metrics`.
    parameters:
      command: string A command, such as `monitor` or `ruok`.
    routes:
      GET /commands: {at: {coordinator: none}, does: List the commands}
      GET /commands/{command}: {at: {coordinator: none}, does: Run a command}
      POST /commands/{command}: {at: {coordinator: none}, does: Run a command}
      GET /commands/snapshot:
        {at: {coordinator: own /}, does: Download a snapshot in ZooKeeper's format, gives: {200: bytes}}
      GET /commands/snap: {at: {coordinator: own /}, does: The same as `snapshot`, gives: {200: bytes}}
      POST /commands/shed_connections:
        {at: {coordinator: own /}, does: Close a percentage of the client connections, body: {percentage!: integer}}
      POST /commands/shed:
        {at: {coordinator: own /}, does: The same as `shed_connections`, body: {percentage!: integer}}

  - name: Between servers
    internal: true
    about: Synod's servers call these routes. They are not for clients.
    routes:
      POST /synod/v1/agent:
        {at: {master: member}, does: Register an agent and report, body: protobuf, gives: {200: protobuf}}
      POST /synod/v1/agent/secrets: {at: {master: member}, does: Fetch the secrets and identities of tasks, body: json}
      POST /synod/v1/agent/certificates:
        {at: {master: member}, does: Get the mTLS certificates of tasks signed, body: json}
      GET /synod/v1/table: {at: {scheduler: member}, does: Follow the table of all services, gives: {200: events}}
      POST /synod/v1/table:
        {at: {scheduler: member}, does: Follow some services, body: {only!: [string]}, gives: {200: events}}
      POST /synod/v1/certificate-keys: {at: {scheduler: member}, does: Get certificates with their keys, body: {have: [string]}}
      POST /synod/v1/calls:
        {at: {scheduler: member}, does: Report traffic counts, body: {calls!: [object]}, gives: {204: null}}
      POST /synod/v1/port_failures:
        at: {scheduler: member}
        does: Report service ports that an agent could not open
        body: {reporter!: string, machine: string, failures!: [{app: string, address: string, reason: string}]}
        gives: {204: null}
