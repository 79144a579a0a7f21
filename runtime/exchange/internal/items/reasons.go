package items

import (
	"cmp"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Suspension returns the change that suspends an item.
func Suspension(why reasons.Reason) *pb.Suspend {
	return &pb.Suspend{Reason: why.String(), Code: &pb.ReasonCode{Code: why.Code, Subject: why.Subject, Unlisted: why.Unlisted}}
}

// MissingReason returns the suspension reason for an item whose content is neither at the source
// nor on this node.
func MissingReason(f *pb.Fate) reasons.Reason {
	switch {
	case f.GetKeptOn() == "" && f.GetRequest() != nil:
		return reasons.Reason{Code: reasons.SenderLeft, Text: reasons.SenderLeftText}
	case f.GetKeptOn() == "":
		return reasons.Reason{Code: reasons.Gone, Text: reasons.GoneText}
	}
	text := reasons.StrandedPrefix + f.GetKeptOn() + ": delivery resumes automatically when that node owns the location again; " +
		"if its data directory was lost or restored from a backup, check the destinations, discard the message, and submit the content again"
	return reasons.Reason{Code: reasons.Stranded, Subject: f.GetKeptOn(), Text: text}
}

// OvertakenReason returns the suspension reason for a version that a newer one has passed.
func OvertakenReason(f *pb.Fate) reasons.Reason {
	why := cmp.Or(f.Suspension(), MissingReason(f))
	if why.Code == reasons.Stranded {
		why.Text = reasons.StrandedPrefix + why.Subject + ": a newer version has overtaken it, so it does not resume automatically; " +
			"check whether the destinations have it, and discard it unless they still need it"
	}
	return why
}

// AwaitsContent reports whether an item is suspended only because its content was unavailable.
func AwaitsContent(f *pb.Fate) bool { return f.Suspension().LacksContent() }

// AwaitsAny reports whether one of the ports has yet to get a message.
func AwaitsAny(f *pb.Fate, ports []string) bool {
	return slices.ContainsFunc(ports, func(port string) bool { return slices.Contains(f.AwaitedPorts(), port) })
}
