package alerts

import (
	"fmt"
	"strings"
)

// recoveries describes the end of an alert, by type. Each text must also be true if the object was
// removed. A type without a text can end while its damage remains, or needs its ID to be understood.
var recoveries = map[string]string{
	typeCertificateRejected: "the other nodes accept this node's certificate again",
	typeClusterDuplicated:   "no second copy of {object} is seen anymore",
	typeNoQuorum:            "{object} has quorum again",
	typeNodeCloned:          "{object} no longer has a clone",
	typeDiskUnwritable:      "the disk of {object} is no longer unwritable",
	typeNodeDead:            "{object} is no longer missing",
	typeNodeSuspect:         "{object} is no longer missing",
	typeNodeAbsent:          "{object} is no longer missing",
	typeQueueUnavailable:    "the {id} is no longer missing",
	typeQueueServerDown:     "the queue server of {object} is no longer down",
	typeQueueDamaged:        "the queue server of {object} is no longer stopped by damage",
	typeQueuePortClosed:     "the queue port of {object} is no longer closed",
	typeProcessStuck:        "a process of {object} is no longer stuck",
	typeHostFailed:          "{object} is no longer down",
	typeHostUnowned:         "{object} is no longer down",
	typeHostBlocked:         "{object} is no longer blocked",
	typeHostNotRunning:      "{object} is no longer down",
	typeAddressFailed:       "an address of {object} is no longer failing",
	typePortFailing:         "{object} is no longer failing",
	typeStepFailing:         "the steps of {object} are no longer failing",
	typeCounterHeld:         "a counter of {object} is no longer on hold",
	typeCounterExhausted:    "a counter of {object} is no longer exhausted",
	typeLocationBlocked:     "{object} is no longer blocked",
	typeLocationFailing:     "{object} is no longer failing",
	typeListingStalled:      "{object} is no longer stalled",
	typeNodeOverloaded:      "{object} is no longer overloaded",
	typeNodeQuarantined:     "{object} is no longer quarantined",
	typeDependencyFailed:    "a dependency of {object} is no longer failing",
	typeDiskLow:             "{object} is no longer low on disk space",
	typeNotificationsFailed: "notifications of {object} are no longer failing",
	typeHostStopped:         "{object} is no longer stopped",
	typePortStopped:         "{object} is no longer stopped",
	typeLocationStopped:     "{object} is no longer stopped",
	typeItemsUndelivered:    "items are no longer late at {object}",
	typeMessagesSuspended:   "{object} no longer has suspended messages",
	typeMessagesInDoubt:     "{object} no longer has messages in doubt",
	typeEndpointWarning:     "{object} no longer has a warning",
	typePartnerCertificate:  "{object} no longer reports an expiring partner certificate",
	typeNodeDraining:        "{object} is no longer drained",
	typeNodePaused:          "{object} is no longer cordoned",
}

// Recovery describes the end of a recorded alert. Older ledgers record no type.
func Recovery(typ, kind, name, key string) string {
	object := kind + " " + name
	id := strings.TrimPrefix(key, subject{kind, name}.key(""))
	if text, ok := recoveries[typ]; ok {
		return strings.NewReplacer("{object}", object, "{id}", id).Replace(text)
	}
	if typ == "" || typ == TypeSymptom {
		return fmt.Sprintf("an alert for %s has cleared (%s)", object, id)
	}
	text := fmt.Sprintf("the alert %q for %s has cleared", TypeOf(typ).Label, object)
	if kind == "cluster" { // only the ID names the queue, token or condition
		text += " (" + id + ")"
	}
	return text
}
