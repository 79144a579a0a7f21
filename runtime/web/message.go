package web

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// leftSource appears in Message.Where if the source no longer has the item.
const leftSource = "no longer at its source"

// messageView is a message with the commands that can work on it now.
type messageView struct {
	*api.Message

	CanResume, CanRedirect, CanDiscard, CanResend, CanRead bool
	// Unavailable explains why the content cannot be read or resent.
	Unavailable string
	// CanReplace is set only for users with the right to deploy, and NotReplaceable tells an operator why not.
	CanReplace     bool
	NotReplaceable string
	// Erasure is the request that erases the message, if the user may do that now.
	Erasure string
	// Parent is the ID of a part's item, which takes the commands in its place.
	Parent string
	// Targets are the ports to which the user may send the message.
	Targets []api.PortStatus

	Inputs     []contentView
	Deliveries []deliveryView
	hasCopy    bool
}

// Place returns where the content is, without the adapter's key for the item or advice for the CLI.
func (v *messageView) Place() string {
	if v.Gone && !v.Former {
		return leftSource
	}
	return strings.TrimSuffix(v.Where, ": "+v.Key)
}

// isGone reports whether a suspended message's item is missing from its source now. An item that
// vanished during delivery does not count, because its reason stays the same when it returns.
func (v *messageView) isGone() bool {
	return v.Gone && !(reasons.Reason{Code: v.ReasonCode}).IsOnlyMissing()
}

// MaxReplacement returns the size limit of an upload.
func (*messageView) MaxReplacement() int { return apitypes.MaxReplacement }

func messagePage(r *request) (string, any, error) {
	m, err := r.backend.Message(r.Context(), r.PathValue("id"))
	if err != nil {
		return "", nil, err
	}
	v := &messageView{Message: m}
	v.Targets = r.portsFor(*m)
	v.Parent, _ = pipeline.ParentOf(m.ID, m.Context)
	isOperator := r.isOperatorOf(r.health.HostOf("location", m.Location), m.Location)
	if v.Parent == "" && isOperator {
		r.offerCommands(v)
	}
	if !isOperator {
		v.Unavailable = "To read the content or run a command on this message, you need the right to operate its location"
	}
	v.Erasure = r.erasureOf(m)
	v.Inputs = inputsOf(m, v.CanRead)
	mayHaveOutputs := v.hasCopy || r.deployment().ReceiveLocations[m.Location].Track == config.TrackContent
	v.Deliveries = deliveriesOf(m, isOperator && mayHaveOutputs)
	return cmp.Or(m.Name, m.Subject, m.Key), v, nil
}

func (r *request) offerCommands(v *messageView) {
	stored := extra(r, func(b api.CopyChecker, ctx context.Context) (*api.StoredCopy, error) { return b.CheckCopy(ctx, v.ID) })
	if stored == nil { // a slow node must not hide a command that may work
		stored = &api.StoredCopy{Found: true}
	}
	v.hasCopy = stored.Found
	v.CanRead = stored.Found
	switch v.State {
	case api.MessageSuspended, api.MessageInFlight, api.MessageInDoubt:
		v.CanDiscard = r.status.Cluster.Quorum && takesCommands(*v.Message)
		canSend := v.CanDiscard && !v.Former
		suspended := v.State == api.MessageSuspended
		v.CanRedirect = canSend && !v.isGone()
		v.CanResume = v.CanRedirect
		if canSend && suspended {
			r.offerReplace(v)
		}
		v.CanRead = stored.Found || r.isReadableAtSource(v.Message)
		if !v.CanRead {
			v.Unavailable = "The content cannot be shown now: " + cmp.Or(stored.WhyMissing, "no running node has a copy")
		}
	case api.MessageSettled, api.MessageDelivered, api.MessageDiscarded:
		v.CanResend = r.status.Cluster.Quorum && stored.ResendRefusal == ""
		if stored.ResendRefusal != "" {
			v.Unavailable = "This message cannot be resent: " + stored.ResendRefusal
		}
	}
}

func (r *request) erasureOf(m *api.Message) string {
	_, supported := r.backend.(api.Eraser)
	allowed := supported && r.status.Cluster.Quorum && r.missingDeployRight(appname.Of(m.Location)) == ""
	ended := isFinished(*m) || m.State == apitypes.MessageNotSent || m.State == apitypes.MessageUnknown
	if !allowed || !ended || m.Context[apitypes.ErasedProperty] != "" {
		return ""
	}
	data, _ := json.Marshal(apitypes.EraseRequest{Filter: api.MessageFilter{ID: m.ID}, IDs: []string{m.ID}}) // its types cannot fail
	return string(data)
}

func (r *request) offerReplace(v *messageView) {
	if missing := r.missingDeployRight(appname.Of(v.Location)); missing != "" {
		v.NotReplaceable = "it needs " + missing
		return
	}
	_, supported := r.backend.(api.Replacer)
	v.NotReplaceable = extra(r, func(b api.Replacer, ctx context.Context) (string, error) { return b.CheckReplace(ctx, v.ID) })
	v.CanReplace = supported && v.NotReplaceable == ""
}

// stepTitles has the kinds of steps whose names mean little to users, or sound like an outcome.
var stepTitles = map[string]string{
	apitypes.StepSettled: "Finished at the source", apitypes.StepCounted: "Step ran", apitypes.StepProcessed: "Properties set",
	apitypes.StepAsked: "Checked for an earlier send", apitypes.StepTakenAgain: "Picked up again", apitypes.StepResponded: "Response",
	apitypes.StepAcknowledged: "Receipt sent",
}

var stepPrepositions = map[string]string{apitypes.StepRouted: "to", apitypes.StepSent: "to", apitypes.StepResponded: "from"}

// stepTitle returns the words before the step's port.
func stepTitle(s api.Step) string {
	title := cmp.Or(stepTitles[s.Kind], capitalize(strings.ReplaceAll(s.Kind, "-", " ")))
	if s.Port == "" {
		return title
	}
	return title + " " + cmp.Or(stepPrepositions[s.Kind], "at")
}

// isReadableAtSource reports whether an undelivered message's location can read it on request.
func (r *request) isReadableAtSource(m *api.Message) bool {
	gone := m.Former || m.Gone || m.ReasonCode == reasons.Stranded
	if gone || m.State != api.MessageSuspended { // a delivery has exclusive use of its item
		return false
	}
	return slices.ContainsFunc(r.status.ReceiveLocations, func(l api.LocationStatus) bool {
		readable := l.Node != "" && !l.Pushed
		return l.Name == m.Location && readable
	})
}
