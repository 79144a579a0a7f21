package routes

import "github.com/fairlead-io/fairlead/runtime/api/apitypes"

const (
	viewer   = apitypes.RoleViewer
	operator = apitypes.RoleOperator
	admin    = apitypes.RoleAdmin

	binary = "application/octet-stream"
)

// PathParams describes the wildcards in paths, other than {name}.
var PathParams = []Param{
	{Name: "id", Type: "", Description: "The message's ID, or a unique prefix of at least eight characters."},
	{Name: "version", Type: "", Description: "The deployment's version number, or `newest`."},
	{Name: "sequence", Type: 0, Description: "The message's sequence number, starting at 1."},
}

var period = []Param{{Name: "period", Type: "", Values: apitypes.TrafficPeriods, Description: "The time span. The default is `hour`."}}

// Sections lists every route, in the order of the reference page. After a change, run
//
//	go test ./runtime/api -run Generated -update
var Sections = []Section{
	{"Status", []Route{
		{
			Pattern: "GET /healthz", ID: "getHealth", Role: viewer,
			Summary: "Check that the node is serving.",
			Reply:   apitypes.Health{},
		},
		{
			Pattern: "GET /readyz", ID: "getReadiness", Role: viewer,
			Summary: "Check that the node has a leader and a lease.",
			Details: "Returns 503 if it does not.",
			Reply:   apitypes.Health{},
		},
		{
			Pattern: "GET /readyz/hosts/{name}", ID: "getHostReadiness", Role: viewer,
			Summary: "Check that this node runs a host and its listeners.",
			Details: "Returns 503 on other nodes, without a lease, and while the host is starting or draining.",
			Reply:   apitypes.Health{},
		},
		{
			Pattern: "GET /metrics", ID: "getMetrics", Role: viewer,
			Summary: "Get the Prometheus metrics.",
			Media:   []string{"text/plain"},
		},
		{
			Pattern: "GET /openapi.yaml", ID: "getOpenAPI", Role: viewer,
			Summary: "Get the OpenAPI document.",
			Media:   []string{"application/yaml"},
		},
		{
			Pattern: "GET /v1/version", ID: "getVersion", Role: viewer,
			Summary: "Get the node's version and platform.",
			Reply:   apitypes.Version{},
		},
		{
			Pattern: "GET /v1/status", ID: "getStatus", Role: viewer,
			Summary: "Get the alerts, nodes, hosts and endpoints.",
			Reply:   apitypes.Status{},
		},
		{
			Pattern: "GET /v1/events", ID: "listEvents", Role: viewer,
			Summary: "List or follow events.",
			Details: "In a stream, each `data` line is an Event, and its `id` is the event's index.",
			Reply:   []apitypes.Event{},
			Media:   []string{"text/event-stream"},
			Params: []Param{
				{Name: "after", Type: 0, Description: "Return only events with a higher index."},
				{Name: "follow", Type: false, Description: "Stream server-sent events."},
				{Name: "Last-Event-ID", Type: 0, InHeader: true, Description: "Overrides `after`."},
			},
		},
		{
			Pattern: "GET /v1/adapters", ID: "listAdapters", Role: viewer,
			Summary: "List the adapters installed on this node.",
			Reply:   []apitypes.Adapter{},
		},
		{
			Pattern: "GET /v1/adapters/{name}", ID: "getAdapter", Role: viewer,
			Summary: "Get an adapter, with its property schemas.",
			Reply:   apitypes.Adapter{},
		},
	}},
	{"Nodes and hosts", []Route{
		{
			Pattern: "GET /v1/nodes", ID: "listNodes", Role: viewer,
			Summary: "List the nodes.",
			Reply:   []apitypes.NodeStatus{},
		},
		{
			Pattern: "POST /v1/nodes/{name}/drain", ID: "drainNode", Role: operator,
			Summary: "Move all hosts off the node, and wait until it owns none.",
			Reply:   apitypes.NodeReply{},
		},
		{
			Pattern: "POST /v1/nodes/{name}/pause", ID: "pauseNode", Role: operator,
			Summary: "Cordon the node: keep its hosts, but assign it no new ones.",
			Reply:   apitypes.NodeReply{},
		},
		{
			Pattern: "POST /v1/nodes/{name}/resume", ID: "resumeNode", Role: operator,
			Summary: "Uncordon the node, which also ends a drain or quarantine.",
			Reply:   apitypes.NodeReply{},
		},
		{
			Pattern: "POST /v1/nodes/{name}/remove", ID: "removeNode", Role: admin,
			Summary: "Remove a stopped node and revoke its certificate.",
			Reply:   apitypes.NodeReply{},
		},
		{
			Pattern: "GET /v1/pprof", ID: "getPprof", Role: admin,
			Summary: "Download a pprof profile of this node or of one of its adapters.",
			Details: "The status is 409 if the process is already being profiled, or if the adapter does not support profiling.",
			Media:   []string{binary},
			Params: []Param{
				{Name: "kind", Type: "", Values: []string{"cpu", "heap", "allocs", "goroutine"}, Description: "The kind of profile. The default is heap."},
				{Name: "seconds", Type: 0, Description: "The length of a CPU profile, at most 120. The default is 30."},
				{Name: "adapter", Type: "", Description: "Profile this adapter instead of the node."},
				{Name: "host", Type: "", Description: "The adapter's host, if several hosts on this node run it."},
			},
		},
		{
			Pattern: "GET /v1/hosts", ID: "listHosts", Role: viewer,
			Summary: "List the hosts.",
			Reply:   []apitypes.HostStatus{},
		},
		{
			Pattern: "GET /v1/hosts/{name}", ID: "getHost", Role: viewer,
			Summary: "Get a host, with its adapter processes.",
			Reply:   apitypes.HostStatus{},
		},
		{
			Pattern: "GET /v1/hosts/{name}/explain", ID: "explainHost", Role: viewer,
			Summary: "Explain why each node can or cannot own the host.",
			Reply:   []string{},
		},
		{
			Pattern: "POST /v1/hosts/{name}/move", ID: "moveHost", Role: operator,
			Summary: "Move the host's group.",
			Details: "Naming a node pins the group there.",
			Body:    apitypes.MoveRequest{}, Reply: apitypes.MoveReply{},
		},
		{
			Pattern: "POST /v1/hosts/{name}/resume", ID: "resumeHost", Role: operator,
			Summary: "Unpin the host's group.",
			Reply:   apitypes.HostStatus{},
		},
		{
			Pattern: "POST /v1/hosts/{name}/stop", ID: "stopHost", Role: operator,
			Summary: "Stop the host.",
			Reply:   apitypes.HostStatus{},
		},
		{
			Pattern: "POST /v1/hosts/{name}/start", ID: "startHost", Role: operator,
			Summary: "Start a stopped host.",
			Reply:   apitypes.HostStatus{},
		},
		{
			Pattern: "POST /v1/hosts/{name}/reset", ID: "resetHost", Role: operator,
			Summary: "Clear the failure count and retry immediately.",
			Reply:   apitypes.HostStatus{},
		},
		{
			Pattern: "POST /v1/hosts/{name}/drill", ID: "drillHost", Role: operator,
			Summary: "Run a failover drill.",
			Body:    apitypes.DrillRequest{}, Reply: apitypes.Drill{},
		},
	}},
	{"Locations and ports", []Route{
		{
			Pattern: "GET /v1/locations", ID: "listLocations", Role: viewer,
			Summary: "List the receive locations.",
			Reply:   []apitypes.LocationStatus{},
		},
		{
			Pattern: "GET /v1/locations/{name}", ID: "getLocation", Role: viewer,
			Summary: "Get a receive location.",
			Reply:   apitypes.LocationStatus{},
		},
		{
			Pattern: "POST /v1/locations/{name}/stop", ID: "stopLocation", Role: operator,
			Summary: "Stop receiving.",
			Reply:   apitypes.LocationStatus{},
		},
		{
			Pattern: "POST /v1/locations/{name}/start", ID: "startLocation", Role: operator,
			Summary: "Start a stopped location.",
			Reply:   apitypes.LocationStatus{},
		},
		{
			Pattern: "POST /v1/locations/{name}/poll", ID: "pollLocation", Role: operator,
			Summary: "Poll the source now.",
			Reply:   apitypes.LocationStatus{},
		},
		{
			Pattern: "POST /v1/locations/{name}/position", ID: "setPosition", Role: operator,
			Summary: "Set the position of a stopped location in its source.",
			Body:    apitypes.PositionRequest{}, Reply: apitypes.LocationStatus{},
		},
		{
			Pattern: "GET /v1/locations/{name}/release-preview", ID: "previewRelease", Role: operator,
			Summary: "List the items that releasing a held location would affect.",
			Reply:   apitypes.ReleasePreview{},
		},
		{
			Pattern: "POST /v1/locations/{name}/release-as-new", ID: "releaseAsNew", Role: operator,
			Summary: "Release a held location and send its unknown items.",
			Reply:   apitypes.LocationStatus{},
		},
		{
			Pattern: "POST /v1/locations/{name}/release-as-delivered", ID: "releaseAsDelivered", Role: operator,
			Summary: "Release a held location and treat its unknown items as delivered.",
			Reply:   apitypes.LocationStatus{},
		},
		{
			Pattern: "GET /v1/ports", ID: "listPorts", Role: viewer,
			Summary: "List the send ports.",
			Reply:   []apitypes.PortStatus{},
		},
		{
			Pattern: "GET /v1/ports/{name}", ID: "getPort", Role: viewer,
			Summary: "Get a send port.",
			Reply:   apitypes.PortStatus{},
		},
		{
			Pattern: "POST /v1/ports/{name}/stop", ID: "stopPort", Role: operator,
			Summary: "Stop sending.",
			Reply:   apitypes.PortStatus{},
		},
		{
			Pattern: "POST /v1/ports/{name}/start", ID: "startPort", Role: operator,
			Summary: "Start a stopped port.",
			Reply:   apitypes.PortStatus{},
		},
		{
			Pattern: "GET /v1/batches", ID: "listBatches", Role: viewer,
			Summary: "List the undelivered batches of all send ports.",
			Reply:   apitypes.BatchList{},
		},
		{
			Pattern: "GET /v1/ports/{name}/batches", ID: "listPortBatches", Role: viewer,
			Summary: "List a send port's undelivered batches.",
			Reply:   apitypes.BatchList{},
		},
		{
			Pattern: "POST /v1/ports/{name}/batches/close", ID: "closeBatches", Role: operator,
			Summary: "Close one or all open batches of a send port.",
			Details: "Returns the batches as they were before. They close within seconds, or as soon as the port's host runs again.",
			Body:    apitypes.BatchClose{}, Reply: apitypes.BatchList{},
		},
		{
			Pattern: "POST /v1/ports/{name}/acknowledge", ID: "acknowledgePort", Role: operator,
			Summary: "Clear the alerts about possible duplicates and replaced files.",
			Reply:   apitypes.PortStatus{},
		},
	}},
	{"Traffic", []Route{
		{
			Pattern: "GET /v1/traffic", ID: "getTrafficSummary", Role: viewer,
			Summary: "Get the current rates of all endpoints.",
			Reply:   apitypes.TrafficSummary{},
		},
		{
			Pattern: "GET /v1/locations/{name}/traffic", ID: "getLocationTraffic", Role: viewer,
			Summary: "Get a receive location's traffic over time.",
			Reply:   apitypes.Traffic{},
			Params:  period,
		},
		{
			Pattern: "GET /v1/ports/{name}/traffic", ID: "getPortTraffic", Role: viewer,
			Summary: "Get a send port's traffic over time.",
			Reply:   apitypes.Traffic{},
			Params:  period,
		},
	}},
	{"Messages", []Route{
		{
			Pattern: "GET /v1/messages", ID: "listMessages", Role: viewer,
			Summary: "Search for messages.",
			Reply:   apitypes.MessageList{},
			Query:   apitypes.MessageFilter{},
		},
		{
			Pattern: "GET /v1/messages/export", ID: "exportMessages", Role: viewer,
			Summary: "Export messages as CSV that is safe to open in a spreadsheet.",
			Details: "Without `limit`, it has every match. If the export fails after it has started, the connection is aborted.",
			Media:   []string{"text/csv"},
			Query:   apitypes.MessageFilter{},
		},
		{
			Pattern: "GET /v1/messages/{id}", ID: "getMessage", Role: viewer,
			Summary: "Get a message, with its properties and history.",
			Reply:   apitypes.Message{},
		},
		{
			Pattern: "GET /v1/messages/{id}/content", ID: "getMessageContent", Role: operator,
			Summary: "Download a part of a message.",
			Media:   []string{binary, "text/plain"},
			Params: []Param{
				{Name: "part", Type: 0, Description: "The part's number, starting at 0."},
				{Name: "show", Type: "", Values: []string{"text"}, Description: "Return the first MiB as plain text."},
			},
			Headers: []Param{
				{Name: "Fairlead-Content-Parts", Type: 0, Description: "The number of parts in the message."},
				{Name: "Fairlead-Content-Type", Type: "", Description: "The content type that the sender declared, percent-encoded."},
				{Name: "Fairlead-Content-From", Type: "", Description: "Where the content was found, percent-encoded."},
			},
		},
		{
			Pattern: "POST /v1/messages/resume", ID: "resumeMessages", Role: operator,
			Summary: "Retry messages, optionally at another port.",
			Body:    apitypes.MessageCommand{}, Reply: apitypes.CommandReply{},
		},
		{
			Pattern: "POST /v1/messages/{id}/resend", ID: "resendMessage", Role: operator,
			Summary: "Send the stored content of a settled message again, as a new message.",
			Details: "Every request sends another copy.",
			Body:    apitypes.ResendRequest{}, Reply: apitypes.ResendReply{},
		},
		{
			Pattern: "POST /v1/messages/discard", ID: "discardMessages", Role: operator,
			Summary: "Discard messages.",
			Body:    apitypes.MessageCommand{}, Reply: apitypes.CommandReply{},
		},
		{
			Pattern: "POST /v1/routes/test", ID: "testRoute", Role: viewer,
			Summary: "Show where a message would be routed.",
			Body:    apitypes.RouteRequest{}, Reply: apitypes.RouteReply{},
			FixedTimeout: true,
		},
	}},
	{"Deployments", []Route{
		{
			Pattern: "GET /v1/configuration", ID: "getConfiguration", Role: viewer,
			Summary: "Get the current deployment with its defaults, without secrets.",
			Reply:   apitypes.Configuration{},
		},
		{
			Pattern: "GET /v1/deployments", ID: "listDeployments", Role: viewer,
			Summary: "List the default application's deployments, newest first.",
			Reply:   []apitypes.Deployment{},
		},
		{
			Pattern: "POST /v1/deployments", ID: "deploy", Role: admin,
			Summary: "Deploy a file, or preview its effects.",
			Body:    apitypes.DeployRequest{}, Reply: apitypes.DeployReply{},
		},
		{
			Pattern: "GET /v1/deployments/{version}", ID: "getDeploymentFile", Role: admin,
			Summary: "Get a deployment's file.",
			Details: "The file may contain passwords, so this needs the socket or credentials, even on loopback.",
			Reply:   apitypes.DeploymentFile{},
		},
		{
			Pattern: "GET /v1/deployments/{version}/differences", ID: "compareDeployments", Role: viewer,
			Summary: "List the changes from another version.",
			Reply:   []string{},
			Params:  []Param{{Name: "from", Type: "", Description: "The version to compare with. The default is `newest`."}},
		},
		{
			Pattern: "POST /v1/deployments/{version}/restore", ID: "restoreDeployment", Role: admin,
			Summary: "Roll back to a version.",
			Details: "Here `newest` means the previous version of your only application; with several, it is refused. A number rolls back the application that it belongs to.",
			Body:    apitypes.RestoreRequest{}, Reply: apitypes.DeployReply{},
		},
		{
			Pattern: "GET /v1/applications", ID: "listApplications", Role: viewer,
			Summary: "List the deployed applications.",
			Reply:   []apitypes.Application{},
		},
		{
			Pattern: "GET /v1/applications/{name}/deployments", ID: "listApplicationDeployments", Role: viewer,
			Summary: "List an application's deployments, newest first.",
			Details: "Use their version numbers to get, compare and restore them.",
			Reply:   []apitypes.Deployment{},
		},
		{
			Pattern: "POST /v1/applications/{name}/remove", ID: "removeApplication", Role: admin,
			Summary: "Remove an application, or preview the effects.",
			Body:    apitypes.RemoveApplicationRequest{}, Reply: apitypes.DeployReply{},
		},
		{
			Pattern: "POST /v1/drafts/edit", ID: "editDraft", Role: admin,
			Summary: "Apply changes to a deployment file.",
			Details: "The rest of the file and its comments are kept, and nothing is stored. Needs the socket or credentials, even on loopback.",
			Body:    apitypes.DraftRequest{}, Reply: apitypes.Draft{},
		},
		{
			Pattern: "POST /v1/drafts/test", ID: "testDraft", Role: admin,
			Summary: "Connect to a location or port that is not deployed yet.",
			Details: "A node that may run the endpoint connects, without receiving or sending. Needs the socket or credentials, even on loopback.",
			Body:    apitypes.DraftTestRequest{}, Reply: apitypes.DraftTest{},
		},
	}},
	{"Embedded queues", []Route{
		{
			Pattern: "GET /v1/queues", ID: "listQueues", Role: viewer,
			Summary: "List the queues.",
			Reply:   []apitypes.QueueDetail{},
		},
		{
			Pattern: "GET /v1/queues/{name}", ID: "getQueue", Role: viewer,
			Summary: "Get a queue, with its readers.",
			Reply:   apitypes.QueueDetail{},
		},
		{
			Pattern: "GET /v1/queues/{name}/messages", ID: "peekQueue", Role: operator,
			Summary: "Peek at messages, truncated to 1 KiB each.",
			Reply:   []apitypes.QueueMessage{},
			Params: []Param{
				{Name: "from", Type: 0, Description: "The first sequence number. The default is the oldest waiting message."},
				{Name: "limit", Type: 0, Description: "The maximum number of messages: 10 by default, and at most 100."},
			},
		},
		{
			Pattern: "GET /v1/queues/{name}/messages/{sequence}", ID: "getQueueMessage", Role: operator,
			Summary: "Get a complete message without consuming it.",
			Reply:   apitypes.QueueMessage{},
		},
		{
			Pattern: "POST /v1/queues/{name}/put", ID: "putQueueMessage", Role: operator,
			Summary: "Add a message.",
			Body:    apitypes.QueuePut{}, Reply: apitypes.QueuePutReply{},
		},
		{
			Pattern: "POST /v1/queues/{name}/purge", ID: "purgeQueue", Role: operator,
			Summary: "Delete messages up to a sequence number.",
			Details: "Returns the queue as it was before.",
			Body:    apitypes.QueuePurge{}, Reply: apitypes.QueueDetail{},
		},
		{
			Pattern: "POST /v1/queues/{name}/delete", ID: "deleteQueue", Role: admin,
			Summary: "Delete the queue or one of its readers.",
			Details: "Returns the queue as it was before.",
			Body:    apitypes.QueueDelete{}, Reply: apitypes.QueueDetail{},
		},
	}},
	{"Cluster administration", []Route{
		{
			Pattern: "GET /v1/cluster/settings", ID: "getSettings", Role: viewer,
			Summary: "Get the cluster settings and the node files' values, without passwords.",
			Reply:   apitypes.ClusterSettings{},
		},
		{
			Pattern: "POST /v1/cluster/settings", ID: "setProfile", Role: admin,
			Summary: "Change the timing profile.",
			Body:    apitypes.ClusterChange{}, Reply: apitypes.ClusterSettings{},
		},
		{
			Pattern: "POST /v1/cluster/settings/values", ID: "editSettings", Role: admin,
			Summary: "Set or unset cluster settings.",
			Body:    apitypes.SettingsEdit{}, Reply: apitypes.ClusterSettings{},
		},
		{
			Pattern: "POST /v1/notify/test", ID: "testNotification", Role: admin,
			Summary: "Send a test notification from this node.",
			Reply:   []apitypes.NotifyResult{},
		},
		{
			Pattern: "GET /v1/secrets", ID: "listSecrets", Role: viewer,
			Summary: "List the names of the secrets and what uses them.",
			Reply:   []apitypes.Secret{},
		},
		{
			Pattern: "POST /v1/secrets/{name}", ID: "setSecret", Role: admin,
			Summary: "Create or update a secret.",
			Body:    apitypes.SecretValue{},
		},
		{
			Pattern: "POST /v1/secrets/{name}/remove", ID: "removeSecret", Role: admin,
			Summary: "Delete an unused secret.",
		},
		{
			Pattern: "POST /v1/secret-key/rotate", ID: "rotateSecretKey", Role: admin,
			Summary: "Re-encrypt all secrets with a new key.",
		},
		{
			Pattern: "POST /v1/secret-export", ID: "exportSecrets", Role: admin,
			Summary: "Download all secrets, encrypted with a passphrase.",
			Body:    apitypes.BackupRequest{},
			Media:   []string{binary}, FixedTimeout: true,
		},
		{
			Pattern: "POST /v1/backup", ID: "createBackup", Role: admin,
			Summary: "Download a backup, encrypted with a passphrase.",
			Body:    apitypes.BackupRequest{},
			Media:   []string{binary}, FixedTimeout: true,
		},
		{
			Pattern: "GET /v1/tokens", ID: "listTokens", Role: viewer,
			Summary: "List the tokens and client certificates, without their secrets.",
			Reply:   []apitypes.Token{},
		},
		{
			Pattern: "POST /v1/tokens/{name}", ID: "createToken", Role: admin,
			Summary: "Create a token or client certificate.",
			Details: "The secret is returned only once.",
			Body:    apitypes.TokenRequest{}, Reply: apitypes.NewToken{},
		},
		{
			Pattern: "POST /v1/tokens/{name}/remove", ID: "revokeToken", Role: admin,
			Summary: "Revoke a token or client certificate.",
		},
		{
			Pattern: "GET /v1/applications/{name}/grants", ID: "getGrants", Role: viewer,
			Summary: "List the resources that an application may use.",
			Reply:   apitypes.Grants{},
		},
		{
			Pattern: "POST /v1/applications/{name}/grants", ID: "editGrants", Role: admin,
			Summary: "Grant resources to an application, or revoke them.",
			Body:    apitypes.GrantsEdit{}, Reply: apitypes.Grants{},
		},
		{
			Pattern: "POST /v1/join-tokens", ID: "createJoinToken", Role: admin,
			Summary: "Create a single-use join token.",
			Body:    apitypes.JoinTokenRequest{}, Reply: apitypes.JoinToken{},
		},
		{
			Pattern: "POST /v1/credentials/rotate", ID: "rotateCredentials", Role: admin,
			Summary: "Replace the CA, the node certificates and the gossip key.",
		},
	}},
}
