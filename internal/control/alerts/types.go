package alerts

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	// Critical means that an operator must act now.
	Critical = "critical"
	// Warning means that an operator must act soon.
	Warning = "warning"
	// Info needs no action. It does not count as needing attention, and sends no notification.
	Info = "info"
)

// Type describes all alerts with one value of [api.Attention.Type].
type Type struct {
	Severity string
	// Label is the subject's health in a few words. It defaults to the words of the type's name.
	Label string
	// Messages selects the messages that the alert counts, if any: a state, AnyState or WithNotice.
	Messages string
	// Expires marks a past incident, whose alert clears after a day.
	Expires bool

	// needsRunning means that the condition cannot be observed while the subject is stopped.
	needsRunning bool
	mutedBy      muteRule
	rank         int
}

const (
	// AnyState selects all undelivered messages of an alert's subject.
	AnyState = "any"
	// WithNotice selects the messages with the notice that the alert's type is named after.
	WithNotice = "notice"
)

// muteRule says whose mute covers an alert.
type muteRule int

const (
	itsSubject muteRule = iota
	nothing             // the alert concerns all applications, or could expire during the mute
	onlyApplication
	startingHosts // one alert covers all starting hosts of an application
)

// The alert types, in the order in which alerts are shown. Scripts depend on their names. Each needs
// an entry in docs/reference/alerts.md.
var (
	// Messages are not flowing, a node is down, or data is lost.
	typeCertificateRejected = define("certificate-rejected", Critical, Type{})
	typeClusterDuplicated   = define("cluster-duplicated", Critical, Type{})
	typeNoQuorum            = define("no-quorum", Critical, Type{})
	typeUpgradeBlocked      = define("upgrade-blocked", Critical, Type{})
	typeNodeCloned          = define("node-cloned", Critical, Type{Label: "cloned"})
	typeDiskUnwritable      = define("disk-unwritable", Critical, Type{})
	typeNodeDead            = define("node-dead", Critical, Type{Label: "dead"})
	typeQueueUnavailable    = define("queue-unavailable", Critical, Type{Label: "unavailable"})
	typeQueueServerDown     = define("queue-server-down", Critical, Type{})
	typeQueueDamaged        = define("queue-damaged", Critical, Type{})
	typeQueuePortClosed     = define("queue-port-closed", Critical, Type{})
	typeProcessStuck        = define("process-stuck", Critical, Type{})
	typeHostFailed          = define("host-failed", Critical, Type{Label: "failed"})
	typeHostUnowned         = define("host-unowned", Critical, Type{Label: "unowned"})
	typeHostBlocked         = define("host-blocked", Critical, Type{Label: "blocked"})
	typeHostNotRunning      = define("host-not-running", Critical, Type{Label: "not running"})
	typeAddressFailed       = define("address-failed", Critical, Type{needsRunning: true})
	typePortFailing         = define("port-failing", Critical, Type{Label: "failing", needsRunning: true})
	typeSendStalled         = define("send-stalled", Critical, Type{Label: "not responding", needsRunning: true})
	typeStepFailing         = define("step-failing", Critical, Type{needsRunning: true})
	typeCounterHeld         = define("counter-held", Critical, Type{Label: "counter on hold"})
	typeCounterExhausted    = define("counter-exhausted", Critical, Type{})
	typeLocationBlocked     = define("location-blocked", Critical, Type{Label: "blocked", needsRunning: true})
	typeLocationFailing     = define("location-failing", Critical, Type{Label: "failing", needsRunning: true})
	typeListingStalled      = define("listing-stalled", Critical, Type{Label: "not responding", needsRunning: true})
	typeContentStranded     = define("content-stranded", Critical, Type{Messages: AnyState})
	typeQueueReset          = define("queue-reset", Critical, Type{Expires: true})
	typeQueueLoss           = define("queue-loss", Critical, Type{Expires: true})

	// One more failure would stop messages.
	typeNodeSuspect         = define("node-suspect", Warning, Type{Label: "suspect"})
	typeFailoverRisk        = define("failover-risk", Warning, Type{Label: "failover at risk"})
	typeQueueReplicaMissing = define("queue-replica-missing", Warning, Type{Label: "replica missing"})
	typeNodeOverloaded      = define("node-overloaded", Warning, Type{Label: "overloaded"})
	typeNodeQuarantined     = define("node-quarantined", Warning, Type{Label: "quarantined"})
	typeNodeAbsent          = define("node-absent", Warning, Type{Label: "absent"})
	typeNoAdapters          = define("no-adapters", Warning, Type{})
	typeAdapterMissing      = define("adapter-missing", Warning, Type{})
	typeDependencyFailed    = define("dependency-failed", Warning, Type{needsRunning: true})
	typeDiskSlow            = define("disk-slow", Warning, Type{})
	typeDiskLow             = define("disk-low", Warning, Type{})
	typeJournalUnwritable   = define("journal-unwritable", Warning, Type{})
	typeJournalDamaged      = define("journal-damaged", Warning, Type{Expires: true})
	typeJournalIncomplete   = define("journal-incomplete", Warning, Type{})
	typeQueueRepaired       = define("queue-repaired", Warning, Type{Expires: true})
	typeQueueStorageLow     = define("queue-storage-low", Warning, Type{})
	typeNotificationsFailed = define("notifications-failed", Warning, Type{})

	// Some messages are waiting.
	typeRehearsal            = define("rehearsal", Warning, Type{mutedBy: nothing})
	typeHostStarting         = define("host-starting", Warning, Type{Label: "starting", mutedBy: startingHosts})
	typeLocationLoading      = define("location-loading", Warning, Type{Label: "loading", needsRunning: true})
	typeHostStopped          = define("host-stopped", Warning, Type{Label: "stopped"})
	typePortStopped          = define("port-stopped", Warning, Type{Label: "stopped"})
	typeLocationStopped      = define("location-stopped", Warning, Type{Label: "stopped"})
	typeSpoolFull            = define("spool-full", Warning, Type{needsRunning: true, mutedBy: nothing})
	typeItemsUndelivered     = define("items-undelivered", Warning, Type{Label: "items waiting", needsRunning: true})
	typeExpectedOverdue      = define("expected-overdue", Warning, Type{Label: "items overdue", needsRunning: true})
	typeMessagesSuspended    = define("messages-suspended", Warning, Type{Messages: api.MessageSuspended})
	typeItemsHeld            = define("items-held", Warning, Type{needsRunning: true, Messages: api.MessageSuspended})
	typeMessagesInDoubt      = define("messages-in-doubt", Warning, Type{Messages: api.MessageInDoubt})
	typeItemsExcluded        = define("items-excluded", Warning, Type{Label: "items skipped", needsRunning: true})
	typeItemsOrphaned        = define("items-orphaned", Warning, Type{Label: "items left behind", Messages: AnyState})
	typeBatchesAbandoned     = define("batches-abandoned", Warning, Type{mutedBy: onlyApplication})
	typeQueueUnread          = define("queue-unread", Warning, Type{Label: "no reader", mutedBy: onlyApplication})
	typeQueueReaderAbandoned = define("queue-reader-abandoned", Warning, Type{Label: "reader abandoned", mutedBy: onlyApplication})

	// The destinations must be checked.
	typeDataDirCopied     = define("data-dir-copied", Warning, Type{Expires: true})
	typeFileReplaced      = define("file-replaced", Warning, Type{Label: "file overwritten", Expires: true, mutedBy: nothing, Messages: WithNotice})
	typePossibleDuplicate = define("possible-duplicate", Warning, Type{Expires: true, mutedBy: nothing, Messages: WithNotice})
	typeResponseLost      = define("response-lost", Warning, Type{Expires: true, mutedBy: nothing, Messages: WithNotice})

	// Something must be fixed before it causes an outage.
	typeClockSkew            = define("clock-skew", Warning, Type{})
	typeEndpointWarning      = define("endpoint-warning", Warning, Type{Label: "adapter warning", needsRunning: true})
	typePartnerCertificate   = define("partner-certificate", Warning, Type{Label: "certificate expiring", needsRunning: true})
	typeStepWarning          = define("step-warning", Warning, Type{needsRunning: true})
	typeItemsNotRemoved      = define("items-not-removed", Warning, Type{needsRunning: true})
	typeNodeDraining         = define("node-draining", Warning, Type{Label: "draining"})
	typeNodePaused           = define("node-paused", Warning, Type{Label: "paused"})
	typeDrillFailed          = define("drill-failed", Warning, Type{})
	typeQueueUnderReplicated = define("queue-under-replicated", Warning, Type{Label: "too few replicas"})
	typeCertificateExpiring  = define("certificate-expiring", Warning, Type{})
	typeTokenExpiring        = define("token-expiring", Warning, Type{})
	typeCounterLow           = define("counter-low", Warning, Type{})
	typeDeployFileError      = define("deploy-file-error", Warning, Type{})
	typeDeploymentInvalid    = define("deployment-invalid", Warning, Type{})

	// No action is needed.
	typeDeliveryInferred = define("delivery-inferred", Info, Type{Expires: true, mutedBy: nothing, Messages: WithNotice})
	typeHistoryShort     = define("history-short", Info, Type{})
	typeJournalShort     = define("journal-short", Info, Type{})
)

var types = map[string]Type{}

func define(name, severity string, t Type) string {
	t.Severity = severity
	t.rank = len(types)
	types[name] = t
	return name
}

// TypeOf describes a type. An unknown one, from another release, is a warning.
func TypeOf(name string) Type {
	t, known := types[name]
	if !known {
		t = Type{Severity: Warning, rank: len(types)}
	}
	t.Label = cmp.Or(t.Label, strings.ReplaceAll(name, "-", " "), "needs attention")
	return t
}

// CompareTypes orders alert types by urgency, the most urgent first.
func CompareTypes(a, b string) int { return cmp.Compare(TypeOf(a).rank, TypeOf(b).rank) }

// sortAlerts puts the most urgent alerts first, and muted ones last.
func sortAlerts(all []api.Attention) {
	rank := func(a api.Attention) int {
		if a.Muted != nil {
			return len(types) + TypeOf(a.Type).rank
		}
		return TypeOf(a.Type).rank
	}
	slices.SortStableFunc(all, func(a, b api.Attention) int { return cmp.Compare(rank(a), rank(b)) })
}

// Actionable returns the alerts that count as needing attention.
func Actionable(all []api.Attention) []api.Attention {
	return slices.DeleteFunc(WithoutSymptoms(all), func(a api.Attention) bool { return a.Severity == Info })
}

// Informational returns the alerts that need no action.
func Informational(all []api.Attention) []api.Attention {
	return slices.DeleteFunc(WithoutSymptoms(all), func(a api.Attention) bool { return a.Severity != Info })
}
