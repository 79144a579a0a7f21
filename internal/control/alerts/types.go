package alerts

// Alert types, the values of [api.Attention.Type]. Scripts may depend on them. Each needs an entry
// in docs/how-to/troubleshooting.md.
const (
	typeNoQuorum            = "no-quorum"
	typeCertificateRejected = "certificate-rejected"
	typeDeploymentInvalid   = "deployment-invalid"
	typeAdapterMissing      = "adapter-missing"
	typeFailoverRisk        = "failover-risk"

	typeNodeDead            = "node-dead"
	typeNodeSuspect         = "node-suspect"
	typeNodeDraining        = "node-draining"
	typeNodePaused          = "node-paused"
	typeNodeQuarantined     = "node-quarantined"
	typeNodeOverloaded      = "node-overloaded"
	typeNodeCloned          = "node-cloned"
	typeNoAdapters          = "no-adapters"
	typeDeployFileError     = "deploy-file-error"
	typeCertificateExpiring = "certificate-expiring"
	typeNotificationsFailed = "notifications-failed"
	typeDiskLow             = "disk-low"
	typeDiskUnwritable      = "disk-unwritable"
	typeDataDirCopied       = "data-dir-copied"

	typeHostFailed     = "host-failed"
	typeHostUnowned    = "host-unowned"
	typeHostStopped    = "host-stopped"
	typeHostNotRunning = "host-not-running"
	typeHostStarting   = "host-starting"
	typeProcessStuck   = "process-stuck"
	typeDrillFailed    = "drill-failed"
	typeAddressFailed  = "address-failed"

	typeHostBlocked      = "host-blocked"
	typeDependencyFailed = "dependency-failed"

	typeLocationStopped   = "location-stopped"
	typeLocationBlocked   = "location-blocked"
	typeLocationFailing   = "location-failing"
	typeSpoolFull         = "spool-full"
	typeListingStalled    = "listing-stalled"
	typeExpectedOverdue   = "expected-overdue"
	typeItemsUndelivered  = "items-undelivered"
	typeItemsExcluded     = "items-excluded"
	typeItemsNotRemoved   = "items-not-removed"
	typeItemsHeld         = "items-held"
	typeItemsOrphaned     = "items-orphaned"
	typeMessagesSuspended = "messages-suspended"
	typeMessagesInDoubt   = "messages-in-doubt"
	typeContentStranded   = "content-stranded"

	typePortStopped       = "port-stopped"
	typePortFailing       = "port-failing"
	typePossibleDuplicate = "possible-duplicate"
	typeResponseLost      = "response-lost"
	typeFileReplaced      = "file-replaced"

	typeEndpointWarning = "endpoint-warning"

	typeStepFailing = "step-failing"
	typeStepWarning = "step-warning"

	typeQueueServerDown      = "queue-server-down"
	typeQueueStorageLow      = "queue-storage-low"
	typeQueuePortClosed      = "queue-port-closed"
	typeQueueReplicaMissing  = "queue-replica-missing"
	typeQueueUnderReplicated = "queue-under-replicated"
	typeQueueUnread          = "queue-unread"
	typeBatchesAbandoned     = "batches-abandoned"
	typeQueueReaderAbandoned = "queue-reader-abandoned"
	typeQueueReset           = "queue-reset"
)
