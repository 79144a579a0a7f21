# Generated from Fairlead's routes and types. DO NOT EDIT.
openapi: 3.1.0
info:
  title: Fairlead API
  version: 0.9.0-dev
  description: 'Every node serves this API on its unix socket and on `listen.http`, and accepts commands for the whole cluster. Each operation''s `x-required-role` is the minimum role: `viewer`, `operator` or `admin`. The unix socket needs no credentials. If `listen.http_access` is `open`, neither do loopback clients, nor viewer GET requests. Later versions add routes, response fields and event kinds, so ignore those you do not know.'
servers:
  - url: /
    description: The node that served this document.
tags:
  - {name: Status}
  - {name: Events and the journal}
  - {name: Nodes and hosts}
  - {name: Locations and ports}
  - {name: Traffic}
  - {name: Messages}
  - {name: Deployments}
  - {name: Workbench}
  - {name: Embedded queues}
  - {name: Cluster administration}
paths:
  /healthz:
    get:
      operationId: getHealth
      tags: [Status]
      summary: Check that the node is serving.
      x-required-role: none
      security: []
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        default: {$ref: '#/components/responses/Problem'}
  /readyz:
    get:
      operationId: getReadiness
      tags: [Status]
      summary: Check that the node has a leader and a lease.
      description: Returns 503 if it does not.
      x-required-role: none
      security: []
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /readyz/replicas:
    get:
      operationId: getReplicaReadiness
      tags: [Status]
      summary: Check that the node is ready, and that its ledger and queue replicas have caught up.
      description: Returns 503 until then. In a rolling restart, wait for it before you stop the next node.
      x-required-role: none
      security: []
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /readyz/hosts/{name}:
    get:
      operationId: getHostReadiness
      tags: [Status]
      summary: Check that this node runs a host and its listeners.
      description: Returns 503 on other nodes, without a lease, and while the host is starting or draining.
      x-required-role: none
      security: []
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /metrics:
    get:
      operationId: getMetrics
      tags: [Status]
      summary: Get the Prometheus metrics.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          content:
            text/plain:
              schema:
                type: string
                format: binary
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /openapi.yaml:
    get:
      operationId: getOpenAPI
      tags: [Status]
      summary: Get the OpenAPI document.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          content:
            application/yaml:
              schema:
                type: string
                format: binary
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/version:
    get:
      operationId: getVersion
      tags: [Status]
      summary: Get the node's version and platform.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Version'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/status:
    get:
      operationId: getStatus
      tags: [Status]
      summary: Get the alerts, nodes, hosts and endpoints.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Status'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/adapters:
    get:
      operationId: listAdapters
      tags: [Status]
      summary: List this node's adapters, one version of each.
      description: A pinned version takes precedence over the installed one.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/Adapter'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/adapters/{name}:
    get:
      operationId: getAdapter
      tags: [Status]
      summary: Get an adapter, with its property schemas.
      description: For a particular binary, append `@` and the start of its checksum to the name.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The adapter's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Adapter'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/alerts/mutes:
    get:
      operationId: listMutes
      tags: [Status]
      summary: List the mutes that are in force.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MuteList'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/alerts/mute:
    post:
      operationId: muteAlerts
      tags: [Status]
      summary: Mute the alerts of an application, host, location, port or node.
      description: Replaces the object's current mute. Muted alerts stay in the status, but send no notifications.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MuteRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Mute'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/alerts/unmute:
    post:
      operationId: unmuteAlerts
      tags: [Status]
      summary: End a mute early.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/UnmuteRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Mute'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/alerts/acknowledge:
    post:
      operationId: acknowledgeAlerts
      tags: [Status]
      summary: Clear an object's alerts that have `event_at`, until the next event.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AcknowledgeRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/Attention'}
                type: array
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/events:
    get:
      operationId: listEvents
      tags: [Events and the journal]
      summary: List or follow events.
      description: In a stream, each `data` line is an Event, and its `id` is the event's index.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: after
          in: query
          description: Return only events with a higher index.
          schema: {type: integer}
        - name: follow
          in: query
          description: Stream server-sent events.
          schema: {type: boolean}
        - name: Last-Event-ID
          in: header
          description: Overrides `after`.
          schema: {type: integer}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/Event'}
                type: array
            text/event-stream:
              schema:
                type: string
                format: binary
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/events/search:
    get:
      operationId: searchEvents
      tags: [Events and the journal]
      summary: List the events of a period from the journal, including sign-ins and exports.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: since
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time of the event.'
          schema:
            type: string
            format: date-time
        - name: until
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time of the event.'
          schema:
            type: string
            format: date-time
        - name: kind
          in: query
          description: '`kind` is one of `node-registered`, `node-expired`, `node-left`, `node-drained`, `node-paused`, `node-resumed`, `node-removed`, `group-owned`, `group-unowned`, `group-moving`, `group-failed`, `group-reset`, `group-resumed`, `drill-passed`, `drill-failed`, `dependency-met`, `dependency-failed`, `adapter-exited`, `host-started`, `host-stopped`, `deployed`, `location-moved`, `location-started`, `location-stopped`, `port-started`, `port-stopped`, `counter-set`, `counter-released`, `counter-forgotten`, `alerts-muted`, `alerts-unmuted`, `item-suspended`, `items-resumed`, `items-discarded`, `message-replaced`, `fates-ended`, `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`, `port-acknowledged`, `secret-set`, `secret-removed`, `key-changed`, `key-shared`, `token-made`, `token-removed`, `node-admitted`, `location-released`, `cluster-restored`, `cluster-set`, `location-polled`, `backup-made`, `secrets-exported`, `queue-put`, `queue-purged`, `queue-deleted`, `message-resent`, `content-erased`, `endpoint-tested`, `position-set`, `batch-closed`, `signed-in`, `signed-out`, `sign-in-refused`, `exported`, `journal-read`, `messages-retried`, `notification-tested`, `attention-needed`, `attention-over`, `grants-changed`, `content-read`, `adapter-uploaded`, `adapter-pushed`, `adapter-stored`, `adapter-refused`, `cluster-founded`, `cluster-recovered`, `upgraded`, `quorum-restored`, or several separated by commas.'
          schema: {type: string}
        - name: group
          in: query
          schema: {type: string}
        - name: node
          in: query
          description: '`node` selects the events about a node, and the changes of owner from or to it.'
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/EventList'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/events/export:
    get:
      operationId: exportEvents
      tags: [Events and the journal]
      summary: Export the events of a period, latest first, as CSV that is safe to open in a spreadsheet.
      description: If the export fails after it has started, the connection is aborted.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: since
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time of the event.'
          schema:
            type: string
            format: date-time
        - name: until
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time of the event.'
          schema:
            type: string
            format: date-time
        - name: kind
          in: query
          description: '`kind` is one of `node-registered`, `node-expired`, `node-left`, `node-drained`, `node-paused`, `node-resumed`, `node-removed`, `group-owned`, `group-unowned`, `group-moving`, `group-failed`, `group-reset`, `group-resumed`, `drill-passed`, `drill-failed`, `dependency-met`, `dependency-failed`, `adapter-exited`, `host-started`, `host-stopped`, `deployed`, `location-moved`, `location-started`, `location-stopped`, `port-started`, `port-stopped`, `counter-set`, `counter-released`, `counter-forgotten`, `alerts-muted`, `alerts-unmuted`, `item-suspended`, `items-resumed`, `items-discarded`, `message-replaced`, `fates-ended`, `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`, `port-acknowledged`, `secret-set`, `secret-removed`, `key-changed`, `key-shared`, `token-made`, `token-removed`, `node-admitted`, `location-released`, `cluster-restored`, `cluster-set`, `location-polled`, `backup-made`, `secrets-exported`, `queue-put`, `queue-purged`, `queue-deleted`, `message-resent`, `content-erased`, `endpoint-tested`, `position-set`, `batch-closed`, `signed-in`, `signed-out`, `sign-in-refused`, `exported`, `journal-read`, `messages-retried`, `notification-tested`, `attention-needed`, `attention-over`, `grants-changed`, `content-read`, `adapter-uploaded`, `adapter-pushed`, `adapter-stored`, `adapter-refused`, `cluster-founded`, `cluster-recovered`, `upgraded`, `quorum-restored`, or several separated by commas.'
          schema: {type: string}
        - name: group
          in: query
          schema: {type: string}
        - name: node
          in: query
          description: '`node` selects the events about a node, and the changes of owner from or to it.'
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-Complete:
              description: Whether the file covers the whole selection.
              schema: {type: boolean}
            Fairlead-Coverage:
              description: The `Coverage` as percent-encoded JSON, with at most ten gaps.
              schema: {type: string}
          content:
            text/csv:
              schema:
                type: string
                format: binary
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/journal:
    get:
      operationId: readJournal
      tags: [Events and the journal]
      summary: Read the journal's deliveries and events from a position.
      description: The status is 409 if the node lacks the records that follow the position.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: after
          in: query
          description: The `next` of the previous page. The default is the start of the node's journal.
          schema: {type: string}
        - name: exclude
          in: query
          description: Leave out the deliveries of this application. It can be repeated.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/JournalPage'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/nodes:
    get:
      operationId: listNodes
      tags: [Nodes and hosts]
      summary: List the nodes.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/NodeStatus'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/nodes/{name}/drain:
    post:
      operationId: drainNode
      tags: [Nodes and hosts]
      summary: Move all hosts off the node, and wait until it owns none.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The node's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/nodes/{name}/pause:
    post:
      operationId: pauseNode
      tags: [Nodes and hosts]
      summary: 'Cordon the node: keep its hosts, but assign it no new ones.'
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The node's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/nodes/{name}/resume:
    post:
      operationId: resumeNode
      tags: [Nodes and hosts]
      summary: Uncordon the node, which also ends a drain or quarantine.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The node's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/nodes/{name}/remove:
    post:
      operationId: removeNode
      tags: [Nodes and hosts]
      summary: Remove a stopped node and revoke its certificate.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The node's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/pprof:
    get:
      operationId: getPprof
      tags: [Nodes and hosts]
      summary: Download a pprof profile of this node or of one of its adapters.
      description: The status is 409 if the process is already being profiled, or if the adapter does not support profiling.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: kind
          in: query
          description: The kind of profile. The default is heap.
          schema:
            type: string
            enum: [cpu, heap, allocs, goroutine]
        - name: seconds
          in: query
          description: The length of a CPU profile, at most 120. The default is 30.
          schema: {type: integer}
        - name: adapter
          in: query
          description: Profile this adapter instead of the node.
          schema: {type: string}
        - name: host
          in: query
          description: The adapter's host, if several hosts on this node run it.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts:
    get:
      operationId: listHosts
      tags: [Nodes and hosts]
      summary: List the hosts.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/HostStatus'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts/{name}:
    get:
      operationId: getHost
      tags: [Nodes and hosts]
      summary: Get a host, with its adapter processes.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HostStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts/{name}/explain:
    get:
      operationId: explainHost
      tags: [Nodes and hosts]
      summary: Explain why each node can or cannot own the host.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {type: string}
                type: array
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts/{name}/move:
    post:
      operationId: moveHost
      tags: [Nodes and hosts]
      summary: Move the host's group.
      description: Naming a node pins the group there.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MoveRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MoveReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts/{name}/resume:
    post:
      operationId: resumeHost
      tags: [Nodes and hosts]
      summary: Unpin the host's group.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HostStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts/{name}/stop:
    post:
      operationId: stopHost
      tags: [Nodes and hosts]
      summary: Stop the host.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HostStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts/{name}/start:
    post:
      operationId: startHost
      tags: [Nodes and hosts]
      summary: Start a stopped host.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HostStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts/{name}/reset:
    post:
      operationId: resetHost
      tags: [Nodes and hosts]
      summary: Clear the failure count and retry immediately.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HostStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/hosts/{name}/drill:
    post:
      operationId: drillHost
      tags: [Nodes and hosts]
      summary: Run a failover drill.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The host's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DrillRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Drill'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations:
    get:
      operationId: listLocations
      tags: [Locations and ports]
      summary: List the receive locations.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/LocationStatus'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}:
    get:
      operationId: getLocation
      tags: [Locations and ports]
      summary: Get a receive location.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocationStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/stop:
    post:
      operationId: stopLocation
      tags: [Locations and ports]
      summary: Stop receiving.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocationStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/start:
    post:
      operationId: startLocation
      tags: [Locations and ports]
      summary: Start a stopped location.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocationStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/poll:
    post:
      operationId: pollLocation
      tags: [Locations and ports]
      summary: Poll the source now.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocationStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/position:
    post:
      operationId: setPosition
      tags: [Locations and ports]
      summary: Set the position of a stopped location in its source.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/PositionRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocationStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/release-preview:
    get:
      operationId: previewRelease
      tags: [Locations and ports]
      summary: List the items that releasing a held location would affect.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ReleasePreview'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/release-plan:
    get:
      operationId: planRelease
      tags: [Locations and ports]
      summary: Show which items are new and which are in doubt after a restore.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - name: stopped_at
          in: query
          description: When the old cluster stopped. The default is the time of the restore.
          schema:
            type: string
            format: date-time
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ReleasePreview'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/release:
    post:
      operationId: releaseLocation
      tags: [Locations and ports]
      summary: Release a location after a restore. Items in doubt are checked at their destinations.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ReleaseRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocationStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/release-as-new:
    post:
      operationId: releaseAsNew
      tags: [Locations and ports]
      summary: Release a held location and send its unknown items.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocationStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/release-as-delivered:
    post:
      operationId: releaseAsDelivered
      tags: [Locations and ports]
      summary: Release a held location without sending its unknown items. If the location removes items after delivery, they are suspended instead.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocationStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/ports:
    get:
      operationId: listPorts
      tags: [Locations and ports]
      summary: List the send ports.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/PortStatus'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/ports/{name}:
    get:
      operationId: getPort
      tags: [Locations and ports]
      summary: Get a send port.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The port's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PortStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/ports/{name}/stop:
    post:
      operationId: stopPort
      tags: [Locations and ports]
      summary: Stop sending.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The port's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PortStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/ports/{name}/start:
    post:
      operationId: startPort
      tags: [Locations and ports]
      summary: Start a stopped port.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The port's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PortStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/batches:
    get:
      operationId: listBatches
      tags: [Locations and ports]
      summary: List the undelivered batches of all send ports.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BatchList'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/ports/{name}/batches:
    get:
      operationId: listPortBatches
      tags: [Locations and ports]
      summary: List a send port's undelivered batches.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The port's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BatchList'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/ports/{name}/batches/close:
    post:
      operationId: closeBatches
      tags: [Locations and ports]
      summary: Close one or all open batches of a send port.
      description: Returns the batches as they were before. They close within seconds, or as soon as the port's host runs again.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The port's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/BatchClose'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BatchList'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/ports/{name}/acknowledge:
    post:
      operationId: acknowledgePort
      tags: [Locations and ports]
      summary: Clear the alerts about past events, such as possible duplicates and replaced files.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The port's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PortStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/counters:
    get:
      operationId: listCounters
      tags: [Locations and ports]
      summary: List the counters.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CounterList'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/counters/{name}:
    get:
      operationId: getCounter
      tags: [Locations and ports]
      summary: Get a counter with the next number of each key.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The counter's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Counter'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/counters/{name}/set:
    post:
      operationId: setCounter
      tags: [Locations and ports]
      summary: Set the next number of a sequence.
      description: Also ends the hold of a counter that has only one sequence. Messages that already have a number keep it.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The counter's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/CounterSet'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CounterStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/counters/{name}/release:
    post:
      operationId: releaseCounter
      tags: [Locations and ports]
      summary: End a counter's hold, and continue with its current numbers.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The counter's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CounterStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/counters/{name}/forget:
    post:
      operationId: forgetCounter
      tags: [Locations and ports]
      summary: Delete a sequence, or a counter that is no longer deployed.
      description: A deleted sequence starts over if it is used again.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The counter's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/CounterForget'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CounterStatus'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/traffic:
    get:
      operationId: getTrafficSummary
      tags: [Traffic]
      summary: Get the current rates of all endpoints.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TrafficSummary'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/traffic/overview:
    get:
      operationId: getOverview
      tags: [Traffic]
      summary: Get the received, delivered and waiting messages of a period, and their failures.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: application
          in: query
          description: '`application` is the name of an application. The default is all.'
          schema: {type: string}
        - name: since
          in: query
          description: '`since` (inclusive) and `until` (exclusive) are rounded up to the start of an interval. The default is the last 24 hours.'
          schema:
            type: string
            format: date-time
        - name: until
          in: query
          description: '`since` (inclusive) and `until` (exclusive) are rounded up to the start of an interval. The default is the last 24 hours.'
          schema:
            type: string
            format: date-time
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Overview'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/locations/{name}/traffic:
    get:
      operationId: getLocationTraffic
      tags: [Traffic]
      summary: Get a receive location's traffic over time.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The location's name.
          schema: {type: string}
        - name: period
          in: query
          description: The time span. The default is `hour`.
          schema:
            type: string
            enum: [hour, day, month]
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Traffic'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/ports/{name}/traffic:
    get:
      operationId: getPortTraffic
      tags: [Traffic]
      summary: Get a send port's traffic over time.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The port's name.
          schema: {type: string}
        - name: period
          in: query
          description: The time span. The default is `hour`.
          schema:
            type: string
            enum: [hour, day, month]
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Traffic'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages:
    get:
      operationId: listMessages
      tags: [Messages]
      summary: Search for messages.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: text
          in: query
          description: '`text` selects the messages whose name, sender, subject, properties, written names or destinations'' answers contain it, ignoring case. An `id` matches from its start, with at least 8 characters. Keys, times, checksums and other generated values match only as a whole. It implies `history`, and is limited to 1024 bytes.'
          schema: {type: string}
        - name: search
          in: query
          description: '`search` selects the messages that contain each of its words in the fields of `text` or in an error. In a word, * stands for any text and ? for one character. A phrase in double quotes is literal. It implies `history`, and is limited to 1024 bytes.'
          schema: {type: string}
        - name: sha256
          in: query
          description: '`sha256`, in hexadecimal, selects the messages that had a body or an attachment with this checksum, as they were received or as a port sent them. It implies `history`.'
          schema: {type: string}
        - name: state
          in: query
          description: '`state` is one of `suspended`, `in-doubt`, `held`, `in-flight`, `delivered`, `discarded`, `settled`, `not-sent`, `unknown`. `settled`, `not-sent` and `unknown` imply `history`.'
          schema: {type: string}
        - name: outcome
          in: query
          description: '`outcome` is one of `delivered`, `partly delivered`, `discarded`, `filtered out`, `replaced`, `unknown`, and implies `history`. Together with `port`, it is the outcome at that port.'
          schema: {type: string}
        - name: application
          in: query
          description: '`application` is the name of an application, or several names separated by commas.'
          schema: {type: string}
        - name: location
          in: query
          description: '`location` is the receive location''s current name.'
          schema: {type: string}
        - name: port
          in: query
          description: '`port` is a send port that the message is routed to, was delivered to, or was attempted at.'
          schema: {type: string}
        - name: notice
          in: query
          description: '`notice` is one of `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`, and implies `history`. Together with `port`, the notice must be about that port.'
          schema: {type: string}
        - name: cause
          in: query
          description: '`cause` selects the suspended messages with this `Message.cause`.'
          schema: {type: string}
        - name: id
          in: query
          description: '`id` matches the messages whose IDs start with it.'
          schema: {type: string}
        - name: since
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time at which the message was received. If that time is unknown, `Message.since` is used. By default there is no limit.'
          schema:
            type: string
            format: date-time
        - name: until
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time at which the message was received. If that time is unknown, `Message.since` is used. By default there is no limit.'
          schema:
            type: string
            format: date-time
        - name: where
          in: query
          description: '`where` is a CEL condition (https://cel.dev) of at most 4096 bytes. Its variables mirror Message: id, location, key, name, state, reason and node (strings), size and attempts (integers), since (a timestamp), pending and delivered (lists of strings) and context (a map of strings). A message does not match if the condition cannot be evaluated for it, for example because a property is missing or its size is unknown.'
          schema: {type: string}
        - name: limit
          in: query
          description: '`limit` is the maximum number of messages to return: 1000 by default, and at most 10000.'
          schema: {type: integer}
        - name: history
          in: query
          description: '`history` includes settled messages, for as long as their history is retained.'
          schema: {type: boolean}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MessageList'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/causes:
    get:
      operationId: listCauses
      tags: [Messages]
      summary: Group suspended messages by their cause.
      description: 'The filter is that of a command: its limit is ignored, and it cannot select other states or history.'
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: text
          in: query
          description: '`text` selects the messages whose name, sender, subject, properties, written names or destinations'' answers contain it, ignoring case. An `id` matches from its start, with at least 8 characters. Keys, times, checksums and other generated values match only as a whole. It implies `history`, and is limited to 1024 bytes.'
          schema: {type: string}
        - name: search
          in: query
          description: '`search` selects the messages that contain each of its words in the fields of `text` or in an error. In a word, * stands for any text and ? for one character. A phrase in double quotes is literal. It implies `history`, and is limited to 1024 bytes.'
          schema: {type: string}
        - name: sha256
          in: query
          description: '`sha256`, in hexadecimal, selects the messages that had a body or an attachment with this checksum, as they were received or as a port sent them. It implies `history`.'
          schema: {type: string}
        - name: state
          in: query
          description: '`state` is one of `suspended`, `in-doubt`, `held`, `in-flight`, `delivered`, `discarded`, `settled`, `not-sent`, `unknown`. `settled`, `not-sent` and `unknown` imply `history`.'
          schema: {type: string}
        - name: outcome
          in: query
          description: '`outcome` is one of `delivered`, `partly delivered`, `discarded`, `filtered out`, `replaced`, `unknown`, and implies `history`. Together with `port`, it is the outcome at that port.'
          schema: {type: string}
        - name: application
          in: query
          description: '`application` is the name of an application, or several names separated by commas.'
          schema: {type: string}
        - name: location
          in: query
          description: '`location` is the receive location''s current name.'
          schema: {type: string}
        - name: port
          in: query
          description: '`port` is a send port that the message is routed to, was delivered to, or was attempted at.'
          schema: {type: string}
        - name: notice
          in: query
          description: '`notice` is one of `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`, and implies `history`. Together with `port`, the notice must be about that port.'
          schema: {type: string}
        - name: cause
          in: query
          description: '`cause` selects the suspended messages with this `Message.cause`.'
          schema: {type: string}
        - name: id
          in: query
          description: '`id` matches the messages whose IDs start with it.'
          schema: {type: string}
        - name: since
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time at which the message was received. If that time is unknown, `Message.since` is used. By default there is no limit.'
          schema:
            type: string
            format: date-time
        - name: until
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time at which the message was received. If that time is unknown, `Message.since` is used. By default there is no limit.'
          schema:
            type: string
            format: date-time
        - name: where
          in: query
          description: '`where` is a CEL condition (https://cel.dev) of at most 4096 bytes. Its variables mirror Message: id, location, key, name, state, reason and node (strings), size and attempts (integers), since (a timestamp), pending and delivered (lists of strings) and context (a map of strings). A message does not match if the condition cannot be evaluated for it, for example because a property is missing or its size is unknown.'
          schema: {type: string}
        - name: limit
          in: query
          description: '`limit` is the maximum number of messages to return: 1000 by default, and at most 10000.'
          schema: {type: integer}
        - name: history
          in: query
          description: '`history` includes settled messages, for as long as their history is retained.'
          schema: {type: boolean}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CauseList'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/export:
    get:
      operationId: exportMessages
      tags: [Messages]
      summary: Export messages as CSV that is safe to open in a spreadsheet.
      description: Without `limit`, it has every match. If the export fails after it has started, the connection is aborted.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: text
          in: query
          description: '`text` selects the messages whose name, sender, subject, properties, written names or destinations'' answers contain it, ignoring case. An `id` matches from its start, with at least 8 characters. Keys, times, checksums and other generated values match only as a whole. It implies `history`, and is limited to 1024 bytes.'
          schema: {type: string}
        - name: search
          in: query
          description: '`search` selects the messages that contain each of its words in the fields of `text` or in an error. In a word, * stands for any text and ? for one character. A phrase in double quotes is literal. It implies `history`, and is limited to 1024 bytes.'
          schema: {type: string}
        - name: sha256
          in: query
          description: '`sha256`, in hexadecimal, selects the messages that had a body or an attachment with this checksum, as they were received or as a port sent them. It implies `history`.'
          schema: {type: string}
        - name: state
          in: query
          description: '`state` is one of `suspended`, `in-doubt`, `held`, `in-flight`, `delivered`, `discarded`, `settled`, `not-sent`, `unknown`. `settled`, `not-sent` and `unknown` imply `history`.'
          schema: {type: string}
        - name: outcome
          in: query
          description: '`outcome` is one of `delivered`, `partly delivered`, `discarded`, `filtered out`, `replaced`, `unknown`, and implies `history`. Together with `port`, it is the outcome at that port.'
          schema: {type: string}
        - name: application
          in: query
          description: '`application` is the name of an application, or several names separated by commas.'
          schema: {type: string}
        - name: location
          in: query
          description: '`location` is the receive location''s current name.'
          schema: {type: string}
        - name: port
          in: query
          description: '`port` is a send port that the message is routed to, was delivered to, or was attempted at.'
          schema: {type: string}
        - name: notice
          in: query
          description: '`notice` is one of `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`, and implies `history`. Together with `port`, the notice must be about that port.'
          schema: {type: string}
        - name: cause
          in: query
          description: '`cause` selects the suspended messages with this `Message.cause`.'
          schema: {type: string}
        - name: id
          in: query
          description: '`id` matches the messages whose IDs start with it.'
          schema: {type: string}
        - name: since
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time at which the message was received. If that time is unknown, `Message.since` is used. By default there is no limit.'
          schema:
            type: string
            format: date-time
        - name: until
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time at which the message was received. If that time is unknown, `Message.since` is used. By default there is no limit.'
          schema:
            type: string
            format: date-time
        - name: where
          in: query
          description: '`where` is a CEL condition (https://cel.dev) of at most 4096 bytes. Its variables mirror Message: id, location, key, name, state, reason and node (strings), size and attempts (integers), since (a timestamp), pending and delivered (lists of strings) and context (a map of strings). A message does not match if the condition cannot be evaluated for it, for example because a property is missing or its size is unknown.'
          schema: {type: string}
        - name: limit
          in: query
          description: '`limit` is the maximum number of messages to return: 1000 by default, and at most 10000.'
          schema: {type: integer}
        - name: history
          in: query
          description: '`history` includes settled messages, for as long as their history is retained.'
          schema: {type: boolean}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-Complete:
              description: Whether the file covers the whole selection.
              schema: {type: boolean}
            Fairlead-Coverage:
              description: The `Coverage` as percent-encoded JSON, with at most ten gaps.
              schema: {type: string}
          content:
            text/csv:
              schema:
                type: string
                format: binary
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/{id}:
    get:
      operationId: getMessage
      tags: [Messages]
      summary: Get a message, with its properties and history.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: id
          in: path
          required: true
          description: The message's ID, or a unique prefix of at least eight characters.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Message'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/{id}/content:
    get:
      operationId: getMessageContent
      tags: [Messages]
      summary: Download a part of a message, as it was received or as a port was sent it.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: id
          in: path
          required: true
          description: The message's ID, or a unique prefix of at least eight characters.
          schema: {type: string}
        - name: part
          in: query
          description: The part's number, starting at 0.
          schema: {type: integer}
        - name: port
          in: query
          description: Return what this send port was sent, after all steps.
          schema: {type: string}
        - name: receipt
          in: query
          description: 'With port: the number of one of its receipts, starting at 1. Default: the latest.'
          schema: {type: integer}
        - name: response
          in: query
          description: 'With port: return the body of its response.'
          schema: {type: boolean}
        - name: offset
          in: query
          description: The number of bytes to skip.
          schema: {type: integer}
        - name: limit
          in: query
          description: 'The maximum number of bytes to return. Default: all.'
          schema: {type: integer}
        - name: show
          in: query
          description: Return the first MiB as plain text.
          schema:
            type: string
            enum: [text]
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-Content-From:
              description: Where the content was found, percent-encoded.
              schema: {type: string}
            Fairlead-Content-Masked:
              description: Whether credentials were masked, so that the content differs from its receipt.
              schema: {type: boolean}
            Fairlead-Content-Parts:
              description: The number of parts in the message.
              schema: {type: integer}
            Fairlead-Content-Port:
              description: The parameter port, percent-encoded. Versions before 0.7 ignore that parameter, and omit this header.
              schema: {type: string}
            Fairlead-Content-Size:
              description: The size of the whole part in bytes, regardless of offset and limit.
              schema: {type: integer}
            Fairlead-Content-Type:
              description: The content type that the sender declared, percent-encoded.
              schema: {type: string}
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
            text/plain:
              schema:
                type: string
                format: binary
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/resume:
    post:
      operationId: resumeMessages
      tags: [Messages]
      summary: Retry messages, optionally at another port.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MessageCommand'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CommandReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/{id}/resend:
    post:
      operationId: resendMessage
      tags: [Messages]
      summary: Send the stored content of a settled message again, as a new message.
      description: Every request sends another copy, unless its `if_resends` does not match.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: id
          in: path
          required: true
          description: The message's ID, or a unique prefix of at least eight characters.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ResendRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ResendReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/discard:
    post:
      operationId: discardMessages
      tags: [Messages]
      summary: Discard messages.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MessageCommand'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CommandReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/deliveries/export:
    get:
      operationId: exportDeliveries
      tags: [Messages]
      summary: Export deliveries with their receipts, as CSV that is safe to open in a spreadsheet.
      description: It has a row for each receipt, and for each port that has none. If the export fails after it has started, the connection is aborted.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: application
          in: query
          description: '`application` is the name of an application, or several names separated by commas.'
          schema: {type: string}
        - name: location
          in: query
          description: '`location` is the receive location that the message came from.'
          schema: {type: string}
        - name: port
          in: query
          description: '`port` is a send port. It also selects the deliveries under that port''s earlier names.'
          schema: {type: string}
        - name: since
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time of the delivery.'
          schema:
            type: string
            format: date-time
        - name: until
          in: query
          description: '`since` (inclusive) and `until` (exclusive) limit the time of the delivery.'
          schema:
            type: string
            format: date-time
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-Complete:
              description: Whether the file covers the whole selection.
              schema: {type: boolean}
            Fairlead-Coverage:
              description: The `Coverage` as percent-encoded JSON, with at most ten gaps.
              schema: {type: string}
          content:
            text/csv:
              schema:
                type: string
                format: binary
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/resend-preview:
    post:
      operationId: previewResend
      tags: [Messages]
      summary: List the matching messages that can be resent.
      description: It sends nothing. Resend the listed messages one at a time with `if_resends`, and stop at the first error.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ResendPreviewRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ResendPreview'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/{id}/replace:
    post:
      operationId: replaceMessage
      tags: [Messages]
      summary: Replace a suspended message with corrected content, as a new message.
      description: A message is replaced at most once, so the request is safe to repeat. With status 409, it has changed nothing.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: id
          in: path
          required: true
          description: The message's ID, or a unique prefix of at least eight characters.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ReplaceRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ReplaceReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/erase-preview:
    post:
      operationId: previewErase
      tags: [Messages]
      summary: List the matching messages that can be erased.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/EraseRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ErasePreview'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/erase:
    post:
      operationId: eraseMessages
      tags: [Messages]
      summary: Erase the stored content and the properties of finished messages, on every node.
      description: It erases the matches that are in `ids`. Repeat the request until `unconfirmed` is empty; that works even if nothing matches anymore.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/EraseRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/EraseReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/routes/test:
    post:
      operationId: testRoute
      tags: [Messages]
      summary: Show where a message would be routed.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RouteRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RouteReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/configuration:
    get:
      operationId: getConfiguration
      tags: [Deployments]
      summary: Get the current deployment with its defaults, without secrets.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeployedConfiguration'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/deployments:
    get:
      operationId: listDeployments
      tags: [Deployments]
      summary: List the default application's deployments, newest first.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/Deployment'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: deploy
      tags: [Deployments]
      summary: Deploy a file, or preview its effects.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DeployRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeployReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/deployments/{version}:
    get:
      operationId: getDeploymentFile
      tags: [Deployments]
      summary: Get a deployment's file.
      description: The file may contain passwords, so this needs the socket or credentials, even on loopback.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: version
          in: path
          required: true
          description: The deployment's version number, or `newest`.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeploymentFile'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/deployments/{version}/differences:
    get:
      operationId: compareDeployments
      tags: [Deployments]
      summary: List the changes from another version.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: version
          in: path
          required: true
          description: The deployment's version number, or `newest`.
          schema: {type: string}
        - name: from
          in: query
          description: The version to compare with. The default is `newest`.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {type: string}
                type: array
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/deployments/{version}/restore:
    post:
      operationId: restoreDeployment
      tags: [Deployments]
      summary: Roll back to a version.
      description: Here `newest` means the previous version of `default`, or else of your only application. A number rolls back the application that it belongs to.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: version
          in: path
          required: true
          description: The deployment's version number, or `newest`.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RestoreRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeployReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/applications:
    get:
      operationId: listApplications
      tags: [Deployments]
      summary: List the deployed applications.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/Application'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/applications/{name}/deployments:
    get:
      operationId: listApplicationDeployments
      tags: [Deployments]
      summary: List an application's deployments, newest first.
      description: Use their version numbers to get, compare and restore them.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The application's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/Deployment'}
                type: array
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/applications/{name}/remove:
    post:
      operationId: removeApplication
      tags: [Deployments]
      summary: Remove an application, or preview the effects.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The application's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RemoveApplicationRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeployReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/drafts/edit:
    post:
      operationId: editDraft
      tags: [Deployments]
      summary: Apply changes to a deployment file.
      description: The rest of the file and its comments are kept, and nothing is stored. Needs the socket or credentials, even on loopback.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DraftRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Draft'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/drafts/test:
    post:
      operationId: testDraft
      tags: [Deployments]
      summary: Connect to a location or port that is not deployed yet.
      description: A node that may run the endpoint connects, without receiving or sending. Needs the socket or credentials, even on loopback.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DraftTestRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DraftTest'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/workbench/open:
    post:
      operationId: openWorkbench
      tags: [Workbench]
      summary: Get the endpoints, steps and tests of an application or draft.
      description: Needs the socket or credentials, even on loopback.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WorkbenchOpenRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Workbench'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/workbench/run:
    post:
      operationId: runWorkbench
      tags: [Workbench]
      summary: Run the steps and routes of an application or draft on a test case.
      description: Ports send nothing. Needs the socket or credentials, even on loopback.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WorkbenchRunRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WorkbenchRun'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/workbench/save:
    post:
      operationId: saveWorkbench
      tags: [Workbench]
      summary: Write edits of steps to the application's files.
      description: Works only under `fairlead dev`. Fails if what the edits replace has been changed elsewhere.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WorkbenchSaveRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WorkbenchSaved'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/messages/{id}/test-case:
    get:
      operationId: getMessageTestCase
      tags: [Workbench]
      summary: Get a message as a test case, with its properties and stored responses.
      description: A part or a response stands for the message that it came from.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: id
          in: path
          required: true
          description: The message's ID, or a unique prefix of at least eight characters.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TestCase'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/queues:
    get:
      operationId: listQueues
      tags: [Embedded queues]
      summary: List the queues.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/QueueDetail'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/queues/{name}:
    get:
      operationId: getQueue
      tags: [Embedded queues]
      summary: Get a queue, with its readers.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The queue's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueueDetail'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/queues/{name}/messages:
    get:
      operationId: peekQueue
      tags: [Embedded queues]
      summary: Peek at messages, truncated to 1 KiB each.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The queue's name.
          schema: {type: string}
        - name: from
          in: query
          description: The first sequence number. The default is the oldest waiting message.
          schema: {type: integer}
        - name: limit
          in: query
          description: 'The maximum number of messages: 10 by default, and at most 100.'
          schema: {type: integer}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/QueueMessage'}
                type: array
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/queues/{name}/messages/{sequence}:
    get:
      operationId: getQueueMessage
      tags: [Embedded queues]
      summary: Get a complete message without consuming it.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The queue's name.
          schema: {type: string}
        - name: sequence
          in: path
          required: true
          description: The message's sequence number, starting at 1.
          schema: {type: integer}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueueMessage'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/queues/{name}/put:
    post:
      operationId: putQueueMessage
      tags: [Embedded queues]
      summary: Add a message.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The queue's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/QueuePut'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueuePutReply'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/queues/{name}/purge:
    post:
      operationId: purgeQueue
      tags: [Embedded queues]
      summary: Delete messages up to a sequence number.
      description: Returns the queue as it was before.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The queue's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/QueuePurge'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueueDetail'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/queues/{name}/delete:
    post:
      operationId: deleteQueue
      tags: [Embedded queues]
      summary: Delete the queue or one of its readers.
      description: Returns the queue as it was before.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The queue's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/QueueDelete'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueueDetail'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/cluster/settings:
    get:
      operationId: getSettings
      tags: [Cluster administration]
      summary: Get the cluster settings and the node files' values, without passwords.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterSettings'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: setProfile
      tags: [Cluster administration]
      summary: Change the timing profile.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ClusterChange'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterSettings'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/cluster/settings/values:
    post:
      operationId: editSettings
      tags: [Cluster administration]
      summary: Set or unset cluster settings.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SettingsEdit'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterSettings'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/cluster/upgrade/finish:
    post:
      operationId: finishUpgrade
      tags: [Cluster administration]
      summary: Finish an upgrade.
      description: Raises the ledger's version once every node supports it. The previous release can then no longer run in the cluster.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/FinishedUpgrade'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/adapter-versions:
    get:
      operationId: listAdapterVersions
      tags: [Cluster administration]
      summary: List the cluster's adapter binaries, with the nodes that have them and the applications that use them.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/AdapterVersion'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/adapter-versions/push:
    post:
      operationId: pushAdapter
      tags: [Cluster administration]
      summary: Store an adapter binary on every member of its platform.
      description: Send the file as `application/octet-stream`, with a `Content-Length` of at most 512 MiB. Check `missing` in the response.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: sha256
          in: query
          description: The file's checksum. Required.
          schema: {type: string}
        - name: file
          in: query
          description: The file's name, for the audit trail.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AdapterVersion'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/notify/test:
    post:
      operationId: testNotification
      tags: [Cluster administration]
      summary: Send a test notification from this node.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/NotifyResult'}
                type: array
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/applications/{name}/notify/test:
    post:
      operationId: testApplicationNotification
      tags: [Cluster administration]
      summary: Send a test notification from this node to an application's recipients.
      x-required-role: operator
      security:
        - token: [operator]
        - certificate: [operator]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The application's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/NotifyResult'}
                type: array
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/secrets:
    get:
      operationId: listSecrets
      tags: [Cluster administration]
      summary: List the names of the secrets and what uses them.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/Secret'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/secrets/{name}:
    post:
      operationId: setSecret
      tags: [Cluster administration]
      summary: Create or update a secret.
      description: Without the admin role, the caller needs the right to deploy an application that has the grant `set-secret:NAME`.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The secret's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SecretValue'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                properties: {}
                type: object
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/secrets/{name}/remove:
    post:
      operationId: removeSecret
      tags: [Cluster administration]
      summary: Delete an unused secret.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The secret's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                properties: {}
                type: object
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/secret-key/rotate:
    post:
      operationId: rotateSecretKey
      tags: [Cluster administration]
      summary: Re-encrypt all secrets with a new key.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                properties: {}
                type: object
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/secret-export:
    post:
      operationId: exportSecrets
      tags: [Cluster administration]
      summary: Download all secrets, encrypted with a passphrase.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/BackupRequest'}
      responses:
        "200":
          description: Success.
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/backup:
    post:
      operationId: createBackup
      tags: [Cluster administration]
      summary: Download a backup, encrypted with a passphrase. The trailer Fairlead-Backup reports whether it is incomplete.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/BackupRequest'}
      responses:
        "200":
          description: Success.
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
            multipart/form-data:
              schema:
                type: string
                format: binary
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/tokens:
    get:
      operationId: listTokens
      tags: [Cluster administration]
      summary: List the tokens and client certificates, without their secrets.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                items: {$ref: '#/components/schemas/Token'}
                type: array
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/tokens/{name}:
    post:
      operationId: createToken
      tags: [Cluster administration]
      summary: Create a token or client certificate.
      description: The secret is returned only once.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The token's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TokenRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CreatedToken'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/tokens/{name}/remove:
    post:
      operationId: revokeToken
      tags: [Cluster administration]
      summary: Revoke a token or client certificate.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The token's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                properties: {}
                type: object
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/applications/{name}/grants:
    get:
      operationId: getGrants
      tags: [Cluster administration]
      summary: List the resources that an application may use.
      x-required-role: viewer
      security:
        - token: [viewer]
        - certificate: [viewer]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The application's name.
          schema: {type: string}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Grants'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "503": {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: editGrants
      tags: [Cluster administration]
      summary: Grant resources to an application, or revoke them.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - name: name
          in: path
          required: true
          description: The application's name.
          schema: {type: string}
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/GrantsEdit'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Grants'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "404": {$ref: '#/components/responses/NotFound'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/join-tokens:
    post:
      operationId: createJoinToken
      tags: [Cluster administration]
      summary: Create a single-use join token.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/JoinTokenRequest'}
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/JoinToken'}
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "422": {$ref: '#/components/responses/Invalid'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
  /v1/credentials/rotate:
    post:
      operationId: rotateCredentials
      tags: [Cluster administration]
      summary: Replace the CA, the node certificates and the gossip key.
      x-required-role: admin
      security:
        - token: [admin]
        - certificate: [admin]
        - {}
      parameters:
        - {$ref: '#/components/parameters/timeout'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              properties: {}
              additionalProperties: false
              type: object
      responses:
        "200":
          description: Success.
          headers:
            Fairlead-No-Quorum: {$ref: '#/components/headers/Fairlead-No-Quorum'}
          content:
            application/json:
              schema:
                properties: {}
                type: object
        "400": {$ref: '#/components/responses/BadRequest'}
        "401": {$ref: '#/components/responses/Unauthorized'}
        "403": {$ref: '#/components/responses/Forbidden'}
        "409": {$ref: '#/components/responses/Conflict'}
        "503": {$ref: '#/components/responses/Unavailable'}
        "504": {$ref: '#/components/responses/TimedOut'}
        default: {$ref: '#/components/responses/Problem'}
components:
  securitySchemes:
    certificate:
      type: mutualTLS
      description: A client certificate issued by the cluster.
    token:
      type: http
      scheme: bearer
      description: A token from `fairlead token create`, or an OpenID Connect ID token. Requires TLS from other machines.
  parameters:
    timeout:
      name: timeout
      in: query
      description: How long to wait for a leader and for the command's effect, such as `90s`. The maximum is `1h`.
      schema:
        type: string
        default: 3m
  headers:
    Fairlead-No-Quorum:
      description: Set on a JSON response if the node has no quorum. The response may be stale.
      schema: {type: boolean}
  responses:
    BadRequest:
      description: The request is malformed.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Conflict:
      description: The request is not possible in the current state.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Forbidden:
      description: The caller's role or scope does not allow the request.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Invalid:
      description: Validation failed and nothing changed. `findings` lists the errors.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    NotFound:
      description: The object does not exist.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Problem:
      description: Another error, such as 413 (body too large), 415 (body not JSON), 429 (too many streams) or 500 (see the node's log).
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    TimedOut:
      description: The request timed out. A command may still take effect.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Unauthorized:
      description: Credentials are missing or invalid.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Unavailable:
      description: There is no quorum or leader, or a node is unavailable. A command may still take effect.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
  schemas:
    AcknowledgeRequest:
      properties:
        kind:
          type: string
          description: '`kind` is location, port, node or cluster.'
        name:
          type: string
          description: '`name` is not needed for the cluster.'
      additionalProperties: false
      type: object
      description: AcknowledgeRequest names the object whose alerts about past events are acknowledged.
    Adapter:
      properties:
        name: {type: string}
        version: {type: string}
        summary: {type: string}
        path: {type: string}
        sha256: {type: string}
        error:
          type: string
          description: '`error` explains why the file cannot be used. The other fields are then empty.'
        receive: {$ref: '#/components/schemas/AdapterSide'}
        send: {$ref: '#/components/schemas/AdapterSide'}
        steps:
          $ref: '#/components/schemas/AdapterSteps'
          description: '`steps` lists the processing steps that the binary provides.'
      type: object
      required: [name, version, summary, path, sha256]
      description: Adapter describes an adapter in this node's directories.
    AdapterGap:
      properties:
        node: {type: string}
        state:
          type: string
          description: '`state` is fetching, failed or disallowed. A node keeps retrying after a failure.'
        reason: {type: string}
      type: object
      required: [node, state, reason]
      description: AdapterGap explains why a node lacks a binary.
    AdapterSide:
      properties:
        schema:
          type: object
          title: JSON value
          description: '`schema` is the JSON schema of the endpoint''s properties, exactly as the adapter provides it, so that the display order of properties is preserved.'
        exclusive:
          type: boolean
          description: '`exclusive` is true if only one node may receive at a time, so the host must be clustered unless the schema declares a condition for competing consumers.'
        probes:
          type: boolean
          description: '`probes` is true if the send side can check whether a message has already arrived.'
      type: object
      required: [schema]
      description: AdapterSide describes an adapter's receive side or send side.
    AdapterStatus:
      properties:
        name: {type: string}
        version: {type: string}
        needs_pin:
          type: boolean
          description: '`needs_pin` is true if the binary runs only for deployments that pin it.'
        pending:
          type: boolean
          description: '`pending` is true if the node has not loaded the adapter yet, so that its version is empty.'
      type: object
      required: [name, version]
      description: AdapterStatus describes an adapter on a node.
    AdapterStep:
      properties:
        name: {type: string}
        summary: {type: string}
        schema:
          type: object
          title: JSON value
          description: '`schema` is the JSON schema of the step''s settings, exactly as the plugin provides it.'
        context:
          items: {type: string}
          type: array
          description: '`context` lists the properties that the step sets. A name that ends in a dot is a prefix.'
        splits:
          type: boolean
          description: '`splits` is true if the step always splits messages, so that send ports cannot use it.'
      type: object
      required: [name, summary, schema]
      description: AdapterStep describes a processing step that a plugin provides.
    AdapterSteps:
      items: {$ref: '#/components/schemas/AdapterStep'}
      type: array
      description: AdapterSteps lists the steps of a plugin.
    AdapterVersion:
      properties:
        name: {type: string}
        version:
          type: string
          description: '`version` is empty for a pinned binary that the cluster has never had.'
        sha256: {type: string}
        platform:
          type: string
          description: '`platform` is the OS and architecture, such as linux/amd64. It is unix for a pushed script.'
        installed:
          type: boolean
          description: '`installed` is true if a member runs this binary for deployments without a pin.'
        pushed:
          type: string
          format: date-time
          description: '`pushed` is the time of the latest push, if there was one.'
        used_by:
          items: {type: string}
          type: array
          description: '`used_by` lists the applications whose current deployment uses the binary.'
        nodes:
          items: {type: string}
          type: array
          description: '`nodes` lists the running members that have it.'
        missing:
          items: {$ref: '#/components/schemas/AdapterGap'}
          type: array
          description: '`missing` lists the running members that should have it, but do not.'
      type: object
      required: [name, version, sha256, platform, installed, used_by, nodes]
      description: AdapterVersion is one binary of an adapter, anywhere in the cluster.
    AddressStatus:
      properties:
        address: {type: string}
        interface:
          type: string
          description: '`interface` is the owner''s network interface, if it is known.'
        state:
          type: string
          description: '`state` is up, waiting, failed, or down if no node runs the group.'
        reason:
          type: string
          description: '`reason` explains the states waiting and failed.'
      type: object
      required: [address, state]
      description: AddressStatus describes a floating IP address.
    Application:
      properties:
        name: {type: string}
        version:
          type: integer
          format: int64
        at:
          type: string
          format: date-time
        by: {type: string}
        commit: {type: string}
        note: {type: string}
        hosts:
          type: integer
          description: '`hosts` is the number of hosts.'
        locations:
          type: integer
          description: '`locations` is the number of receive locations.'
        ports:
          type: integer
          description: '`ports` is the number of send ports.'
      type: object
      required: [name, version, at, hosts, locations, ports]
      description: Application describes an application and its current deployment.
    Attempt:
      properties:
        at:
          type: string
          format: date-time
        port: {type: string}
        error: {type: string}
      type: object
      required: [at, port, error]
      description: Attempt is a failed send attempt.
    Attention:
      properties:
        key:
          type: string
          description: '`key` identifies the alert and does not change while the condition lasts, even if `type` does.'
        kind:
          type: string
          description: '`kind` is cluster, node, application, host, location or port. `name` is the name of that object.'
        name:
          type: string
          description: '`kind` is cluster, node, application, host, location or port. `name` is the name of that object.'
        applications:
          $ref: '#/components/schemas/Audience'
          description: '`applications` lists the applications that the alert concerns. "*" stands for all. It is absent if the alert is only for the cluster''s operators.'
        last_failure:
          type: string
          format: date-time
          description: '`last_failure` is the time of the newest failure in an alert that counts failures, such as suspended messages. A later time than before means that something new has failed.'
        event_at:
          type: string
          format: date-time
          description: '`event_at` is set if the alert reports past events, which an operator can acknowledge. It is the time of the latest.'
        text:
          type: string
          description: '`text` is the whole alert on one line: `title`, `cause`, `action` and `order`.'
        order:
          type: string
          description: '`order` is the command that resolves the alert or shows details. It is empty if no command helps.'
        since:
          type: string
          format: date-time
        planned:
          type: boolean
          description: '`planned` is true if an operator caused the condition, and it has not lasted too long. Such alerts send no notification.'
        muted:
          $ref: '#/components/schemas/Mute'
          description: '`muted` is the mute that covers the alert, if any. A muted alert sends no notification.'
        caused_by:
          type: string
          description: '`caused_by` is the key of the outage that explains this alert, if any. That outage''s alert mentions this one, which is not displayed or sent by itself.'
        type:
          type: string
          description: '`type` names the condition, such as "node-dead". docs/reference/alerts.md has an entry for each type.'
        severity:
          type: string
          description: '`severity` is critical, warning or info. An info alert needs no action, and sends no notification.'
        description:
          type: string
          description: '`description` is the deployment''s note for operators about the location or port.'
        title:
          type: string
          description: '`title` says briefly what is wrong, such as "node node-b is dead".'
        cause:
          type: string
          description: '`cause` explains why, or gives details. It may be empty.'
        action:
          type: string
          description: '`action` says what to do. If `order` is set, `action` introduces it and can be followed by a colon.'
      type: object
      required: [key, kind, name, text, order, planned]
      description: 'Attention is an alert: a condition that an operator needs to know about.'
    Audience:
      items: {type: string}
      type: array
      description: Audience is the sorted list of applications that an alert concerns.
    BackupRequest:
      properties:
        passphrase: {type: string}
        no_journal:
          type: boolean
          description: '`no_journal` leaves the journal, with its receipts and events, out of a backup.'
        multipart:
          type: boolean
          description: '`multipart` asks for a backup as multipart/form-data, for clients that cannot read a trailer. The part "backup" has the file, and the part "report" what the trailer would have.'
      additionalProperties: false
      type: object
      required: [passphrase]
      description: BackupRequest is the body of POST /v1/backup and POST /v1/secret-export. The response is the encrypted file.
    Batch:
      properties:
        id:
          type: string
          description: '`id` is also the key of the message that delivers the batch.'
        port: {type: string}
        group:
          type: string
          description: '`group` is the value of the port''s group_by property.'
        messages: {type: integer}
        bytes:
          type: integer
          format: int64
          description: '`bytes` is the size before any compression or steps.'
        opened:
          type: string
          format: date-time
        due:
          type: string
          format: date-time
          description: '`due` is when the batch closes, unless it fills up first.'
        closed:
          type: string
          format: date-time
          description: '`closed` is omitted while the batch is open.'
        reason:
          type: string
          description: '`reason` is what closed the batch: count, size, time, operator, limit or restore.'
      type: object
      required: [id, port, messages, bytes, opened, due]
      description: Batch is a send port's batch that has not been delivered yet.
    BatchClose:
      properties:
        id:
          type: string
          description: '`id` is one open batch. By default, up to 1000 open batches of the port are closed.'
      additionalProperties: false
      type: object
      description: BatchClose selects the batches to close.
    BatchList:
      properties:
        batches:
          items: {$ref: '#/components/schemas/Batch'}
          type: array
          description: '`batches` has at most 1000 entries.'
        omitted:
          type: integer
          description: '`omitted` is the number of further batches.'
      type: object
      required: [batches]
      description: BatchList lists undelivered batches by port, oldest first.
    BrokerBacklog:
      properties:
        count: {type: integer}
        only_unfetched:
          type: boolean
          description: '`only_unfetched` is true if `count` omits the messages in flight.'
        since:
          type: string
          format: date-time
          description: '`since` is an estimate of when the oldest message arrived.'
      type: object
      required: [count]
      description: BrokerBacklog is a broker's count of the messages that a location has yet to settle.
    Cause:
      properties:
        id:
          type: string
          description: '`id` selects the messages, as `MessageFilter.cause`.'
        code:
          type: string
          description: '`code` and `subject` are the messages'' ReasonCode and ReasonSubject.'
        subject:
          type: string
          description: '`code` and `subject` are the messages'' ReasonCode and ReasonSubject.'
        messages: {type: integer}
        resumable:
          type: integer
          description: '`resumable` omits the messages whose location is no longer deployed.'
        overtaken:
          type: integer
          description: '`overtaken` is the number of messages that may overwrite a newer version of their record.'
        locations:
          items: {type: string}
          type: array
        reason:
          type: string
          description: '`reason` is that of the latest message.'
        distinct_reasons:
          type: integer
          description: '`distinct_reasons` is the number of different error texts, and `reasons` has the five most frequent.'
        reasons:
          items: {$ref: '#/components/schemas/ReasonCount'}
          type: array
          description: '`distinct_reasons` is the number of different error texts, and `reasons` has the five most frequent.'
        first:
          type: string
          format: date-time
          description: '`first` and `last` are the times of the oldest and the latest suspension.'
        last:
          type: string
          format: date-time
          description: '`first` and `last` are the times of the oldest and the latest suspension.'
      type: object
      required: [id, code, messages, resumable, locations, reason, distinct_reasons, reasons, first, last]
      description: Cause describes the suspended messages that have the same `Message.cause`.
    CauseList:
      properties:
        causes:
          items: {$ref: '#/components/schemas/Cause'}
          type: array
          description: '`causes` has the cause with the most messages first.'
        truncated:
          type: boolean
          description: '`truncated` is true if more than 10000 messages match. The oldest 10000 are then counted.'
      type: object
      required: [causes, truncated]
      description: CauseList groups suspended messages by their cause.
    Checksum:
      properties:
        size:
          type: integer
          format: int64
          description: '`size` is in bytes.'
        sha256:
          type: string
          description: '`sha256` is in hexadecimal. It is omitted if the adapter that read the content did not compute it.'
      type: object
      required: [size]
      description: Checksum identifies content.
    Clone:
      properties:
        name: {type: string}
        addresses:
          items: {type: string}
          type: array
          maxItems: 2
          minItems: 2
          description: '`addresses` are their gossip addresses, sorted.'
      type: object
      required: [name, addresses]
      description: Clone describes two running nodes that have the same name.
    ClusterChange:
      properties:
        profile:
          type: string
          description: '`profile` is fast, local, lan or wan.'
      additionalProperties: false
      type: object
      required: [profile]
      description: ClusterChange is the body of POST /v1/cluster/settings.
    ClusterSettings:
      properties:
        profile:
          type: string
          description: '`profile` selects the lease, ledger and gossip timeouts: fast, local, lan or wan.'
        lease_ms:
          type: integer
          format: int64
          description: '`lease_ms` is the current lease duration. `profile_lease_ms` is the duration once all nodes use the profile.'
        profile_lease_ms:
          type: integer
          format: int64
          description: '`lease_ms` is the current lease duration. `profile_lease_ms` is the duration once all nodes use the profile.'
        nodes:
          items: {$ref: '#/components/schemas/NodeSettings'}
          type: array
        values:
          items: {$ref: '#/components/schemas/Setting'}
          type: array
          description: '`values` has the settings that override node files, and the node files'' own values.'
        warnings:
          items: {type: string}
          type: array
      type: object
      required: [profile, lease_ms, profile_lease_ms, nodes]
      description: ClusterSettings holds the cluster-wide settings, and shows which nodes have applied them.
    ClusterStatus:
      properties:
        name: {type: string}
        leader: {type: string}
        quorum: {type: boolean}
        deployment:
          type: integer
          format: int64
          description: '`deployment` is the version of the current deployment.'
        id:
          type: string
          description: '`id` is assigned once, when the cluster is bootstrapped. It is empty until then.'
        quorum_text:
          type: string
          description: '`quorum_text` explains why there is no quorum. It is empty while `quorum` is true.'
        last_lease:
          type: string
          format: date-time
          description: '`last_lease` is the latest time at which this node knows of a quorum. It is set only while `quorum` is false.'
        refused:
          type: boolean
          description: '`refused` is true if this node has no quorum because the other nodes reject its certificate, or it rejects theirs.'
        rehearsal:
          type: boolean
          description: '`rehearsal` is true for an isolated copy from `fairlead restore --rehearsal`, which starts no endpoints.'
        findings:
          items: {type: string}
          type: array
          description: '`findings` are validation errors in the running deployment, which an earlier version accepted. A new deployment with the same errors would be rejected.'
        voters:
          items: {type: string}
          type: array
          description: '`voters` are the names of the nodes that count toward quorum.'
        clones:
          items: {$ref: '#/components/schemas/Clone'}
          type: array
          description: '`clones` are the node names that are in use twice.'
        absent_nodes:
          items: {type: string}
          type: array
          description: '`absent_nodes` are the nodes that were admitted to the cluster but have never connected.'
        expiring_tokens:
          items: {$ref: '#/components/schemas/ExpiringToken'}
          type: array
          description: '`expiring_tokens` are the tokens and client certificates that are in use, and expire soon or have expired.'
        upgrade_finishes:
          type: string
          format: date-time
          description: '`upgrade_finishes` is when an unfinished upgrade finishes by itself. Until then, the previous release can be put back. It is set only while every node runs the new release.'
      type: object
      required: [name, leader, quorum, deployment, id, quorum_text, voters]
      description: ClusterStatus describes the cluster's quorum and current deployment.
    CommandReply:
      properties:
        done:
          type: integer
          description: '`done` is the number of messages that the command was applied to.'
        skipped:
          items: {$ref: '#/components/schemas/SkippedMessage'}
          type: array
          description: '`skipped` lists the messages that it was not applied to.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` name the ports that may already have a discarded or redirected message, and the resumed messages that a newer version has overtaken.'
      type: object
      required: [done, skipped]
      description: CommandReply is the result of a MessageCommand.
    Copy:
      properties:
        id: {type: string}
        corrected: {type: boolean}
        by:
          type: string
          description: '`by` is the user who has created it; empty if that is not recorded.'
        status:
          type: string
          description: '`status` is its outcome, or its state until it has one; empty if it has no history.'
      type: object
      required: [id]
      description: Copy is a message that was created by resending or correcting another.
    Counter:
      properties:
        name: {type: string}
        per:
          type: string
          description: '`per` is the template of the keys. It is empty for a counter with one sequence.'
        max:
          type: integer
          format: int64
        wrap: {type: boolean}
        keys:
          type: integer
          description: '`keys` is the number of sequences.'
        next:
          type: integer
          format: int64
          description: '`next` is the highest next number of any sequence. It is above `max` if that sequence is used up.'
        hold:
          type: string
          description: '`hold` is the reason why the counter waits for an operator, if it does.'
        removed:
          type: boolean
          description: '`removed` is true if the counter is no longer deployed.'
        sequences:
          items: {$ref: '#/components/schemas/Sequence'}
          type: array
      type: object
      required: [name, max, keys, next, sequences]
      description: Counter is a counter with its sequences, sorted by key.
    CounterForget:
      properties:
        key:
          type: string
          description: '`key` is one sequence. Without it, the whole counter is deleted, which must no longer be deployed.'
      additionalProperties: false
      type: object
      description: CounterForget selects the sequences to delete.
    CounterList:
      properties:
        counters:
          items: {$ref: '#/components/schemas/CounterStatus'}
          type: array
      type: object
      required: [counters]
      description: CounterList lists counters.
    CounterSet:
      properties:
        key:
          type: string
          description: '`key` is required if the counter has a per setting.'
        next:
          type: integer
          format: int64
        force:
          type: boolean
          description: '`force` allows a number below the current one, which may repeat numbers.'
      additionalProperties: false
      type: object
      description: CounterSet sets the next number of a sequence.
    CounterStatus:
      properties:
        name: {type: string}
        per:
          type: string
          description: '`per` is the template of the keys. It is empty for a counter with one sequence.'
        max:
          type: integer
          format: int64
        wrap: {type: boolean}
        keys:
          type: integer
          description: '`keys` is the number of sequences.'
        next:
          type: integer
          format: int64
          description: '`next` is the highest next number of any sequence. It is above `max` if that sequence is used up.'
        hold:
          type: string
          description: '`hold` is the reason why the counter waits for an operator, if it does.'
        removed:
          type: boolean
          description: '`removed` is true if the counter is no longer deployed.'
      type: object
      required: [name, max, keys, next]
      description: CounterStatus summarizes a counter.
    Coverage:
      properties:
        complete:
          type: boolean
          description: '`complete` is true if the answer covers the whole selection.'
        since:
          type: string
          format: date-time
          description: '`since` is where the history begins. It is omitted if nothing has ever been removed from it.'
        missing_nodes:
          items: {type: string}
          type: array
          description: '`missing_nodes` are the nodes whose history for the period is unavailable, wholly or in part.'
        gaps:
          items: {type: string}
          type: array
          description: '`gaps` describes everything that the answer lacks, for display. It is empty if `complete` is true.'
        notes:
          items: {type: string}
          type: array
          description: '`notes` has further details, for display. They do not make the answer incomplete.'
      type: object
      required: [complete]
      description: Coverage says whether an answer from the message history can lack messages, and why.
    CreatedToken:
      properties:
        name: {type: string}
        role: {type: string}
        hosts:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. If all are empty, there is no limit.'
        groups:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. If all are empty, there is no limit.'
        locations:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. If all are empty, there is no limit.'
        queues:
          items: {type: string}
          type: array
          description: '`queues` lists the queues that an application may use: QUEUE, QUEUE:put or QUEUE:get.'
        applications:
          items: {type: string}
          type: array
          description: '`applications` lists the rights of the role limited: NAME:view, NAME:operate or NAME:deploy.'
        made:
          type: string
          format: date-time
        expires:
          type: string
          format: date-time
          description: '`expires` is absent if the token does not expire.'
        certificate:
          type: boolean
          description: '`certificate` is true if the client authenticates with a certificate instead of a secret.'
        secret:
          type: string
          description: '`secret` goes into the header "Authorization: Bearer SECRET". Empty for a certificate.'
        pem:
          type: string
          description: '`pem` holds the client certificate, followed by the CA certificates for verifying the nodes.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` name the applications in the token''s rights that are not deployed.'
      type: object
      required: [name, role, hosts, made, secret]
      description: NewToken is a token with its secret or certificate.
    DataDir:
      properties:
        path: {type: string}
        free_bytes:
          type: integer
          format: int64
          description: '`free_bytes` and `total_bytes` describe its file system; `total_bytes` is 0 if they are unknown.'
        total_bytes:
          type: integer
          format: int64
          description: '`free_bytes` and `total_bytes` describe its file system; `total_bytes` is 0 if they are unknown.'
        write_error:
          type: string
          description: '`write_error` is the error of the latest test write.'
        slow_write_ms:
          type: integer
          format: int64
          description: '`slow_write_ms` is the average duration of the ledger''s recent slow writes. It is 0 unless the disk is too slow for the cluster''s profile.'
        copy:
          $ref: '#/components/schemas/DataDirCopy'
          description: '`copy` is set if the ledger''s directory was copied into place.'
      type: object
      required: [path, free_bytes, total_bytes]
      description: DataDir describes a node's data directory.
    DataDirCopy:
      properties:
        last_used:
          type: string
          format: date-time
          description: '`last_used` is when a node last ran on the original before it was copied.'
        found:
          type: string
          format: date-time
          description: '`found` is when the node first started on the copy.'
        alert:
          type: boolean
          description: '`alert` means that the cluster as a whole may have gone back to that time, and that no operator has acknowledged it. The other nodes bring a single outdated node up to date.'
      type: object
      required: [last_used, found, alert]
      description: DataDirCopy describes a ledger directory that was copied into place.
    DeliveryReceipt:
      properties:
        at:
          type: string
          format: date-time
          description: '`at` is when the delivery was confirmed, and `node` is the node that made it.'
        node:
          type: string
          description: '`at` is when the delivery was confirmed, and `node` is the node that made it.'
        deployment:
          type: integer
          format: int64
          description: '`deployment` is the version of the deployment that configured the port.'
        address:
          type: string
          description: '`address` is the server, URL, queue or recipient that got the message, if the adapter reports it.'
        name:
          type: string
          description: '`name` is the final name at the destination, such as a file''s path.'
        answer:
          type: string
          description: '`answer` is what the destination answered, such as a status, a queue ID or a stream sequence.'
        parts:
          items: {$ref: '#/components/schemas/Checksum'}
          type: array
          description: '`parts` describes the bytes that the adapter was given, after all steps: first the body, and then up to 31 attachments.'
        response:
          $ref: '#/components/schemas/Checksum'
          description: '`response` describes the body of the response to a call.'
        evidence:
          type: string
          description: '`evidence` is answered, probed, inferred or batched.'
        repeat:
          type: boolean
          description: '`repeat` means that the destination may also have the message from an earlier attempt.'
      type: object
      description: DeliveryReceipt records one delivery to a send port. An old receipt may have only the time, node and name.
    DependencyStatus:
      properties:
        name:
          type: string
          description: '`name` is the kind and the target, such as "mount /mnt/edi".'
        node: {type: string}
        state:
          type: string
          description: '`state` is met, failed, or pending until the node has a result.'
        error:
          type: string
          description: '`error` is why the dependency failed.'
        since:
          type: string
          format: date-time
          description: '`since` is when the dependency was met or failed.'
      type: object
      required: [name, node, state]
      description: DependencyStatus is the state of one of a host's dependencies on one node.
    DeployReply:
      properties:
        version:
          type: integer
          format: int64
        warnings:
          items: {type: string}
          type: array
        changed:
          type: boolean
          description: '`changed` is false if this deployment is already running.'
        effects:
          items: {type: string}
          type: array
          description: '`effects` describe how the change affects tracked items, one sentence each.'
        differences:
          items: {type: string}
          type: array
          description: '`differences` list the changes from the previous deployment, one line each. Indented lines are the line diff of the change above them.'
        pending:
          items: {type: string}
          type: array
          description: '`pending` lists the parts of the deployment that are not applied yet, with the node and the reason, one sentence each. It is empty once every node has applied the deployment.'
        application:
          type: string
          description: '`application` is absent for the default application.'
        removals:
          items: {type: string}
          type: array
          description: '`removals` lists the receive locations and send ports that the deployment removes.'
      type: object
      required: [version, warnings, changed, effects, differences, pending]
      description: DeployReply describes an accepted deployment.
    DeployRequest:
      properties:
        name:
          type: string
          description: '`name` is the file name (default deployment.yaml). Its extension selects the format.'
        source:
          type: string
          description: '`source` is the text of the file, at most 1 MiB.'
        dry_run:
          type: boolean
          description: '`dry_run` validates the file and reports its effects without deploying it.'
        base:
          type: integer
          format: int64
          description: '`base` is the version that `source` was edited from, or 0 if nothing was deployed. If it is set and the application has changed since, the request fails with a conflict.'
        files:
          $ref: '#/components/schemas/StepFiles'
          description: '`files` holds the files that steps list, at most 12 MiB in total. If it is absent and `base` is set, the files of that version are used.'
        application:
          type: string
          description: '`application`, if set, must be the application that `source` names.'
        commit:
          type: string
          description: '`commit` is the revision of the files, for the history. At most 100 bytes.'
        note:
          type: string
          description: '`note` is the reason for the change, for the history. At most 1,000 bytes.'
        allow_unused_routes:
          type: boolean
          description: '`allow_unused_routes` accepts routes that can never apply, with a warning. The command line sets it if only --set or --values has made them unused.'
      additionalProperties: false
      type: object
      required: [source]
      description: DeployRequest is the body of POST /v1/deployments.
    DeployedConfiguration:
      properties:
        version:
          type: integer
          format: int64
          description: '`version` is 0 if nothing is deployed.'
        deployment:
          type: object
          title: JSON value
          description: '`deployment` has the keys of a deployment file, with their defaults. Secret values are replaced by three asterisks.'
        queues:
          items: {$ref: '#/components/schemas/QueueUse'}
          type: array
          description: '`queues` lists the embedded queues that the deployment uses, sorted by name.'
      type: object
      required: [version, deployment, queues]
      description: Configuration is the current deployment in effect, without secrets.
    Deployment:
      properties:
        version:
          type: integer
          format: int64
        name:
          type: string
          description: '`name` is the file name as submitted.'
        at:
          type: string
          format: date-time
        by:
          type: string
          description: '`by` identifies who deployed and from where, such as "root on node-a". It is empty if unknown.'
        rollback_to:
          type: integer
          format: int64
          description: '`rollback_to` is the version that this deployment restored, if it was a rollback.'
        application:
          type: string
          description: '`application` is absent for the default application.'
        commit:
          type: string
          description: '`commit` is the revision of the files, if the user gave one.'
        note:
          type: string
          description: '`note` is the reason for the change, if the user gave one.'
        removed:
          type: boolean
          description: '`removed` is true if this deployment removed the application.'
      type: object
      required: [version, name, at]
      description: Deployment is one version of the deployed configuration.
    DeploymentFile:
      properties:
        version:
          type: integer
          format: int64
        name:
          type: string
          description: '`name` is the file name as submitted.'
        at:
          type: string
          format: date-time
        by:
          type: string
          description: '`by` identifies who deployed and from where, such as "root on node-a". It is empty if unknown.'
        rollback_to:
          type: integer
          format: int64
          description: '`rollback_to` is the version that this deployment restored, if it was a rollback.'
        application:
          type: string
          description: '`application` is absent for the default application.'
        commit:
          type: string
          description: '`commit` is the revision of the files, if the user gave one.'
        note:
          type: string
          description: '`note` is the reason for the change, if the user gave one.'
        removed:
          type: boolean
          description: '`removed` is true if this deployment removed the application.'
        source: {type: string}
        files:
          $ref: '#/components/schemas/StepFiles'
          description: '`files` holds the files that the deployment''s steps list. a pointer, to stay comparable'
      type: object
      required: [version, name, at, source]
      description: DeploymentFile is a deployment with its original file content.
    Draft:
      properties:
        name:
          type: string
          description: '`name` differs from the request''s if a change converted the file from JSON or TOML to YAML.'
        source: {type: string}
        content:
          title: JSON value
          description: '`content` is the file''s content as JSON, without defaults.'
        entry:
          type: string
          description: '`entry` is the entry that the request asked to show. `entry_line` is where it starts in `source`, or 0 if `source` has it in another form.'
        entry_line:
          type: integer
          description: '`entry` is the entry that the request asked to show. `entry_line` is where it starts in `source`, or 0 if `source` has it in another form.'
      type: object
      required: [name, source, content, entry, entry_line]
      description: Draft is an edited deployment file. It has not been validated.
    DraftChange:
      properties:
        path:
          items: {type: string}
          type: array
          description: '`path` has keys and list indexes. The index after a list''s last item appends.'
        value: {title: JSON value}
        yaml:
          type: string
          description: '`yaml` is a mapping that is inserted with its comments.'
        move_up:
          type: boolean
          description: '`move_up` exchanges a list''s item with the one before it, and their comments with them.'
      additionalProperties: false
      type: object
      description: DraftChange sets the value at a path, or removes it if it has only a path.
    DraftRequest:
      properties:
        name:
          type: string
          description: '`name` is the file''s name, whose extension selects the format. `source` may be empty.'
        source:
          type: string
          description: '`name` is the file''s name, whose extension selects the format. `source` may be empty.'
        changes:
          items: {$ref: '#/components/schemas/DraftChange'}
          type: array
          description: '`changes` are applied in order.'
        show:
          items: {type: string}
          type: array
          description: '`show` is the path of an entry to return as YAML, such as ["send_ports", "erp"].'
      additionalProperties: false
      type: object
      description: DraftRequest is the body of POST /v1/drafts/edit. A draft is a deployment file that the client keeps; the node stores nothing.
    DraftTest:
      properties:
        node:
          type: string
          description: '`node` is the node that connected.'
        problem:
          type: string
          description: '`problem` is empty if the test found no error.'
        warnings:
          items: {type: string}
          type: array
        steps:
          items: {type: string}
          type: array
          description: '`steps` lists the completed checks and the skipped ones.'
      type: object
      required: [node]
      description: DraftTest is the result of connecting to an endpoint of a draft.
    DraftTestRequest:
      properties:
        name: {type: string}
        source: {type: string}
        location:
          type: string
          description: Exactly one of `location` and `port` names the endpoint.
        port:
          type: string
          description: Exactly one of `location` and `port` names the endpoint.
      additionalProperties: false
      type: object
      description: DraftTestRequest is the body of POST /v1/drafts/test. Only the tested endpoint must be valid.
    Drill:
      properties:
        host: {type: string}
        passed: {type: boolean}
        summary:
          type: string
          description: '`summary` is the result in one line.'
        recorded:
          type: boolean
          description: '`recorded` is false if the drill left no event and neither raised nor cleared an alert, because no node could be checked.'
        nodes:
          items: {$ref: '#/components/schemas/DrillNode'}
          type: array
        moves:
          items: {$ref: '#/components/schemas/DrillMove'}
          type: array
      type: object
      required: [host, passed, summary, recorded, nodes, moves]
      description: Drill is the result of a failover drill.
    DrillEndpoint:
      properties:
        kind:
          type: string
          description: '`kind` is location or port.'
        name: {type: string}
        problem:
          type: string
          description: '`problem` is empty if the check passed.'
        warnings:
          items: {type: string}
          type: array
      type: object
      required: [kind, name]
      description: DrillEndpoint is the result of connecting to one endpoint.
    DrillMove:
      properties:
        from: {type: string}
        to: {type: string}
        gap_ms:
          type: integer
          format: int64
          description: '`gap_ms` is the time from the request to move until the hosts ran on the new node.'
        problem:
          type: string
          description: '`problem` is empty if the move completed.'
      type: object
      required: [from, to, gap_ms]
      description: DrillMove is one move of a drill.
    DrillNode:
      properties:
        node: {type: string}
        result:
          type: string
          description: '`result` is `passed`, `failed` or `skipped`.'
        reason:
          type: string
          description: '`reason` says why the node was skipped, or why it failed before checking any endpoint.'
        endpoints:
          items: {$ref: '#/components/schemas/DrillEndpoint'}
          type: array
      type: object
      required: [node, result, endpoints]
      description: DrillNode is the result on one possible successor.
    DrillRequest:
      properties:
        move:
          type: boolean
          description: '`move` also moves the host''s group to its successor and back, if the checks pass.'
      additionalProperties: false
      type: object
      description: DrillRequest is the body of POST /v1/hosts/{name}/drill.
    EraseCandidate:
      properties:
        id: {type: string}
        location: {type: string}
        name: {type: string}
        state: {type: string}
        received:
          type: string
          format: date-time
          description: '`received` is when the item was read; absent if that is unknown.'
        matched:
          items: {$ref: '#/components/schemas/Match'}
          type: array
          description: '`matched` has the values that match the filter''s text and search.'
      type: object
      required: [id, location, name, state]
      description: EraseCandidate is a message in an ErasePreview.
    ErasePreview:
      properties:
        messages:
          items: {$ref: '#/components/schemas/EraseCandidate'}
          type: array
          description: '`messages` are the finished matches, newest first.'
        related:
          type: integer
          description: '`related` counts the messages that are erased with them: their parts, responses, resent copies and interrupted attempts, and the messages whose content includes a matching part or response.'
        unfinished:
          type: integer
          description: '`unfinished` counts the messages that are left alone, because they or their items are not finished.'
        partial:
          type: integer
          description: '`partial` counts the messages that are left alone, because they have the search text only within a longer value. `partial_values` has some of those values.'
        partial_values:
          items: {type: string}
          type: array
          description: '`partial` counts the messages that are left alone, because they have the search text only within a longer value. `partial_values` has some of those values.'
        unexamined:
          items: {$ref: '#/components/schemas/EraseCandidate'}
          type: array
          description: '`unexamined` has the messages whose stored content may concern the search, but has no properties to tell. They are left alone. Each node lists at most 1000.'
        coverage:
          $ref: '#/components/schemas/Coverage'
          description: '`coverage` says whether further messages may match.'
      type: object
      required: [messages, related, unfinished, partial, unexamined]
      description: ErasePreview says what an erasure would cover.
    EraseReply:
      properties:
        erased:
          type: integer
          description: '`erased` counts the erased messages, including the related ones.'
        unfinished:
          type: integer
          description: '`unfinished` is as in ErasePreview.'
        unexamined:
          type: integer
          description: '`unexamined` counts the messages in `ErasePreview.unexamined`.'
        unconfirmed:
          items: {$ref: '#/components/schemas/UnconfirmedNode'}
          type: array
          description: '`unconfirmed` lists the nodes that may still have data of this erasure, or of an earlier one.'
      type: object
      required: [erased, unfinished, unexamined, unconfirmed]
      description: EraseReply is the response of POST /v1/messages/erase.
    EraseRequest:
      properties:
        filter:
          $ref: '#/components/schemas/MessageFilter'
          description: '`filter` selects at most 10000 messages. It always includes the history, and cannot be empty or have a limit. Its text, and each word of its search, must be a whole value.'
        ids:
          items: {type: string}
          type: array
          description: '`ids` are the matches to erase, usually all of the preview''s. The preview ignores them.'
      additionalProperties: false
      type: object
      required: [filter]
      description: EraseRequest is the body of POST /v1/messages/erase, and of its preview.
    Event:
      properties:
        index:
          type: integer
          format: int64
        at:
          type: string
          format: date-time
        kind:
          type: string
          description: '`kind` is one of `node-registered`, `node-expired`, `node-left`, `node-drained`, `node-paused`, `node-resumed`, `node-removed`, `group-owned`, `group-unowned`, `group-moving`, `group-failed`, `group-reset`, `group-resumed`, `drill-passed`, `drill-failed`, `dependency-met`, `dependency-failed`, `adapter-exited`, `host-started`, `host-stopped`, `deployed`, `location-moved`, `location-started`, `location-stopped`, `port-started`, `port-stopped`, `counter-set`, `counter-released`, `counter-forgotten`, `alerts-muted`, `alerts-unmuted`, `item-suspended`, `items-resumed`, `items-discarded`, `message-replaced`, `fates-ended`, `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`, `port-acknowledged`, `secret-set`, `secret-removed`, `key-changed`, `key-shared`, `token-made`, `token-removed`, `node-admitted`, `location-released`, `cluster-restored`, `cluster-set`, `location-polled`, `backup-made`, `secrets-exported`, `queue-put`, `queue-purged`, `queue-deleted`, `message-resent`, `content-erased`, `endpoint-tested`, `position-set`, `batch-closed`, `signed-in`, `signed-out`, `sign-in-refused`, `exported`, `journal-read`, `messages-retried`, `notification-tested`, `attention-needed`, `attention-over`, `grants-changed`, `content-read`, `adapter-uploaded`, `adapter-pushed`, `adapter-stored`, `adapter-refused`, `cluster-founded`, `cluster-recovered`, `upgraded`, `quorum-restored`.'
        node: {type: string}
        group: {type: string}
        host: {type: string}
        application:
          type: string
          description: '`application` is set for a change of grants, and for a deployment unless it is the default application''s.'
        applications:
          $ref: '#/components/schemas/Audience'
          description: '`applications` is set for an alert that concerns applications. "*" stands for all.'
        from:
          type: string
          description: '`from` and `to` are the old and new owner in a change of ownership.'
        to:
          type: string
          description: '`from` and `to` are the old and new owner in a change of ownership.'
        epoch:
          type: integer
          format: int64
        cause:
          type: string
          description: '`cause` is why the owner changed: deploy, move, drain, leave, failback, balance, policy, failure, death (certified), lease (expired) or start.'
        gap_ms:
          type: integer
          format: int64
          description: '`gap_ms` is how long the group had no acting owner, in milliseconds: from the previous owner''s last lease grant or its release until the new assignment. It is absent if there was no previous owner or the event is not a takeover. In a quorum-restored event, it is how long no lease was granted.'
        text: {type: string}
        by:
          type: string
          description: '`by` identifies who issued the command and from where, such as "root on node-a" or "token night from 10.0.0.7 on node-a". It is empty for automatic actions and for events recorded by older versions.'
        subject:
          $ref: '#/components/schemas/EventSubject'
          description: '`subject` is set if the event is about an endpoint, a message, a counter, an adapter process or an alert.'
      type: object
      required: [index, at, kind, text]
      description: Event is a cluster event from this node's replica of the ledger, or from its journal. Events from the same ledger entry share an `index`.
    EventList:
      properties:
        events:
          items: {$ref: '#/components/schemas/Event'}
          type: array
        coverage:
          $ref: '#/components/schemas/Coverage'
          description: '`coverage` is incomplete if the journal has gaps, or if more than 10,000 events match.'
      type: object
      required: [events, coverage]
      description: EventList has the events of a period, oldest first.
    EventSubject:
      properties:
        kind:
          type: string
          description: '`kind` is location, port, counter, host, node, application or cluster.'
        name: {type: string}
        message:
          type: string
          description: '`message` is the ID of a message of that location.'
        alert:
          type: string
          description: '`alert` is the key of the alert that was raised or resolved. Old events may lack it.'
      type: object
      required: [kind, name]
      description: EventSubject is the object of an event. Scripts should use it instead of the text, which may be reworded.
    Expected:
      properties:
        rule: {type: string}
        came:
          type: integer
          description: '`came` is the number of items that arrived in the period ending at `due`. `at_least` is the number required.'
        at_least:
          type: integer
          description: '`came` is the number of items that arrived in the period ending at `due`. `at_least` is the number required.'
        due:
          type: string
          format: date-time
          description: '`came` is the number of items that arrived in the period ending at `due`. `at_least` is the number required.'
        missing:
          type: boolean
          description: '`missing` is true if fewer items arrived than required.'
      type: object
      required: [rule, came, at_least, missing]
      description: Expected is the result of one expect rule.
    ExpiringToken:
      properties:
        name: {type: string}
        expires:
          type: string
          format: date-time
      type: object
      required: [name, expires]
      description: ExpiringToken is a token or client certificate that must be replaced soon.
    FinishedUpgrade:
      properties:
        ledger_version: {type: integer}
        changed:
          type: boolean
          description: '`changed` is false if the ledger was already at that version.'
      type: object
      required: [ledger_version, changed]
      description: FinishedUpgrade is the result of finishing an upgrade.
    FormerSource:
      properties:
        location:
          type: string
          description: '`location` is the last receive location that read the source. `source` is its server and account.'
        source:
          type: string
          description: '`location` is the last receive location that read the source. `source` is its server and account.'
        undelivered:
          type: integer
          description: '`undelivered` is the number of items waiting until the source is deployed again or they are discarded.'
        suspended:
          type: integer
          description: '`suspended` is the number of those items that are suspended.'
      type: object
      required: [location, source, undelivered]
      description: FormerSource is a source that no deployed location reads anymore, but that still has items which have not reached every port.
    Grants:
      properties:
        application: {type: string}
        granted:
          items: {type: string}
          type: array
          description: '`granted` has entries of the form KIND:VALUE, such as secret:sftp or directory:/srv/billing.'
        missing:
          items: {type: string}
          type: array
          description: '`missing` lists the resources that the running application uses without a grant.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` explain which set-secret grants have no effect. Only callers with a cluster-wide role get them.'
      type: object
      required: [application, granted]
      description: Grants lists the resources that an application may use.
    GrantsEdit:
      properties:
        add:
          items: {type: string}
          type: array
          description: '`add` lists new grants, as KIND:VALUE.'
        remove:
          items: {type: string}
          type: array
          description: '`remove` lists the grants to revoke. The running application must not need them.'
      additionalProperties: false
      type: object
      description: GrantsEdit changes the grants of an application, which need not be deployed yet.
    HandlerEnd:
      properties:
        at:
          type: string
          format: date-time
        reason: {type: string}
      type: object
      required: [at, reason]
      description: HandlerEnd describes the most recent unexpected exit of an adapter process.
    HandlerStatus:
      properties:
        adapter: {type: string}
        node: {type: string}
        pid: {type: integer}
        state: {type: string}
        restarts: {type: integer}
        last_error:
          type: string
          description: '`last_error` is why the handler is not running now, or keeps exiting. `last_end` is kept after it restarts.'
        last_end:
          $ref: '#/components/schemas/HandlerEnd'
          description: '`last_error` is why the handler is not running now, or keeps exiting. `last_end` is kept after it restarts.'
      type: object
      required: [adapter, node, pid, state, restarts, last_error]
      description: HandlerStatus describes an adapter process of a running host.
    Health:
      properties:
        status:
          type: string
          description: '`status` is "ok" for /healthz, and otherwise "ready".'
      type: object
      required: [status]
      description: Health is the response of GET /healthz and the routes under /readyz.
    HostStatus:
      properties:
        name: {type: string}
        group: {type: string}
        clustered: {type: boolean}
        owner: {type: string}
        epoch:
          type: integer
          format: int64
          description: '`epoch` increases each time the group gets a new owner.'
        state:
          type: string
          description: '`state` is running, starting, draining, stopped, failed or unowned.'
        reason: {type: string}
        handlers:
          items: {$ref: '#/components/schemas/HandlerStatus'}
          type: array
        pinned:
          type: string
          description: '`pinned` is the node that an operator moved the group to. The group stays there until the host is resumed. If empty, the group is placed automatically.'
        failures:
          type: integer
          description: '`failures` is the number of failovers that count toward the failover policy''s limit. Those after a node''s failure do not.'
        failovers:
          type: integer
          description: '`failovers` is the number of unplanned moves to another node in the last 24 hours, among the ledger''s latest 1000 events.'
        move_targets:
          items: {type: string}
          type: array
          description: '`move_targets` are the other nodes that the group can be moved to now.'
        failed_until:
          type: string
          format: date-time
          description: '`failed_until` is when a failed host is retried; absent if it has not failed.'
        standby:
          type: string
          description: '`standby` is the node that would take over if the owner failed, followed by "(warm)" if its handlers are already started. It is empty if no node could take over or the host is not clustered.'
        since:
          type: string
          format: date-time
          description: '`since` is when the host got its current owner or became unowned.'
        last_owner:
          type: string
          description: '`last_owner` is the group''s previous owner, if any.'
        addresses:
          items: {$ref: '#/components/schemas/AddressStatus'}
          type: array
          description: '`addresses` lists the floating addresses of the host''s group.'
        dependencies:
          items: {$ref: '#/components/schemas/DependencyStatus'}
          type: array
          description: '`dependencies` has the state of each dependency on each running member that may run the host.'
        last_drill:
          $ref: '#/components/schemas/LastDrill'
          description: '`last_drill` is absent if the host has never been drilled.'
        planned:
          type: boolean
          description: '`planned` is true if an operator''s command keeps the host from running, such as draining its only node.'
      type: object
      required: [name, group, clustered, owner, epoch, state, reason, pinned, failures, standby, last_owner]
      description: HostStatus describes a host. `owner` is empty if the host is not clustered.
    JoinToken:
      properties:
        token: {type: string}
        address:
          type: string
          description: '`address` is the cluster port of the member that the new node should contact.'
        expires:
          type: string
          format: date-time
      type: object
      required: [token, address, expires]
      description: JoinToken admits one node, once.
    JoinTokenRequest:
      properties:
        valid_for_ms:
          type: integer
          format: int64
          description: '`valid_for_ms` is the token''s lifetime in milliseconds, at most one week.'
      additionalProperties: false
      type: object
      required: [valid_for_ms]
      description: JoinTokenRequest is the body of POST /v1/join-tokens.
    JournalChunk:
      properties:
        id:
          type: string
          description: '`id` identifies the chunk. It is also the position that follows it.'
        date:
          type: string
          description: '`date` is the day of its records in UTC, such as 2026-03-29. `records` that were committed together have the day of the first one.'
        records:
          items: {$ref: '#/components/schemas/JournalRecord'}
          type: array
          description: '`date` is the day of its records in UTC, such as 2026-03-29. `records` that were committed together have the day of the first one.'
      type: object
      required: [id, date, records]
      description: JournalChunk has about 1,000 records at most. Every node returns the same chunks for the same request.
    JournalDelivery:
      properties:
        message: {type: string}
        name: {type: string}
        location: {type: string}
        port:
          type: string
          description: '`port` is omitted if the message never had one.'
        outcome:
          type: string
          description: '`outcome` is one of `delivered`, `partly delivered`, `discarded`, `filtered out`, `replaced`, `unknown`. It is "in batch" if the port added the message to a batch, which has records of its own.'
        received:
          type: string
          format: date-time
          description: '`received` is when the message was received, and `content` describes its body at that time.'
        content:
          $ref: '#/components/schemas/Checksum'
          description: '`received` is when the message was received, and `content` describes its body at that time.'
        receipt: {$ref: '#/components/schemas/DeliveryReceipt'}
        joined_batch:
          type: string
          description: '`joined_batch` is the ID of the batch to which the port added the message. `carried_batch` is that of the batch that the message delivers.'
        carried_batch:
          type: string
          description: '`joined_batch` is the ID of the batch to which the port added the message. `carried_batch` is that of the batch that the message delivers.'
        part_of:
          type: string
          description: '`part_of`, `resend_of` and `replaces` are the IDs of the message that this one was split from, is a resent copy of, or corrects. `result` is the ID of the message that the port''s response became.'
        resend_of:
          type: string
          description: '`part_of`, `resend_of` and `replaces` are the IDs of the message that this one was split from, is a resent copy of, or corrects. `result` is the ID of the message that the port''s response became.'
        replaces:
          type: string
          description: '`part_of`, `resend_of` and `replaces` are the IDs of the message that this one was split from, is a resent copy of, or corrects. `result` is the ID of the message that the port''s response became.'
        result:
          type: string
          description: '`part_of`, `resend_of` and `replaces` are the IDs of the message that this one was split from, is a resent copy of, or corrects. `result` is the ID of the message that the port''s response became.'
        as_failed:
          type: boolean
          description: '`as_failed` means that the port got the message as a failed_to port.'
        by:
          type: string
          description: '`by` identifies the operator who discarded, redirected or corrected the message, as in an event.'
      type: object
      required: [message, location]
      description: JournalDelivery is what became of a message at one port. It has the names of that time.
    JournalGap:
      properties:
        cause:
          type: string
          description: '`cause` is restore (which includes a recovery), skipped, at-least-once, untracked or earlier-release.'
        location:
          type: string
          description: '`location` is set if the gap concerns only its deliveries.'
        from:
          type: string
          format: date-time
          description: '`from` is omitted if it is unknown.'
        to:
          type: string
          format: date-time
      type: object
      required: [cause, to]
      description: JournalGap is a period of which the journal may lack records.
    JournalPage:
      properties:
        chunks:
          items: {$ref: '#/components/schemas/JournalChunk'}
          type: array
        next:
          type: string
          description: '`next` is the position at which to continue. It is never empty.'
        more:
          type: boolean
          description: '`more` is false if the page reaches the end of the journal.'
      type: object
      required: [chunks, next, more]
      description: JournalPage is a part of the journal, oldest first.
    JournalRecord:
      properties:
        id:
          type: string
          description: '`id` is unique, and the same on every node.'
        at:
          type: string
          format: date-time
        delivery: {$ref: '#/components/schemas/JournalDelivery'}
        event: {$ref: '#/components/schemas/Event'}
        gap: {$ref: '#/components/schemas/JournalGap'}
      type: object
      required: [id, at]
      description: JournalRecord has a delivery, an event or a gap. Later versions may add other kinds.
    JournalStatus:
      properties:
        since:
          type: string
          format: date-time
          description: '`since` is how far back it has receipts.'
        bytes:
          type: integer
          format: int64
        max_bytes:
          type: integer
          format: int64
          description: '`max_bytes` and `max_age_ms` are the limits in effect on the node.'
        max_age_ms:
          type: integer
          format: int64
          description: '`max_bytes` and `max_age_ms` are the limits in effect on the node.'
        disk_limit_bytes:
          type: integer
          format: int64
          description: '`disk_limit_bytes` is set if the disk has room for less than `max_bytes`.'
        reach_ms:
          type: integer
          format: int64
          description: '`reach_ms` is the period that fits at the current rate. It is set only if that is less than `max_age_ms`.'
      type: object
      required: [bytes, max_bytes, max_age_ms]
      description: JournalStatus describes a node's copy of the journal.
    LastDrill:
      properties:
        at:
          type: string
          format: date-time
        passed: {type: boolean}
        summary: {type: string}
      type: object
      required: [at, passed, summary]
      description: LastDrill is the recorded result of a host's latest drill.
    Left:
      properties:
        reason: {type: string}
        code:
          type: string
          description: '`code` identifies `reason`, and `subject` names the port that it refers to, if any.'
        subject:
          type: string
          description: '`code` identifies `reason`, and `subject` names the port that it refers to, if any.'
        count: {type: integer}
        names:
          items: {type: string}
          type: array
          description: '`names` has a few examples.'
        since:
          type: string
          format: date-time
        unwanted:
          type: boolean
          description: '`unwanted` is true if the location''s filters exclude the items.'
        late:
          type: boolean
          description: '`late` is true if the items have waited longer than attention_after, or are unlikely to move without an operator.'
      type: object
      required: [reason, count, names, since, unwanted, late]
      description: Left is a group of items that are undelivered for the same reason.
    LocationStatus:
      properties:
        name: {type: string}
        host: {type: string}
        adapter: {type: string}
        node: {type: string}
        description:
          type: string
          description: '`description` is the deployment''s note for operators.'
        name_pattern:
          type: string
          description: '`name_pattern` is set if the deployment repeats the endpoint for the rows of a table. It is the name with * in place of the row''s key.'
        table:
          type: string
          description: '`table` is the name of that table, with the prefix of its application.'
        nodes:
          items: {type: string}
          type: array
          description: '`nodes` lists the nodes that run a location whose host is not clustered. The counts are then their totals, and `node` is the one whose state is shown.'
        state:
          type: string
          description: '`state` is idle, polling, backing-off, stopped, outside-window or waiting-for-spool.'
        received:
          type: integer
          format: int64
          description: '`received` is the number of messages picked up by any node, under any deployment.'
        in_flight: {type: integer}
        in_doubt: {type: integer}
        suspended: {type: integer}
        last_item: {type: string}
        last_error: {type: string}
        max_in_flight:
          type: integer
          description: '`max_in_flight` is the limit of a running location, and `in_flight_reason` explains it. `min_in_flight`, if set, is the limit while messages are slow or large.'
        min_in_flight:
          type: integer
          description: '`max_in_flight` is the limit of a running location, and `in_flight_reason` explains it. `min_in_flight`, if set, is the limit while messages are slow or large.'
        in_flight_reason:
          type: string
          description: '`max_in_flight` is the limit of a running location, and `in_flight_reason` explains it. `min_in_flight`, if set, is the limit while messages are slow or large.'
        error_code:
          type: string
          description: '`error_code` identifies `last_error`, and `error_subject` names the port that it refers to, if any.'
        error_subject:
          type: string
          description: '`error_code` identifies `last_error`, and `error_subject` names the port that it refers to, if any.'
        last_received:
          type: string
          format: date-time
          description: '`last_received` is when any node last picked up a message; absent if that is unknown.'
        settling:
          type: integer
          description: '`settling` is the number of delivered or discarded messages whose removal the source has not confirmed yet.'
        held:
          type: integer
          description: '`held` is the number of items waiting behind a suspended item in an ordered location.'
        not_polled:
          type: boolean
          description: '`not_polled` is true if the location polls its source, but has not completed a poll since it started on this node.'
        next_poll:
          type: string
          format: date-time
          description: '`next_poll` is the time of the next poll; absent if it is unknown or none is scheduled.'
        window:
          type: string
          description: '`window` says when the location''s window opens or closes, such as "closes at 22:00 (Europe/Paris)"; empty without a window.'
        stopped:
          type: boolean
          description: '`stopped` is true if an operator stopped the location.'
        disabled:
          type: boolean
          description: '`disabled` is true if the deployment sets enabled: false. Commands cannot override that.'
        source:
          type: string
          description: '`source` is the identity under which items are tracked, such as ftp://orders@ftp.example:21.'
        position:
          type: string
          description: '`position` is how far the location has read its source, in the adapter''s notation; empty if it keeps no position.'
        kept_on:
          additionalProperties: {type: integer}
          type: object
          description: '`kept_on` counts, by node, the undelivered messages whose only copy is on that node because the source cannot redeliver them.'
        undelivered:
          type: integer
          description: '`undelivered` is the number of items, at the source or stored by Fairlead, that are neither delivered nor suspended. It omits items that the location''s filters exclude. A location that is not receiving counts only the messages that it has picked up. `undelivered_since` is when the oldest appeared, as far as the current owner knows.'
        undelivered_since:
          type: string
          format: date-time
          description: '`undelivered` is the number of items, at the source or stored by Fairlead, that are neither delivered nor suspended. It omits items that the location''s filters exclude. A location that is not receiving counts only the messages that it has picked up. `undelivered_since` is when the oldest appeared, as far as the current owner knows.'
        backlog_unknown:
          type: boolean
          description: '`backlog_unknown` is true if the source has not told how many items wait. `undelivered` then counts only the known ones.'
        broker:
          $ref: '#/components/schemas/BrokerBacklog'
          description: '`broker` is the broker''s latest count, which `undelivered` includes; absent if there is none.'
        picked_up:
          type: integer
          description: '`picked_up` is the number of undelivered items whose ports are known. `waiting_for` counts them by port.'
        waiting_for:
          additionalProperties: {type: integer}
          type: object
          description: '`picked_up` is the number of undelivered items whose ports are known. `waiting_for` counts them by port.'
        left:
          items: {$ref: '#/components/schemas/Left'}
          type: array
          description: '`left` groups undelivered and excluded items by reason, oldest first.'
        not_removed:
          $ref: '#/components/schemas/Left'
          description: '`not_removed` describes delivered items that the source still lists although it confirmed their removal. They are not delivered again.'
        expected:
          items: {$ref: '#/components/schemas/Expected'}
          type: array
          description: '`expected` has the result of each expect rule in the deployment.'
        listing_since:
          type: string
          format: date-time
          description: '`listing_since` is the start time of a listing that is taking too long.'
        pushed:
          type: boolean
          description: '`pushed` is true if the source pushes its messages, so it cannot be polled or read again.'
        note:
          type: string
          description: '`note` is the adapter''s notice about a location that has no error. `last_error` repeats it, unless the location is stopped.'
        warning:
          type: string
          description: '`warning` is the adapter''s warning about the location, which raises an alert.'
        warning_codes:
          type: string
          description: '`warning_codes` identifies the warnings in `warning`, separated by commas.'
        steps:
          $ref: '#/components/schemas/StepsStatus'
          description: '`steps` describes the problems with the location''s steps; absent if there are none.'
      type: object
      required: [name, host, adapter, node, state, received, in_flight, in_doubt, suspended, last_item, last_error, settling, held, window, stopped, source, undelivered]
      description: LocationStatus describes a receive location.
    Match:
      properties:
        field:
          type: string
          description: '`field` is name, id, key, from, subject, written, address, answer, sha256, remark, error, or the name of a property.'
        value:
          type: string
          description: '`value` is the field''s whole value, with credentials masked.'
      type: object
      required: [field, value]
      description: Match is a field of a message in which a search found a word.
    Message:
      properties:
        id:
          type: string
          description: '`id` is the same for every attempt and on all nodes. It is empty for a held item that has not been read yet.'
        location: {type: string}
        key:
          type: string
          description: '`key` is the adapter''s name for this version of the item.'
        name:
          type: string
          description: '`name` is a display name, such as the file name.'
        from:
          type: string
          description: '`from` and `subject` are the properties ADAPTER.from and ADAPTER.subject of a message that has a sender, such as an email.'
        subject:
          type: string
          description: '`from` and `subject` are the properties ADAPTER.from and ADAPTER.subject of a message that has a sender, such as an email.'
        sender_receipt:
          type: string
          description: '`sender_receipt` describes the latest receipt that the sender is known to have been sent, such as an AS2 MDN.'
        state:
          type: string
          description: '`state` is one of `suspended`, `in-doubt`, `held`, `in-flight`, `delivered`, `discarded`, `settled`, `not-sent`, `unknown`.'
        outcome:
          type: string
          description: '`outcome` is one of `delivered`, `partly delivered`, `discarded`, `filtered out`, `replaced`, `unknown`. It is omitted while the message is unfinished, or waits in a batch.'
        why_unknown:
          type: string
          description: '`why_unknown` explains an unknown outcome, for display. It is set only for a single message.'
        ports:
          items: {$ref: '#/components/schemas/PortOutcome'}
          type: array
          description: '`ports` has the outcome and the receipts at each send port, in name order.'
        parts:
          items: {$ref: '#/components/schemas/Checksum'}
          type: array
          description: '`parts` describes the content as it was received: first the body, and then up to 31 attachments.'
        batch:
          type: string
          description: '`batch` is the `id` of the batch that this message delivers. A search for it finds the batch''s members.'
        matched:
          items: {$ref: '#/components/schemas/Match'}
          type: array
          description: '`matched` has the field in which each word of a search was found. It is set only in a list.'
        node:
          type: string
          description: '`node` is delivering the message, or was the last to do so. It is empty if delivery has not started.'
        size:
          type: integer
          format: int64
          description: '`size` is the content length in bytes; 0 if unknown.'
        pending:
          items: {type: string}
          type: array
          description: '`delivered` lists the send ports that have confirmed the message. `pending` lists the others.'
        delivered:
          items: {type: string}
          type: array
          description: '`delivered` lists the send ports that have confirmed the message. `pending` lists the others.'
        reason:
          type: string
          description: '`reason` says why the message is suspended or held.'
        reason_code:
          type: string
          description: '`reason_code` identifies why the message is suspended, and `reason_subject` names the port, step or node that it refers to, if any.'
        reason_subject:
          type: string
          description: '`reason_code` identifies why the message is suspended, and `reason_subject` names the port, step or node that it refers to, if any.'
        cause:
          type: string
          description: '`cause` is equal for messages that are suspended with the same code at the same port or node, or else at the same step and location. Locations that are repeated for a table count as one.'
        gone:
          type: boolean
          description: '`gone` is true if a suspended message''s item has left its source.'
        split:
          type: boolean
          description: '`split` is true if the message''s parts were sent in its place. They have the receipts.'
        since:
          type: string
          format: date-time
          description: '`since` is when the message entered its current state or, if that is unknown, the time of the first attempt.'
        received:
          type: string
          format: date-time
          description: '`received` is when the item was read. `settled` is when the source confirmed its removal. Each is absent if it is unknown or has not happened yet.'
        settled:
          type: string
          format: date-time
          description: '`received` is when the item was read. `settled` is when the source confirmed its removal. Each is absent if it is unknown or has not happened yet.'
        waits:
          items: {$ref: '#/components/schemas/Wait'}
          type: array
          description: '`waits` has an entry for each port at which the message is queued. It is omitted if the node that delivers the message does not respond.'
        attempts:
          items: {$ref: '#/components/schemas/Attempt'}
          type: array
          description: '`attempts` are the latest failed attempts, the newest last.'
        notices:
          items: {$ref: '#/components/schemas/Notice'}
          type: array
          description: '`notices` report possible duplicates, replaced files and inferred deliveries.'
        resend_of:
          type: string
          description: '`resend_of` is the `id` of the message that this one is a resent copy of.'
        replaces:
          type: string
          description: '`replaces` is the `id` of the message that this one corrects, and `replaced_by` is the `id` of its own correction, which is returned only for a single message. In the state not-sent, `replaced_by` is the message that the item became when it was received again.'
        replaced_by:
          type: string
          description: '`replaces` is the `id` of the message that this one corrects, and `replaced_by` is the `id` of its own correction, which is returned only for a single message. In the state not-sent, `replaced_by` is the message that the item became when it was received again.'
        copies:
          items: {$ref: '#/components/schemas/Copy'}
          type: array
          description: '`copies` has the latest 20 resent copies and the correction, and `created_by` is the user who has created this message as such a copy. Both are returned only for a single message.'
        created_by:
          type: string
          description: '`copies` has the latest 20 resent copies and the correction, and `created_by` is the user who has created this message as such a copy. Both are returned only for a single message.'
        overtaken:
          type: boolean
          description: '`overtaken` means that the message is suspended, and a newer version of its record or a later batch has gone ahead of it. Resuming it may overwrite newer data. Later batches do not contain an overtaken batch''s messages, so discarding that batch loses them.'
        where:
          type: string
          description: '`where` describes where the content is stored, for display.'
        context:
          additionalProperties: {type: string}
          type: object
          description: '`context` holds the message''s properties and `history` its steps, oldest first. Both are returned only for a single message, and only to the extent that the location''s track setting records them.'
        history:
          items: {$ref: '#/components/schemas/Step'}
          type: array
          description: '`context` holds the message''s properties and `history` its steps, oldest first. Both are returned only for a single message, and only to the extent that the location''s track setting records them.'
        journey:
          items: {$ref: '#/components/schemas/Step'}
          type: array
          description: '`journey` has the steps of all messages that calls or embedded queues connect to this one, each message after the one that caused it. It covers up to 50 messages, and the first 10 parts of a split response. It is set only for a single message that has such a connection.'
        queued_as:
          type: string
          description: '`queued_as` is the `id` of the message that a port put into the embedded queue from which this one was picked up. It is set only with `journey`.'
      type: object
      required: [id, location, key, name, state, node, size, pending, delivered, reason, since, attempts]
      description: Message describes a current message, or a past one if history was requested.
    MessageCommand:
      properties:
        ids:
          items: {type: string}
          type: array
          description: '`ids` has at most 1000 entries. Each may be a unique prefix of at least eight characters.'
        filter:
          $ref: '#/components/schemas/MessageFilter'
          description: '`filter` selects all matching suspended messages. Its limit is ignored, and it cannot select other states or history. An empty filter selects all suspended messages.'
        port:
          type: string
          description: '`port` redirects resumed messages: it replaces the ports that have not confirmed them. If it is empty, messages keep their ports, and messages that matched no route are routed again. It is not allowed for discard.'
      additionalProperties: false
      type: object
      description: MessageCommand is the body of POST /v1/messages/resume and POST /v1/messages/discard. It selects messages either by ID or by filter.
    MessageFilter:
      properties:
        text:
          type: string
          description: '`text` selects the messages whose name, sender, subject, properties, written names or destinations'' answers contain it, ignoring case. An `id` matches from its start, with at least 8 characters. Keys, times, checksums and other generated values match only as a whole. It implies `history`, and is limited to 1024 bytes.'
        search:
          type: string
          description: '`search` selects the messages that contain each of its words in the fields of `text` or in an error. In a word, * stands for any text and ? for one character. A phrase in double quotes is literal. It implies `history`, and is limited to 1024 bytes.'
        sha256:
          type: string
          description: '`sha256`, in hexadecimal, selects the messages that had a body or an attachment with this checksum, as they were received or as a port sent them. It implies `history`.'
        state:
          type: string
          description: '`state` is one of `suspended`, `in-doubt`, `held`, `in-flight`, `delivered`, `discarded`, `settled`, `not-sent`, `unknown`. `settled`, `not-sent` and `unknown` imply `history`.'
        outcome:
          type: string
          description: '`outcome` is one of `delivered`, `partly delivered`, `discarded`, `filtered out`, `replaced`, `unknown`, and implies `history`. Together with `port`, it is the outcome at that port.'
        application:
          type: string
          description: '`application` is the name of an application, or several names separated by commas.'
        location:
          type: string
          description: '`location` is the receive location''s current name.'
        port:
          type: string
          description: '`port` is a send port that the message is routed to, was delivered to, or was attempted at.'
        notice:
          type: string
          description: '`notice` is one of `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`, and implies `history`. Together with `port`, the notice must be about that port.'
        cause:
          type: string
          description: '`cause` selects the suspended messages with this `Message.cause`.'
        id:
          type: string
          description: '`id` matches the messages whose IDs start with it.'
        since:
          type: string
          format: date-time
          description: '`since` (inclusive) and `until` (exclusive) limit the time at which the message was received. If that time is unknown, `Message.since` is used. By default there is no limit.'
        until:
          type: string
          format: date-time
          description: '`since` (inclusive) and `until` (exclusive) limit the time at which the message was received. If that time is unknown, `Message.since` is used. By default there is no limit.'
        where:
          type: string
          description: '`where` is a CEL condition (https://cel.dev) of at most 4096 bytes. Its variables mirror Message: id, location, key, name, state, reason and node (strings), size and attempts (integers), since (a timestamp), pending and delivered (lists of strings) and context (a map of strings). A message does not match if the condition cannot be evaluated for it, for example because a property is missing or its size is unknown.'
        limit:
          type: integer
          description: '`limit` is the maximum number of messages to return: 1000 by default, and at most 10000.'
        history:
          type: boolean
          description: '`history` includes settled messages, for as long as their history is retained.'
      additionalProperties: false
      type: object
      description: MessageFilter selects messages. A message must match all fields that are set. An empty filter selects all messages that are not settled.
    MessageList:
      properties:
        messages:
          items: {$ref: '#/components/schemas/Message'}
          type: array
        truncated:
          type: boolean
          description: '`truncated` is true if more messages match than the filter''s limit allows.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` say if the search has stopped early, or items wait at their sources. For an empty list, they also give the names in the filter that are not deployed, and the items that it does not cover.'
        coverage:
          $ref: '#/components/schemas/Coverage'
          description: '`coverage` is set if the filter includes the history.'
      type: object
      required: [messages, truncated]
      description: MessageList is the response of GET /v1/messages.
    MissingAdapter:
      properties:
        name: {type: string}
        version:
          type: string
          description: '`version` is empty if the binary was never pushed.'
        sha256: {type: string}
        application: {type: string}
        everywhere:
          type: boolean
          description: '`everywhere` is true if no running member has a binary that the pin allows.'
        gaps:
          items: {$ref: '#/components/schemas/AdapterGap'}
          type: array
      type: object
      required: [name, version, sha256, application, everywhere]
      description: MissingAdapter is a pinned binary that some or all of the nodes that need it lack.
    MoveReply:
      properties:
        group: {type: string}
        from: {type: string}
        to: {type: string}
        epoch:
          type: integer
          format: int64
      type: object
      required: [group, from, to, epoch]
      description: MoveReply reports the new owner of the host's group.
    MoveRequest:
      properties:
        to: {type: string}
      additionalProperties: false
      type: object
      description: MoveRequest is the body of POST /v1/hosts/{name}/move. If `to` is empty, the cluster chooses a node.
    Mute:
      properties:
        kind:
          type: string
          description: '`kind` is application, host, location, port or node. `name` is the name of that object.'
        name:
          type: string
          description: '`kind` is application, host, location, port or node. `name` is the name of that object.'
        reason: {type: string}
        by:
          type: string
          description: '`by` is the operator who set the mute.'
        since:
          type: string
          format: date-time
        until:
          type: string
          format: date-time
      type: object
      required: [kind, name, reason, by, since, until]
      description: Mute stops the notifications about one subject during planned work. Its alerts stay in the status.
    MuteList:
      properties:
        mutes:
          items: {$ref: '#/components/schemas/Mute'}
          type: array
      type: object
      required: [mutes]
      description: MuteList has the mutes that are in force, in the order in which they end.
    MuteRequest:
      properties:
        kind:
          type: string
          description: '`kind` is application, host, location, port or node. `name` is the full name of that object.'
        name:
          type: string
          description: '`kind` is application, host, location, port or node. `name` is the full name of that object.'
        reason:
          type: string
          description: '`reason` is one line of at most 200 characters. It is shown with each muted alert.'
        duration_ms:
          type: integer
          format: int64
          description: '`duration_ms` is at most 7 days.'
        until:
          type: string
          format: date-time
          description: '`until` is at most 7 days from now.'
      additionalProperties: false
      type: object
      description: MuteRequest mutes the alerts of one object. It needs either a duration or an end time.
    NodeReply:
      properties:
        node: {type: string}
        state:
          type: string
          description: '`state` is the node''s resulting state, as in NodeStatus, or "removed".'
        moved:
          items: {type: string}
          type: array
          description: '`moved` lists the groups that the node handed over.'
        only_history_of:
          items: {type: string}
          type: array
          description: '`only_history_of` lists, after a drain, the other nodes whose oldest message history only this node has.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` describe, after a drain or removal, other data that only this node has.'
        readiness:
          $ref: '#/components/schemas/Readiness'
          description: '`readiness` says, after a drain, what stops or is lost if the node is stopped now.'
      type: object
      required: [node, state, moved]
      description: NodeReply is the result of a node command.
    NodeSettings:
      properties:
        node: {type: string}
        profile:
          type: string
          description: '`profile` determines the node''s ledger and gossip timeouts. It is read at startup.'
        restart:
          type: boolean
          description: '`restart` is true if the cluster has a different profile, which the node applies at its next start.'
        file_profile:
          type: string
          description: '`file_profile` is the profile in the node file. It applies only when the node bootstraps a cluster.'
      type: object
      required: [node, profile, restart, file_profile]
      description: NodeSettings shows the profile that one node is using.
    NodeStatus:
      properties:
        name: {type: string}
        role:
          type: string
          description: '`role` is member or witness.'
        state:
          type: string
          description: '`state` is alive, suspect, dead, left, draining, paused or quarantined.'
        incarnation: {type: string}
        version: {type: string}
        lease_ms:
          type: integer
          format: int64
        adapters:
          items: {$ref: '#/components/schemas/AdapterStatus'}
          type: array
        reason:
          type: string
          description: '`reason` explains a `state` other than alive.'
        notify_error:
          type: string
          description: '`notify_error` is the error from the node''s last notification attempt. See the notify setting.'
        notify_warning:
          type: string
          description: '`notify_warning` describes a certificate in the notify setting that expires soon or cannot be read.'
        certificate_expires:
          type: string
          format: date-time
          description: '`certificate_expires` is when the node''s certificate or one of its CAs expires; absent without TLS.'
        certificate_late:
          type: boolean
          description: '`certificate_late` is true if the certificate expires soon or has expired.'
        ca_expiring:
          type: boolean
          description: '`ca_expiring` is true if the certificate cannot be renewed because the built-in CA expires with it.'
        only_history_of:
          items: {type: string}
          type: array
          description: '`only_history_of` lists the other nodes whose oldest message history only this node has.'
        voter:
          type: boolean
          description: '`voter` is true if the node counts toward quorum.'
        owns:
          items: {type: string}
          type: array
          description: '`owns` are the groups that the node owns.'
        stuck:
          items: {$ref: '#/components/schemas/StuckProcess'}
          type: array
          description: '`stuck` lists adapter processes that were killed but have not exited.'
        queue_server:
          $ref: '#/components/schemas/QueueServer'
          description: '`queue_server` is absent if the node has no queue server or is not responding.'
        data_dir:
          $ref: '#/components/schemas/DataDir'
          description: '`data_dir` is absent if the node is not responding, or runs a version that does not report it.'
        journal:
          $ref: '#/components/schemas/JournalStatus'
          description: '`journal` is absent in the same cases.'
        deploy_file_error:
          type: string
          description: '`deploy_file_error` explains why the file in the node''s deploy setting was not applied, and how to fix it.'
        readiness:
          $ref: '#/components/schemas/Readiness'
          description: '`readiness` is absent if the node is not running, or if there is no quorum.'
      type: object
      required: [name, role, state, incarnation, version, lease_ms, adapters, reason, voter, owns]
      description: NodeStatus describes a node as seen by the responding node.
    Notice:
      properties:
        at:
          type: string
          format: date-time
        kind:
          type: string
          description: '`kind` is one of `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`.'
        port: {type: string}
        text: {type: string}
      type: object
      required: [at, kind, port, text]
      description: Notice records something unusual about a message's delivery to one port.
    NotifyFailure:
      properties:
        application: {type: string}
        channel:
          type: string
          description: '`channel` is mail or http.'
        error:
          type: string
          description: '`error` describes the failure.'
        no_mail_server:
          type: boolean
          description: '`no_mail_server` is true if the application has email recipients, but notify.smtp is not set.'
      type: object
      required: [application, channel, error]
      description: NotifyFailure is a channel through which an application cannot be notified.
    NotifyResult:
      properties:
        node:
          type: string
          description: '`node` is the node that sent the notification.'
        channel:
          type: string
          description: '`channel` is mail or http.'
        error:
          type: string
          description: '`error` is empty if the server accepted the notification.'
      type: object
      required: [node, channel]
      description: NotifyResult is the outcome of a test notification on one channel.
    Overview:
      properties:
        start:
          type: string
          format: date-time
          description: '`points` are consecutive intervals of `step_ms` milliseconds, the first beginning at `start`. They omit the part of the period that is in the future or no longer stored.'
        step_ms:
          type: integer
          format: int64
          description: '`points` are consecutive intervals of `step_ms` milliseconds, the first beginning at `start`. They omit the part of the period that is in the future or no longer stored.'
        points:
          items: {$ref: '#/components/schemas/OverviewPoint'}
          type: array
          description: '`points` are consecutive intervals of `step_ms` milliseconds, the first beginning at `start`. They omit the part of the period that is in the future or no longer stored.'
        total:
          $ref: '#/components/schemas/OverviewPoint'
          description: '`total` has the sums of the points, and their largest backlog.'
        latency_ms:
          type: number
          description: '`latency_ms` is the mean time from picking up a delivered message until its last port had it.'
      type: object
      required: [start, step_ms, points, total, latency_ms]
      description: Overview is the traffic of many receive locations together, over time.
    OverviewPoint:
      properties:
        received:
          type: integer
          format: int64
        delivered:
          type: integer
          format: int64
          description: '`delivered` counts a message once, when its last port has it.'
        failures:
          type: integer
          format: int64
          description: '`failures` counts each time that a message is suspended, refused, or sent to a failed_to port. One message can fail several times.'
        waiting:
          type: integer
          format: int64
          description: '`waiting` is the sum of each location''s largest backlog.'
      type: object
      required: [received, delivered, failures, waiting]
      description: OverviewPoint has the counts of one interval.
    PortOutcome:
      properties:
        port: {type: string}
        renamed_to:
          type: string
          description: '`renamed_to` is the port''s current name, if it has changed. Filters accept both.'
        outcome:
          type: string
          description: '`outcome` is one of `delivered`, `partly delivered`, `discarded`, `filtered out`, `replaced`, `unknown`. It is omitted while the message waits for the port, or for its batch.'
        detail:
          type: string
          description: '`detail` explains the outcome, for display.'
        batch:
          type: string
          description: '`batch` is the ID of the batch to which the port added the message, or one of its parts. The outcome is then that of the batch.'
        batch_message:
          type: string
          description: '`batch_message` is the ID of the message that delivers the batch, once it has closed.'
        picked_up_as:
          items: {type: string}
          type: array
          description: '`picked_up_as` has the IDs of the messages that locations picked up from the port''s embedded queue. It is set only with the message''s Journey.'
        receipts:
          items: {$ref: '#/components/schemas/DeliveryReceipt'}
          type: array
          description: '`receipts` has one entry for each time that the port was sent the message, oldest first.'
      type: object
      required: [port]
      description: PortOutcome is what became of a message at one send port.
    PortStatus:
      properties:
        name: {type: string}
        host: {type: string}
        adapter: {type: string}
        description:
          type: string
          description: '`description` is the deployment''s note for operators.'
        name_pattern:
          type: string
          description: '`name_pattern` is set if the deployment repeats the endpoint for the rows of a table. It is the name with * in place of the row''s key.'
        table:
          type: string
          description: '`table` is the name of that table, with the prefix of its application.'
        state:
          type: string
          description: '`state` is ready, backing-off, stopped or outside-window.'
        sent:
          type: integer
          format: int64
          description: '`sent` is the number of messages delivered by any node, under any deployment.'
        last_sent:
          type: string
          format: date-time
          description: '`last_sent` is when any node last delivered a message; absent if that is unknown.'
        suspended:
          type: integer
          description: '`suspended` is the number of suspended messages that are still meant for the port.'
        retrying: {type: integer}
        last_error: {type: string}
        retry_error:
          type: string
          description: '`retry_error` is the last error of the message that is retried next. Unlike `last_error`, it remains when other messages are delivered.'
        error_code:
          type: string
          description: '`error_code` identifies `last_error`.'
        waiting:
          type: integer
          description: '`waiting` is the number of undelivered messages for the port, including messages still at their sources. `backlog_unknown` is true if a source may have more.'
        backlog_unknown:
          type: boolean
          description: '`waiting` is the number of undelivered messages for the port, including messages still at their sources. `backlog_unknown` is true if a source may have more.'
        down:
          type: boolean
          description: '`down` is true if the destination as a whole is unavailable. Sends are paused, and messages do not use up their attempts, until a trial send succeeds.'
        down_since:
          type: string
          format: date-time
          description: '`down_since` is the start of the outage and `retry_at` is the time of the next trial send. Both are absent while the destination is up. If nodes disagree, the earliest time is reported.'
        retry_at:
          type: string
          format: date-time
          description: '`down_since` is the start of the outage and `retry_at` is the time of the next trial send. Both are absent while the destination is up. If nodes disagree, the earliest time is reported.'
        untested:
          type: boolean
          description: '`untested` is true if the port was failing before a restart or failover, and has not been seen to work since.'
        window:
          type: string
          description: '`window` says when the port''s window opens or closes; empty without a window.'
        rate:
          type: string
          description: '`rate` is the deployment''s rate limit, such as "50/s"; empty if there is none.'
        stopped:
          type: boolean
          description: '`stopped` is true if an operator stopped the port.'
        refused:
          type: integer
          description: '`refused` is the number of requests that the destination has refused since it last accepted a message. It is 0 below three, and a day after the last refusal.'
        refused_at:
          type: string
          format: date-time
          description: '`refused_at` is the time of the latest of those refusals.'
        resent:
          type: integer
          format: int64
          description: '`resent` counts sends of messages that the destination may already have received. It resets when the sending host restarts.'
        possible_duplicates:
          $ref: '#/components/schemas/RecentNotices'
          description: '`possible_duplicates` and `replaced_files` summarize the notices that raise an alert; absent if there are none. A port with an explicit if_exists: replace has no `replaced_files`.'
        replaced_files:
          $ref: '#/components/schemas/RecentNotices'
          description: '`possible_duplicates` and `replaced_files` summarize the notices that raise an alert; absent if there are none. A port with an explicit if_exists: replace has no `replaced_files`.'
        lost_responses:
          $ref: '#/components/schemas/RecentNotices'
          description: '`lost_responses` summarizes the messages whose response is lost; absent if there are none.'
        inferred_deliveries:
          $ref: '#/components/schemas/RecentNotices'
          description: '`inferred_deliveries` summarizes the messages whose delivery was inferred from a marker; absent if there are none.'
        note:
          type: string
          description: '`note` is the adapter''s notice about a port that has no error. `last_error` repeats it.'
        warning:
          type: string
          description: '`warning` is the adapter''s warning about the port, which raises an alert.'
        warning_codes:
          type: string
          description: '`warning_codes` identifies the warnings in `warning`, separated by commas.'
        numbering:
          $ref: '#/components/schemas/CounterList'
          description: '`numbering` has the port''s counters; absent if it has none.'
        steps:
          $ref: '#/components/schemas/StepsStatus'
          description: '`steps` describes the problems with the port''s steps; absent if there are none.'
      type: object
      required: [name, host, adapter, state, sent, retrying, last_error, waiting, down, window, rate, stopped]
      description: PortStatus describes a send port. Counts are summed over all nodes.
    PositionRequest:
      properties:
        position:
          type: string
          description: '`position` is the new position, in the adapter''s notation.'
      additionalProperties: false
      type: object
      description: PositionRequest is the body of POST /v1/locations/{name}/position.
    Problem:
      properties:
        type:
          type: string
          description: '`type` is `urn:fairlead:problem:invalid`, `urn:fairlead:problem:refused`, `urn:fairlead:problem:not-found`, `urn:fairlead:problem:conflict`, `urn:fairlead:problem:no-quorum`, `urn:fairlead:problem:timeout` or `urn:fairlead:problem:internal`, or "about:blank" if `status` is sufficient.'
        title: {type: string}
        status:
          type: integer
          description: '`status` is the HTTP status.'
        detail:
          type: string
          description: '`detail` explains what is wrong and what to do.'
        findings:
          items: {type: string}
          type: array
          description: '`findings` are validation messages, each with its position in the file.'
      type: object
      required: [type, title, status]
      description: 'Problem is an API error: RFC 9457 problem details, extended with validation findings. It must not contain secrets.'
    Queue:
      properties:
        name: {type: string}
        waiting:
          type: integer
          format: int64
          description: '`waiting` is the number of messages that at least one reader has not settled.'
        replicas:
          type: integer
          description: '`replicas` is the number of servers that store the queue.'
        holders:
          items: {type: string}
          type: array
          description: '`holders` are the nodes that store the queue; empty for a single server.'
        missing:
          items: {type: string}
          type: array
          description: '`missing` lists the nodes whose replica is offline or lagging.'
        unavailable:
          type: boolean
          description: '`unavailable` is true if the queue''s replicas have no leader, so that it cannot be read or written.'
        unread:
          type: boolean
          description: '`unread` is true if messages have been waiting for some time and the queue has no reader.'
        abandoned:
          items: {$ref: '#/components/schemas/QueueReader'}
          type: array
          description: '`abandoned` are the readers that have a backlog and are no longer used.'
      type: object
      required: [name, waiting]
      description: Queue describes a queue of the cluster's queue servers.
    QueueDelete:
      properties:
        last_sequence:
          type: integer
          format: int64
          description: '`last_sequence` is from QueueDetail. A queue that has newer messages is not deleted.'
        reader:
          type: string
          description: '`reader`, if set, is deleted instead of the queue.'
      additionalProperties: false
      type: object
      description: QueueDelete is the body of POST /v1/queues/{name}/delete.
    QueueDetail:
      properties:
        name: {type: string}
        problem:
          type: string
          description: '`problem`, in a list, explains why the queue''s details are unavailable.'
        waiting:
          type: integer
          format: int64
          description: '`waiting` is the backlog of the slowest reader; without readers, all messages.'
        in_flight:
          type: integer
          format: int64
          description: '`in_flight` is the highest number of messages that one reader has received and not settled yet. A purge does not take them back.'
        oldest:
          type: string
          format: date-time
          description: '`oldest` is when the oldest waiting message was stored.'
        messages:
          type: integer
          format: int64
          description: '`messages` and `bytes` include the settled messages that are still stored.'
        bytes:
          type: integer
          format: int64
          description: '`messages` and `bytes` include the settled messages that are still stored.'
        last_sequence:
          type: integer
          format: int64
        dead_letters:
          type: integer
          format: int64
        replicas: {type: integer}
        readers:
          items: {$ref: '#/components/schemas/QueueReader'}
          type: array
        ports:
          items: {type: string}
          type: array
          description: '`ports`, `locations` and `tokens` are the send ports, receive locations and tokens that use the queue.'
        locations:
          items: {type: string}
          type: array
          description: '`ports`, `locations` and `tokens` are the send ports, receive locations and tokens that use the queue.'
        tokens:
          items: {type: string}
          type: array
          description: '`ports`, `locations` and `tokens` are the send ports, receive locations and tokens that use the queue.'
      type: object
      required: [name, waiting, messages, bytes, last_sequence, dead_letters, replicas, readers, ports, locations, tokens]
      description: QueueDetail describes an embedded queue.
    QueueLoss:
      properties:
        queue: {type: string}
        reader:
          type: string
          description: '`reader` is empty if the messages are gone.'
        first:
          type: integer
          format: int64
          description: '`first` and `last` are sequence numbers. Each is omitted if it is unknown.'
        last:
          type: integer
          format: int64
          description: '`first` and `last` are sequence numbers. Each is omitted if it is unknown.'
        detected:
          type: string
          format: date-time
      type: object
      required: [queue, detected]
      description: QueueLoss is a range of messages, some of which may be gone from a queue, or were skipped by one reader.
    QueueMessage:
      properties:
        sequence:
          type: integer
          format: int64
        stored:
          type: string
          format: date-time
        size: {type: integer}
        headers:
          additionalProperties:
            items: {type: string}
            type: array
          type: object
        data:
          type: string
          contentEncoding: base64
          description: '`data` is shorter than `size` if it was truncated.'
      type: object
      required: [sequence, stored, size, data]
      description: QueueMessage is a message in a queue. Its headers and data are untrusted input.
    QueuePurge:
      properties:
        last_sequence:
          type: integer
          format: int64
          description: '`last_sequence` is the last message to delete, normally from QueueDetail. Newer messages stay.'
      additionalProperties: false
      type: object
      description: QueuePurge is the body of POST /v1/queues/{name}/purge.
    QueuePut:
      properties:
        id:
          type: string
          description: '`id`, if set, makes the request idempotent for two minutes.'
        headers:
          additionalProperties: {type: string}
          type: object
        data:
          type: string
          contentEncoding: base64
          description: '`data` is the content. Together with the headers, it is limited to 8 MiB.'
      additionalProperties: false
      type: object
      description: QueuePut is the body of POST /v1/queues/{name}/put.
    QueuePutReply:
      properties:
        sequence:
          type: integer
          format: int64
        duplicate:
          type: boolean
          description: '`duplicate` is true if the queue already had a message with this ID.'
      type: object
      required: [sequence, duplicate]
      description: QueuePutReply confirms that a message is stored.
    QueueReader:
      properties:
        name: {type: string}
        waiting:
          type: integer
          format: int64
          description: '`waiting` includes the messages that the reader has received and not settled yet.'
        abandoned:
          type: boolean
          description: '`abandoned` is true if no receive location or token uses the reader.'
      type: object
      required: [name, waiting]
      description: QueueReader is a durable consumer of a queue. Each reader gets every message.
    QueueReset:
      properties:
        queue: {type: string}
        detected:
          type: string
          format: date-time
      type: object
      required: [queue, detected]
      description: QueueReset describes a queue that has lost its messages and started over.
    QueueServer:
      properties:
        state:
          type: string
          description: '`state` is running, starting or failed. `reason` explains why the server is not running.'
        reason:
          type: string
          description: '`state` is running, starting or failed. `reason` explains why the server is not running.'
        messages:
          type: integer
          format: int64
          description: '`messages` and `bytes` are stored on the node''s disk. `max_bytes` is the limit for `bytes`.'
        bytes:
          type: integer
          format: int64
          description: '`messages` and `bytes` are stored on the node''s disk. `max_bytes` is the limit for `bytes`.'
        max_bytes:
          type: integer
          format: int64
          description: '`messages` and `bytes` are stored on the node''s disk. `max_bytes` is the limit for `bytes`.'
        servers:
          type: integer
          description: '`servers` is the number of queue servers that count toward their quorum, running or not.'
        queues:
          items: {$ref: '#/components/schemas/Queue'}
          type: array
          description: '`queues` lists the queues of the whole cluster. Only the leading queue server reports them.'
        resets:
          items: {$ref: '#/components/schemas/QueueReset'}
          type: array
          description: '`resets` are the queues that this node has seen come back empty in the last 24 hours.'
        rebuilt_from:
          type: string
          description: '`rebuilt_from` is the node from whose replicas alone the queues were rebuilt in the last 24 hours.'
        rebuilt_at:
          type: string
          format: date-time
          description: '`rebuilt_at` is the time of that rebuild.'
        damaged:
          type: boolean
          description: '`damaged` is true while the server is stopped because its files are damaged.'
        damaged_copy:
          type: string
          description: '`damaged_copy` is the directory of damaged replicas that the node has replaced in the last 24 hours.'
        losses:
          items: {$ref: '#/components/schemas/QueueLoss'}
          type: array
          description: '`losses` are those that this node has detected in the last 24 hours.'
        client_address:
          type: string
          description: '`client_address` is the open port for applications. `client_problem` is why it cannot be opened.'
        client_problem:
          type: string
          description: '`client_address` is the open port for applications. `client_problem` is why it cannot be opened.'
      type: object
      required: [state, messages, bytes, max_bytes]
      description: QueueServer describes a node's embedded queue server.
    QueueUse:
      properties:
        name: {type: string}
        ports:
          items: {type: string}
          type: array
        locations:
          items: {type: string}
          type: array
      type: object
      required: [name, ports, locations]
      description: QueueUse names the endpoints that write to and read from an embedded queue.
    Readiness:
      properties:
        risks:
          items: {$ref: '#/components/schemas/Risk'}
          type: array
          description: '`risks` is empty if the cluster survives the loss of the node.'
      type: object
      required: [risks]
      description: Readiness describes what stops or is lost if a node fails now.
    ReasonCount:
      properties:
        reason: {type: string}
        messages: {type: integer}
      type: object
      required: [reason, messages]
      description: ReasonCount is the number of a cause's messages that have one error text.
    RecentNotices:
      properties:
        messages:
          type: integer
          description: '`messages` is the number of distinct messages.'
        incomplete:
          type: boolean
          description: '`incomplete` is true if there may be more, because the cluster keeps only the latest notices.'
        first:
          type: string
          format: date-time
          description: '`first` and `last` are the times of the oldest and the newest notice.'
        last:
          type: string
          format: date-time
          description: '`first` and `last` are the times of the oldest and the newest notice.'
        example:
          type: string
          description: '`example` is the name of the newest message.'
      type: object
      required: [messages, first, last, example]
      description: RecentNotices summarizes a port's unacknowledged notices of one kind from the last 24 hours.
    RecentTraffic:
      properties:
        per_minute:
          type: number
          description: '`per_minute` is the current message rate, averaged over about five minutes.'
        hour:
          items:
            type: integer
            format: int64
          type: array
          description: '`hour` has the number of messages in each minute of the last hour, oldest first.'
        day:
          type: integer
          format: int64
          description: '`day` is the number of messages in the last 24 hours.'
        hours:
          items:
            type: integer
            format: int64
          type: array
          description: '`hours` has the same messages by hour, oldest first.'
      type: object
      required: [per_minute, hour, day]
      description: RecentTraffic summarizes the traffic of one endpoint.
    ReleaseItem:
      properties:
        name: {type: string}
        size:
          type: integer
          format: int64
          description: '`size` is -1 if it is unknown.'
        kept:
          type: boolean
          description: '`kept` is true if the item stays at the source after a delivery.'
        in_doubt:
          type: boolean
          description: '`in_doubt` is true if the old cluster may have delivered the item before a restore.'
      type: object
      required: [name, size, kept]
      description: ReleaseItem is an item of a ReleasePreview.
    ReleasePreview:
      properties:
        location: {type: string}
        restored:
          type: boolean
          description: '`restored` is true if a restore is the only reason for the hold.'
        count:
          type: integer
          description: '`count` is the number of items, and `removed` how many of them the location deletes or moves after a delivery.'
        removed:
          type: integer
          description: '`count` is the number of items, and `removed` how many of them the location deletes or moves after a delivery.'
        in_doubt:
          type: integer
          description: '`in_doubt` is how many of them the old cluster may have delivered before a restore.'
        unaffected:
          type: integer
          description: '`unaffected` is the number of other items, which are delivered, discarded or suspended.'
        unlisted:
          type: boolean
          description: '`unlisted` is true for a broker or a listener, whose items cannot be counted.'
        items:
          items: {$ref: '#/components/schemas/ReleaseItem'}
          type: array
          description: '`items` has the first items, sorted by name.'
        digest:
          type: string
          description: '`digest` changes when an item appears, disappears or changes.'
        left_out:
          items: {$ref: '#/components/schemas/Left'}
          type: array
          description: '`left_out` has the entries that the adapter does not list yet. A release does not affect them.'
      type: object
      required: [location, count, removed, items, digest]
      description: ReleasePreview has the items at a held location's source that are not known to be delivered.
    ReleaseRequest:
      properties:
        stopped_at:
          type: string
          format: date-time
          description: '`stopped_at` is when the old cluster stopped. Items that arrived later are new, and the others are in doubt. The default is the time of the restore.'
        delivered:
          type: boolean
          description: '`delivered` keeps the items in doubt from being sent.'
      additionalProperties: false
      type: object
      description: ReleaseRequest is the body of POST /v1/locations/{name}/release.
    RemoveApplicationRequest:
      properties:
        dry_run:
          type: boolean
          description: '`dry_run` reports the effects without removing the application.'
        base:
          type: integer
          format: int64
          description: '`base`, if set, makes the request fail if the application has changed since that version.'
        note:
          type: string
          description: '`note` is the reason for the removal, for the history. At most 1,000 bytes.'
      additionalProperties: false
      type: object
      description: RemoveApplicationRequest is the body of POST /v1/applications/{name}/remove.
    ReplaceReply:
      properties:
        id:
          type: string
          description: '`id` is the new message''s `id`. It is omitted for a dry run.'
        original:
          type: string
          description: '`original` is the `id` of the suspended message.'
        original_sha256:
          type: string
          description: '`original_sha256` and `sha256` are the checksums of the old and the new content, in hexadecimal.'
        sha256:
          type: string
          description: '`original_sha256` and `sha256` are the checksums of the old and the new content, in hexadecimal.'
        ports:
          items: {type: string}
          type: array
          description: '`ports` receive the new message. `skipped_ports` already have the original, and do not.'
        skipped_ports:
          items: {type: string}
          type: array
          description: '`ports` receive the new message. `skipped_ports` already have the original, and do not.'
        skipped_parts:
          type: integer
          format: int64
          description: '`skipped_parts` counts the finished parts of a split item, which are not sent again.'
        failing_parts:
          type: integer
          format: int64
          description: '`failing_parts` counts the parts that still fail a step or match no route.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` name the ports whose steps fail on the new content, drop it, or could not check it.'
        summary:
          type: string
          description: '`summary` describes the result without the warnings, for display.'
      type: object
      required: [original, original_sha256, sha256, summary]
      description: ReplaceReply describes a replacement.
    ReplaceRequest:
      properties:
        content:
          type: string
          contentEncoding: base64
          description: '`content` is the content as the location should have received it, before any steps. The limit is 32 MiB.'
        part:
          type: integer
          description: '`part` selects the part to replace, as for a download. The other parts are copied.'
        dry_run:
          type: boolean
          description: '`dry_run` runs the location''s steps, the routes and the ports'' steps, and changes nothing.'
      additionalProperties: false
      type: object
      required: [content]
      description: ReplaceRequest has the corrected content of a suspended message.
    ResendCandidate:
      properties:
        id: {type: string}
        location: {type: string}
        name: {type: string}
        received:
          type: string
          format: date-time
          description: '`received` is when the item was read; absent if that is unknown.'
        resends:
          type: integer
          format: int64
          description: '`resends` is the number of earlier resends. Pass it as if_resends.'
        superseded_by:
          type: string
          description: '`superseded_by` is the `id` of the newest version of the same record, if that is another message.'
        reason:
          type: string
          description: '`reason` says why the message is skipped.'
      type: object
      required: [id, location, name, resends]
      description: ResendCandidate is a message in a ResendPreview.
    ResendPreview:
      properties:
        messages:
          items: {$ref: '#/components/schemas/ResendCandidate'}
          type: array
          description: '`messages` can be resent. They are in the order of their first delivery.'
        skipped:
          items: {$ref: '#/components/schemas/ResendCandidate'}
          type: array
          description: '`skipped` cannot be resent.'
        derived:
          type: integer
          description: '`derived` counts the matching copies, responses and parts. They are in neither list, because resending their original creates them again.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` say that resending can overwrite newer data, or that this could not be checked.'
        coverage:
          $ref: '#/components/schemas/Coverage'
          description: '`coverage` says whether further messages may match.'
      type: object
      required: [messages, skipped, derived]
      description: ResendPreview says which of the matching messages can be resent.
    ResendPreviewRequest:
      properties:
        filter:
          $ref: '#/components/schemas/MessageFilter'
          description: '`filter` selects at most 10000 messages. It always includes the history, and cannot have a limit. Discarded messages are skipped unless it selects that state.'
        port:
          type: string
          description: '`port` is the send port for the new messages. Default: each location''s current ports or routes.'
        resent_before:
          type: string
          format: date-time
          description: '`resent_before` includes the messages that were last resent before this time. By default, all messages that were already resent are skipped.'
      additionalProperties: false
      type: object
      description: ResendPreviewRequest is the body of POST /v1/messages/resend-preview.
    ResendReply:
      properties:
        id:
          type: string
          description: '`id` is the new message''s `id`, and `original` is the `id` of the message that it was copied from.'
        original:
          type: string
          description: '`id` is the new message''s `id`, and `original` is the `id` of the message that it was copied from.'
        summary:
          type: string
          description: '`summary` describes the result in one sentence.'
        warning:
          type: string
          description: '`warning` says if the copy can overwrite a newer version. A conditional request gets none, because its preview has the warning.'
      type: object
      required: [id, original, summary]
      description: ResendReply identifies the message that a resend has started.
    ResendRequest:
      properties:
        port:
          type: string
          description: '`port` is the send port for the new message. Default: the location''s current ports or routes.'
        if_resends:
          type: integer
          format: int64
          description: '`if_resends` makes the request safe to repeat. If it is set, the request fails with status 409 unless the message has been resent exactly this many times.'
      additionalProperties: false
      type: object
      description: ResendRequest is the body of POST /v1/messages/{id}/resend.
    RestoreRequest:
      properties:
        dry_run:
          type: boolean
          description: '`dry_run` reports the effects without deploying.'
        base:
          type: integer
          format: int64
          description: '`base`, if set, makes the request fail if the application has changed since that version.'
      additionalProperties: false
      type: object
      description: RestoreRequest is the body of POST /v1/deployments/{version}/restore.
    Risk:
      properties:
        kind:
          type: string
          description: '`kind` is one of `quorum`, `host`, `queue`, `content`. `name` is the host, queue or receive location; empty for the quorum.'
        name:
          type: string
          description: '`kind` is one of `quorum`, `host`, `queue`, `content`. `name` is the host, queue or receive location; empty for the quorum.'
        effect:
          type: string
          description: '`effect` is the consequence, such as "host intake stops".'
        cause:
          type: string
          description: '`cause` explains it, such as "node-b has no adapter ftp". Risks with the same cause share an alert.'
        remedy: {type: string}
        stopped_node:
          type: string
          description: '`stopped_node` is set if the cause is that this node is shut down or not running.'
        alert:
          type: boolean
          description: '`alert` is false if another alert already reports the cause, and in a cluster of one.'
        planned:
          type: boolean
          description: '`planned` is true if the cause is a node that was shut down recently. No notification is sent yet.'
      type: object
      required: [kind, effect, cause, remedy, alert]
      description: Risk is one consequence of a node's failure.
    RouteReply:
      properties:
        to:
          items: {type: string}
          type: array
          description: '`to` lists the send ports, in the order of the rules that name them. If it is empty, the message would be suspended.'
        reason:
          type: string
          description: '`reason` describes what decided the result, for display.'
        rules:
          items: {$ref: '#/components/schemas/RouteRule'}
          type: array
          description: '`rules` lists all routes in file order, whether or not they match. It is empty if the location sets `to` itself.'
      type: object
      required: [to, reason, rules]
      description: RouteReply says where a message would go.
    RouteRequest:
      properties:
        location:
          type: string
          description: '`location` is the receive location it would come from.'
        adapter:
          type: string
          description: '`adapter` is the location''s adapter. It defaults to the one in the deployment.'
        context:
          additionalProperties: {type: string}
          type: object
          description: '`context` has the message''s properties, such as "ftp.name".'
        source:
          type: string
          description: '`source` is the text of a deployment file to test. It is validated but not deployed. If it is empty, the running deployment is used. `name` is the file name (default deployment.yaml), which appears in findings and whose extension selects the format.'
        name:
          type: string
          description: '`source` is the text of a deployment file to test. It is validated but not deployed. If it is empty, the running deployment is used. `name` is the file name (default deployment.yaml), which appears in findings and whose extension selects the format.'
      additionalProperties: false
      type: object
      required: [location]
      description: RouteRequest is the body of POST /v1/routes/test. It describes a hypothetical message.
    RouteRule:
      properties:
        index:
          type: integer
          description: '`index` is the route''s position in the deployment, starting at 0.'
        name:
          type: string
          description: '`name` is the route''s name, if it has one.'
        when:
          type: string
          description: '`when` is the route''s CEL condition. An empty condition matches everything.'
        to:
          items: {type: string}
          type: array
        matched: {type: boolean}
        error:
          type: string
          description: '`error` explains why the condition could not be evaluated, such as a missing property. Such a route does not match.'
      type: object
      required: [index, name, when, to, matched]
      description: RouteRule is a route and whether it matched the message.
    Secret:
      properties:
        name: {type: string}
        changed:
          type: string
          format: date-time
          description: '`changed` is when the value was last set.'
        used_by:
          items: {type: string}
          type: array
          description: '`used_by` are the receive locations and send ports that refer to the secret.'
        used_by_versions:
          items:
            type: integer
            format: int64
          type: array
          description: '`used_by_versions` are the retained deployments that refer to the secret, if `used_by` is empty. A rollback to one needs it.'
        certificate_expires:
          type: string
          format: date-time
          description: '`certificate_expires` is the next expiry among the secret''s PEM certificates, or the last one if all have expired.'
        settable:
          type: boolean
          description: '`settable` is true if a set-secret grant lets the caller set the secret. It is absent for admins, who can set all.'
        unset:
          type: boolean
          description: '`unset` is true for a settable secret that has no value yet.'
      type: object
      required: [name, changed, used_by]
      description: Secret is a secret's metadata.
    SecretValue:
      properties:
        value:
          type: string
          description: '`value` must not be empty, and is limited to 64 KiB.'
        trim_newline:
          type: boolean
          description: '`trim_newline` removes one trailing newline, as the command line does. By default, the value is stored unchanged.'
      additionalProperties: false
      type: object
      required: [value]
      description: SecretValue is the body of POST /v1/secrets/{name}.
    Sequence:
      properties:
        key: {type: string}
        next:
          type: integer
          format: int64
        state:
          type: string
          description: '`state` is ready, held or exhausted.'
      type: object
      required: [key, next, state]
      description: Sequence is the state of one key of a counter.
    Setting:
      properties:
        key: {type: string}
        value: {type: string}
        source:
          type: string
          description: '`source` is `cluster` or `node-file`.'
        nodes:
          items: {type: string}
          type: array
          description: '`nodes` have this value in their node files. `overridden` is true if it has no effect there.'
        overridden:
          type: boolean
          description: '`nodes` have this value in their node files. `overridden` is true if it has no effect there.'
      type: object
      required: [key, value, source]
      description: Setting is a key's value in one source. Passwords and webhook URLs are hidden.
    SettingsEdit:
      properties:
        unset:
          items: {type: string}
          type: array
          description: '`unset` has keys or sections to remove.'
        file:
          type: string
          description: '`file` is in the format of a node file, and replaces the sections that it has. The extension of `file_name` selects the format; the default is YAML.'
        file_name:
          type: string
          description: '`file` is in the format of a node file, and replaces the sections that it has. The extension of `file_name` selects the format; the default is YAML.'
        set:
          additionalProperties: {type: string}
          type: object
          description: '`set` has values by key. Lists are written a,b and maps a=b,c=d.'
        dry_run:
          type: boolean
          description: '`dry_run` returns the resulting values and the warnings about this edit, and changes nothing.'
      additionalProperties: false
      type: object
      description: SettingsEdit is the body of POST /v1/cluster/settings/values. Its parts are applied in order.
    SkippedMessage:
      properties:
        id: {type: string}
        reason:
          type: string
          description: '`reason` explains why, for display.'
      type: object
      required: [id, reason]
      description: SkippedMessage is a message that a command was not applied to.
    Status:
      properties:
        cluster: {$ref: '#/components/schemas/ClusterStatus'}
        nodes:
          items: {$ref: '#/components/schemas/NodeStatus'}
          type: array
        hosts:
          items: {$ref: '#/components/schemas/HostStatus'}
          type: array
        receive_locations:
          items: {$ref: '#/components/schemas/LocationStatus'}
          type: array
        send_ports:
          items: {$ref: '#/components/schemas/PortStatus'}
          type: array
        former_sources:
          items: {$ref: '#/components/schemas/FormerSource'}
          type: array
          description: '`former_sources` have undelivered items that an operator must redeploy or discard.'
        notify_failures:
          items: {$ref: '#/components/schemas/NotifyFailure'}
          type: array
          description: '`notify_failures` lists the channels through which applications cannot be notified.'
        missing_adapters:
          items: {$ref: '#/components/schemas/MissingAdapter'}
          type: array
          description: '`missing_adapters` lists the pinned binaries that nodes lack.'
        attention:
          items: {$ref: '#/components/schemas/Attention'}
          type: array
          description: '`attention` lists the alerts, the most urgent first. It is absent if there are none.'
        alerts_listed:
          type: boolean
          description: '`alerts_listed` is true if `attention` has all of the caller''s alerts, even if it is empty.'
      type: object
      required: [cluster, nodes, hosts, receive_locations, send_ports, former_sources]
      description: Status is the response of GET /v1/status. Its fields are stable, because scripts rely on them.
    Step:
      properties:
        at:
          type: string
          format: date-time
        kind:
          type: string
          description: '`kind` is `received`, `taken-again`, `asked`, `split`, `routed`, `sent`, `responded`, `replied`, `dropped`, `failed`, `counted`, `processed`, `suspended`, `resumed`, `discarded`, `replaced`, `finished`, `settled`, `acknowledged`, or one of `possible-duplicate`, `file-replaced`, `delivery-inferred`, `response-lost`, `cleanup-postponed`.'
        node:
          type: string
          description: '`node` is the node that performed the step.'
        port:
          type: string
          description: '`port` is the send port involved. It is empty if the step applies to the whole message.'
        text:
          type: string
          description: '`text` is the error or reason, for display.'
        written:
          type: string
          description: '`written` is the name that a sent message has at its destination, if the adapter reports one.'
        size:
          type: integer
          format: int64
          description: '`size` is the content length in bytes; 0 if unknown.'
        attempt:
          type: integer
          description: '`attempt` is the attempt number at `port`, starting at 1; 0 if not applicable.'
        counts:
          $ref: '#/components/schemas/StepCounts'
          description: '`counts` is set if `kind` is `counted`.'
        message:
          type: string
          description: '`message` is the ID of the message that took the step, and `location` is where that was received. They are set only in a journey.'
        location:
          type: string
          description: '`message` is the ID of the message that took the step, and `location` is where that was received. They are set only in a journey.'
      type: object
      required: [at, kind, node]
      description: Step is an entry in a message's history.
    StepCounts:
      properties:
        step:
          type: string
          description: '`step` is the step''s number and name, such as "step 2 (split)".'
        unit:
          type: string
          description: '`unit` is "records", or "messages" if the step does not count records.'
        in:
          type: integer
          format: int64
          description: '`in` is the number read, including the skipped ones.'
        out:
          type: integer
          format: int64
          description: '`out` is the number written or passed on.'
        skipped:
          type: integer
          format: int64
          description: '`skipped` is the number deliberately left out, such as blank rows.'
        failed_parts:
          type: integer
          format: int64
          description: '`failed_parts` is the number of parts that failed in this step.'
      type: object
      required: [step, unit, in, out, skipped]
      description: StepCounts accounts for one processing step's work on a message and all of its parts.
    StepFiles:
      additionalProperties:
        type: string
        contentEncoding: base64
      type: object
      description: StepFiles maps the paths that steps list to the content of those files, in base64.
    StepWarning:
      properties:
        step:
          type: string
          description: '`step` is the step''s number and name, such as "step 2 (pgp)".'
        text: {type: string}
      type: object
      required: [step, text]
      description: StepWarning is a condition that a step reports.
    StepsStatus:
      properties:
        node:
          type: string
          description: '`node` is a node on which the problems were found.'
        error:
          type: string
          description: '`error` says why messages wait: the steps cannot be opened, or one of them cannot work now.'
        since:
          type: string
          format: date-time
          description: '`since` is when the error began; absent without an error.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` are conditions that the steps report, such as a key that expires soon. Each starts with the step''s number and name.'
        warning_details:
          items: {$ref: '#/components/schemas/StepWarning'}
          type: array
          description: '`warning_details` has the same warnings as fields.'
      type: object
      required: [node]
      description: StepsStatus describes the problems with the processing steps of a location or port.
    StuckProcess:
      properties:
        host: {type: string}
        adapter: {type: string}
        pid: {type: integer}
        state:
          type: string
          description: '`state` is the kernel''s process state, such as "uninterruptible sleep in nfs_wait_bit_killable".'
        since:
          type: string
          format: date-time
        shares:
          items: {type: string}
          type: array
          description: '`shares` are the file systems that its endpoints use, such as "/mnt/orders (nfs4, nas:/orders)".'
        may_change:
          type: boolean
          description: '`may_change` is true if a pending file system call could still modify a file. No other node takes over the host until the call returns.'
      type: object
      required: [host, adapter, pid, state, may_change]
      description: StuckProcess is an adapter process that was killed but has not exited. It is blocked in the kernel, usually on an unresponsive network share. Its host resumes once it exits.
    TestCase:
      properties:
        location:
          type: string
          description: Exactly one of `location` and `port` is where the inputs enter. Names have no application prefix.
        port:
          type: string
          description: Exactly one of `location` and `port` is where the inputs enter. Names have no application prefix.
        id:
          type: string
          description: '`id` is the first input''s message `id`, which also sets the time at which it is received.'
        content_type: {type: string}
        properties:
          additionalProperties: {type: string}
          type: object
        inputs:
          items: {$ref: '#/components/schemas/TestFile'}
          type: array
        responses:
          items: {$ref: '#/components/schemas/TestFile'}
          type: array
          description: '`responses` are used in order. The extension of a name sets the content type, and .error fails the call.'
        response_properties:
          additionalProperties:
            additionalProperties: {type: string}
            type: object
          type: object
          description: '`response_properties` are by port.'
        warnings:
          items: {type: string}
          type: array
          description: '`warnings` say how the case differs from the message that it was made from.'
      type: object
      required: [inputs]
      description: TestCase is a test of `fairlead test` without its expected files. It holds at most 100 files and 4 MiB.
    TestFile:
      properties:
        port: {type: string}
        name: {type: string}
        content:
          type: string
          contentEncoding: base64
      type: object
      required: [name]
      description: TestFile is an input, or a response of `port`.
    Token:
      properties:
        name: {type: string}
        role: {type: string}
        hosts:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. If all are empty, there is no limit.'
        groups:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. If all are empty, there is no limit.'
        locations:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. If all are empty, there is no limit.'
        queues:
          items: {type: string}
          type: array
          description: '`queues` lists the queues that an application may use: QUEUE, QUEUE:put or QUEUE:get.'
        applications:
          items: {type: string}
          type: array
          description: '`applications` lists the rights of the role limited: NAME:view, NAME:operate or NAME:deploy.'
        made:
          type: string
          format: date-time
        expires:
          type: string
          format: date-time
          description: '`expires` is absent if the token does not expire.'
        certificate:
          type: boolean
          description: '`certificate` is true if the client authenticates with a certificate instead of a secret.'
      type: object
      required: [name, role, hosts, made]
      description: Token grants access to the API through a secret or a client certificate.
    TokenRequest:
      properties:
        role:
          type: string
          description: '`role` is `viewer`, `operator`, `admin`, `limited` or `application`.'
        hosts:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. By default there is no limit.'
        groups:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. By default there is no limit.'
        locations:
          items: {type: string}
          type: array
          description: '`hosts`, `groups` and `locations` limit what an operator can manage. By default there is no limit.'
        queues:
          items: {type: string}
          type: array
          description: '`queues` is required with `application`, and not allowed with other roles; see Token.'
        applications:
          items: {type: string}
          type: array
          description: '`applications` is required with `limited`, and not allowed with other roles; see Token.'
        valid_for_ms:
          type: integer
          format: int64
          description: '`valid_for_ms` is the token''s lifetime in milliseconds; 0 means that it does not expire. A certificate requires a lifetime of at most 366 days.'
        certificate_request:
          type: string
          description: '`certificate_request` requests a certificate instead of a secret. It is a PEM-encoded PKCS #10 request, of which only the public key is used.'
      additionalProperties: false
      type: object
      required: [role]
      description: TokenRequest is the body of POST /v1/tokens/{name}.
    Traffic:
      properties:
        period:
          type: string
          description: '`period` is one of `hour`, `day`, `month`.'
        start:
          type: string
          format: date-time
          description: '`points` are consecutive intervals of `step_ms` milliseconds, the first beginning at `start`. The last one is still in progress.'
        step_ms:
          type: integer
          format: int64
          description: '`points` are consecutive intervals of `step_ms` milliseconds, the first beginning at `start`. The last one is still in progress.'
        points:
          items: {$ref: '#/components/schemas/TrafficPoint'}
          type: array
          description: '`points` are consecutive intervals of `step_ms` milliseconds, the first beginning at `start`. The last one is still in progress.'
      type: object
      required: [period, start, step_ms, points]
      description: Traffic is the traffic of one receive location or send port over time, for the whole cluster.
    TrafficLink:
      properties:
        location: {type: string}
        port: {type: string}
        per_minute: {type: number}
      type: object
      required: [location, port, per_minute]
      description: TrafficLink is the current rate of the messages from one location to one port.
    TrafficPoint:
      properties:
        messages:
          type: integer
          format: int64
          description: '`messages` and `bytes` were received by a location, or delivered by a port.'
        bytes:
          type: integer
          format: int64
          description: '`messages` and `bytes` were received by a location, or delivered by a port.'
        failures:
          type: integer
          format: int64
          description: '`failures` counts a port''s failed attempts, or a location''s failed reads and suspensions.'
        finished:
          type: integer
          format: int64
          description: '`finished` is the number of latency samples. A message can be received in one interval and finish in a later one.'
        latency_ms:
          type: number
          description: '`latency_ms` is the mean and `max_latency_ms` the longest time from picking a message up to its arrival at the port. For a location, it is the time until the last port had the message.'
        max_latency_ms:
          type: number
          description: '`latency_ms` is the mean and `max_latency_ms` the longest time from picking a message up to its arrival at the port. For a location, it is the time until the last port had the message.'
      type: object
      required: [messages, bytes, failures, finished, latency_ms, max_latency_ms]
      description: TrafficPoint is the traffic in one interval.
    TrafficSummary:
      properties:
        locations:
          additionalProperties: {$ref: '#/components/schemas/RecentTraffic'}
          type: object
        ports:
          additionalProperties: {$ref: '#/components/schemas/RecentTraffic'}
          type: object
        links:
          items: {$ref: '#/components/schemas/TrafficLink'}
          type: array
          description: '`links` omits the pairs without a current rate.'
      type: object
      required: [locations, ports, links]
      description: TrafficSummary is the recent traffic of all endpoints. It omits those without traffic in the last 24 hours.
    UnconfirmedNode:
      properties:
        node: {type: string}
        reason:
          type: string
          description: '`reason` follows the node''s name in a sentence, such as "is down".'
      type: object
      required: [node, reason]
      description: UnconfirmedNode is a node that has not confirmed an erasure.
    UnmuteRequest:
      properties:
        kind: {type: string}
        name: {type: string}
      additionalProperties: false
      type: object
      description: UnmuteRequest ends the mute of one object.
    Version:
      properties:
        version: {type: string}
        commit:
          type: string
          description: '`commit` is the source revision; empty if the build did not record it.'
        go: {type: string}
        platform:
          type: string
          description: '`platform` is the OS and architecture, such as linux/amd64.'
      type: object
      required: [version, go, platform]
      description: Version is the response of GET /v1/version.
    Wait:
      properties:
        port: {type: string}
        cause:
          type: string
          description: '`cause` is retry (an attempt has failed), down, paused (the port is stopped or outside its window, or the location is stopped), busy (earlier messages go first) or rate (the port sends it as soon as its rate allows).'
        reason:
          type: string
          description: '`reason` is the latest error, or the reason for the pause.'
        since:
          type: string
          format: date-time
          description: '`since` is when the port went down.'
        next_attempt:
          type: string
          format: date-time
          description: '`next_attempt` is the earliest time of the next attempt, if that is known. A port that is down is tried with one message, which may be another.'
      type: object
      required: [port, cause]
      description: Wait says why a message is in the queue of a send port.
    Workbench:
      properties:
        version:
          type: integer
          format: int64
          description: '`version` is the deployed one.'
        locations:
          items: {type: string}
          type: array
        ports:
          items: {type: string}
          type: array
        revision:
          type: string
          description: '`revision` identifies the content of the files of `fairlead dev`.'
        tests:
          items: {type: string}
          type: array
          description: '`tests` are known only to `fairlead dev`.'
        test: {$ref: '#/components/schemas/TestCase'}
        steps:
          items: {type: string}
          type: array
          description: '`steps` has the YAML of each selected step, and `files` the files that they list.'
        files:
          $ref: '#/components/schemas/StepFiles'
          description: '`steps` has the YAML of each selected step, and `files` the files that they list.'
        path:
          items: {type: string}
          type: array
          description: '`path` is where the file has those steps. For an endpoint that is repeated for the rows of a table, it has the name of the original entry.'
        note:
          type: string
          description: '`note` tells the user how a table affects those steps.'
      type: object
      required: [version]
      description: Workbench has what a user can choose and edit in the workbench.
    WorkbenchDraft:
      properties:
        application: {type: string}
        name:
          type: string
          description: '`name` and `source` replace the deployed file, if `source` is set.'
        source:
          type: string
          description: '`name` and `source` replace the deployed file, if `source` is set.'
        base:
          type: integer
          format: int64
          description: '`base`, if set, makes the request fail if the application has changed since that version.'
        changes:
          items: {$ref: '#/components/schemas/DraftChange'}
          type: array
        revision:
          type: string
          description: '`revision` is like `base`, for the files of `fairlead dev`.'
        files:
          $ref: '#/components/schemas/StepFiles'
          description: '`files` replace the deployed files with the same paths.'
      additionalProperties: false
      type: object
      description: WorkbenchDraft is an application with edits that are not deployed.
    WorkbenchMessage:
      properties:
        state:
          type: string
          description: '`state` is ok, dropped or failed. A step that drops or fails a message shows its input.'
        reason: {type: string}
        name: {type: string}
        properties:
          additionalProperties: {type: string}
          type: object
        content:
          type: string
          contentEncoding: base64
          description: '`content` is at most the first MiB of `size` bytes.'
        size:
          type: integer
          format: int64
          description: '`content` is at most the first MiB of `size` bytes.'
        routes:
          items: {type: string}
          type: array
        to:
          items: {type: string}
          type: array
      type: object
      required: [state, name, size]
      description: WorkbenchMessage is a message at one point of a run.
    WorkbenchOpenRequest:
      properties:
        draft: {$ref: '#/components/schemas/WorkbenchDraft'}
        path:
          items: {type: string}
          type: array
          description: '`path` selects steps to return, such as ["send_ports", "erp", "steps"].'
        test:
          type: string
          description: '`test` selects one of the tests to return.'
      additionalProperties: false
      type: object
      description: WorkbenchOpenRequest is the body of POST /v1/workbench/open.
    WorkbenchOutputs:
      properties:
        counts:
          additionalProperties: {type: integer}
          type: object
        messages:
          items: {$ref: '#/components/schemas/WorkbenchMessage'}
          type: array
        totals:
          $ref: '#/components/schemas/WorkbenchTotals'
          description: '`totals` is set for a step that has finished a message.'
      type: object
      description: WorkbenchOutputs has the first 20 messages in each state, and counts all.
    WorkbenchRun:
      properties:
        stages:
          items: {$ref: '#/components/schemas/WorkbenchStage'}
          type: array
          description: '`stages` are in the order in which the first message reached them.'
        problem:
          type: string
          description: '`problem` says why the run ended early. `needs_response` is the port that lacked a response, if any.'
        needs_response:
          type: string
          description: '`problem` says why the run ended early. `needs_response` is the port that lacked a response, if any.'
        warnings:
          items: {type: string}
          type: array
        needs_programs:
          type: boolean
          description: '`needs_programs` means that the run stopped before a program.'
        saved_to:
          type: string
          description: '`saved_to` is the directory of a test that `fairlead dev` has saved. Other nodes return it in `archive`, a ZIP file.'
        archive:
          type: string
          contentEncoding: base64
          description: '`saved_to` is the directory of a test that `fairlead dev` has saved. Other nodes return it in `archive`, a ZIP file.'
        replaces:
          items: {type: string}
          type: array
          description: '`replaces` lists the edited files in `archive`. `edits` is a diff of the other edits.'
        edits:
          type: string
          description: '`replaces` lists the edited files in `archive`. `edits` is a diff of the other edits.'
      type: object
      description: WorkbenchRun is the way of a TestCase through an application.
    WorkbenchRunRequest:
      properties:
        draft: {$ref: '#/components/schemas/WorkbenchDraft'}
        case: {$ref: '#/components/schemas/TestCase'}
        save_as:
          type: string
          description: '`save_as` names a new test that expects the results of this run.'
        run_programs:
          type: boolean
          description: '`run_programs` allows command steps and scripts in maps.'
      additionalProperties: false
      type: object
      description: WorkbenchRunRequest is the body of POST /v1/workbench/run.
    WorkbenchSaveRequest:
      properties:
        draft: {$ref: '#/components/schemas/WorkbenchDraft'}
        original_steps:
          items: {$ref: '#/components/schemas/WorkbenchSteps'}
          type: array
          description: '`original_steps` and `original_files` have what the edits replace, as it was opened. A new file has no entry.'
        original_files:
          $ref: '#/components/schemas/StepFiles'
          description: '`original_steps` and `original_files` have what the edits replace, as it was opened. A new file has no entry.'
      additionalProperties: false
      type: object
      description: WorkbenchSaveRequest is the body of POST /v1/workbench/save.
    WorkbenchSaved:
      properties:
        files:
          items: {type: string}
          type: array
      type: object
      description: WorkbenchSaved lists the files that were written.
    WorkbenchStage:
      properties:
        path:
          items: {type: string}
          type: array
          description: '`path` is that of the steps in the deployment, with its tables expanded.'
        called:
          type: boolean
          description: '`called` is set for a port whose responses are used.'
        steps:
          items: {$ref: '#/components/schemas/WorkbenchOutputs'}
          type: array
          description: '`steps` has the outputs of each step. `results` has what is then routed or sent.'
        results:
          $ref: '#/components/schemas/WorkbenchOutputs'
          description: '`steps` has the outputs of each step. `results` has what is then routed or sent.'
      type: object
      required: [path, results]
      description: WorkbenchStage is the work of a location, of a port, or of a port's response steps.
    WorkbenchSteps:
      properties:
        path:
          items: {type: string}
          type: array
        steps:
          items: {type: string}
          type: array
      additionalProperties: false
      type: object
      description: WorkbenchSteps has the YAML of each step at a path.
    WorkbenchTotals:
      properties:
        unit:
          type: string
          description: '`unit` is records, or messages if the step does not count records.'
        in:
          type: integer
          format: int64
          description: '`in` includes `skipped`.'
        out:
          type: integer
          format: int64
        skipped:
          type: integer
          format: int64
          description: '`in` includes `skipped`.'
      type: object
      required: [unit, in, out, skipped]
      description: WorkbenchTotals counts what went into a step and came out of it.
