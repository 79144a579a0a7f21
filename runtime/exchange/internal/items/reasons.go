package items

import (
	"strings"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Do not change these strings. Earlier versions wrote them to the ledger, and the code compares
// stored reasons with them.
const (
	// ReasonGone is the suspension reason for an item that left its source undelivered.
	ReasonGone = "it is not at the source any more, and not every port has confirmed it: look at the destination"
	// ReasonLeftOut is the suspension reason for an unlisted item that predates the location's
	// settings.
	ReasonLeftOut = "it is not listed any more, and not every port has confirmed it: it is gone, or the location's settings of today leave it out; " +
		"resume it when they take it again, or look at the destination and discard it"
	// ReasonSuffixGone is appended to a suspended item's reason when the item leaves its source.
	ReasonSuffixGone = "; it is not listed at its source any more"
	// reasonPrefixKept starts the suspension reason for an item whose content is on another node's disk.
	reasonPrefixKept = "its source does not have it any more, and its content is kept on "
	// reasonSenderLeft is the suspension reason for an unfinished request without its content.
	reasonSenderLeft = "the sender got no answer and has not repeated the request, and some ports may have the message; " +
		"ask the sender to repeat it, or check the destination and discard it"
)

// MissingReason returns the suspension reason for an item whose content is neither at the source
// nor on this node.
func MissingReason(f *pb.Fate) string {
	switch {
	case f.GetKeptOn() == "" && f.GetRequest() != nil:
		return reasonSenderLeft
	case f.GetKeptOn() == "":
		return ReasonGone
	}
	return reasonPrefixKept + f.GetKeptOn() + ": delivery resumes automatically when that node owns the location again; " +
		"if its data directory was lost or restored from a backup, check the destinations, discard the message, and submit the content again"
}

// LacksContent reports whether missing content was the only reason for a suspension.
func LacksContent(reason string) bool {
	reason = strings.TrimSuffix(reason, ReasonSuffixGone)
	return reason == ReasonGone || reason == ReasonLeftOut || reason == reasonSenderLeft || strings.HasPrefix(reason, reasonPrefixKept)
}

// AwaitsContent reports whether an item is suspended only because its content was unavailable.
func AwaitsContent(f *pb.Fate) bool {
	return f.GetState() == pb.Fate_SUSPENDED && LacksContent(f.GetReason())
}

// UnreadablePrefix starts the reason of an item that its source has failed to read.
const UnreadablePrefix = "cannot read the item: "
