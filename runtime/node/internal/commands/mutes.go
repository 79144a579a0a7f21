package commands

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	maxMuteDays     = 7
	maxMuteDuration = maxMuteDays * 24 * time.Hour
	maxMuteReason   = 200 // characters
)

var _ api.Muter = (*Runner)(nil)

// Mute implements api.Muter.
func (rn *Runner) Mute(ctx context.Context, r apitypes.MuteRequest) (*apitypes.Mute, error) {
	target, exists, err := rn.muteTarget(ctx, r.Kind, r.Name)
	if err != nil {
		return nil, err
	}
	m, err := newMute(r, time.Now())
	if err != nil {
		return nil, err
	}
	if !exists {
		return nil, api.NotFound("there is no %s %q; see `fairlead %s list`", r.Kind, r.Name, r.Kind)
	}
	m.By = cmp.Or(api.Caller(ctx), "an operator")
	stored := &pb.Mute{
		Kind: m.Kind, Name: m.Name, Application: target.Application(),
		Reason: m.Reason, By: m.By, SinceMs: m.Since.UnixMilli(), UntilMs: m.Until.UnixMilli(),
	}
	if err := rn.commitMute(ctx, stored); err != nil {
		return nil, err
	}
	return m, nil
}

// Unmute implements api.Muter. The object may no longer exist.
func (rn *Runner) Unmute(ctx context.Context, r apitypes.UnmuteRequest) (*apitypes.Mute, error) {
	target, _, err := rn.muteTarget(ctx, r.Kind, r.Name)
	if err != nil {
		return nil, err
	}
	list, err := rn.cfg.View.ListMutes(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(list.Mutes, func(m apitypes.Mute) bool { return m.Kind == r.Kind && m.Name == r.Name })
	if i < 0 {
		return nil, api.NotFound("%s %s has no mute of its own; see `fairlead alert list`", r.Kind, r.Name)
	}
	if err := rn.commitMute(ctx, &pb.Mute{Kind: r.Kind, Name: r.Name, Application: target.Application()}); err != nil {
		return nil, err
	}
	return &list.Mutes[i], nil
}

// newMute validates a request's reason and end time.
func newMute(r apitypes.MuteRequest, now time.Time) (*apitypes.Mute, error) {
	reason := strings.TrimSpace(r.Reason)
	length := r.DurationMS
	if r.Until != nil {
		length = r.Until.UnixMilli() - now.UnixMilli()
	}
	switch {
	case reason == "":
		return nil, api.BadRequest("a mute needs a reason")
	case utf8.RuneCountInString(reason) > maxMuteReason || strings.ContainsFunc(reason, unicode.IsControl):
		return nil, api.BadRequest("the reason must be one line of at most %d characters", maxMuteReason)
	case (r.Until == nil) == (r.DurationMS == 0):
		return nil, api.BadRequest("a mute needs either a duration or an end time")
	case length <= 0:
		return nil, api.BadRequest("a mute must end in the future")
	case length > maxMuteDuration.Milliseconds():
		return nil, api.BadRequest("a mute can last at most %d days; mute again later to extend it", maxMuteDays)
	}
	since := now.UTC().Truncate(time.Millisecond)
	until := since.Add(time.Duration(length) * time.Millisecond)
	return &apitypes.Mute{Kind: r.Kind, Name: r.Name, Reason: reason, Since: since, Until: until}, nil
}

// muteTarget looks up an object, and returns an error unless the caller may mute it.
func (rn *Runner) muteTarget(ctx context.Context, kind, name string) (target alerts.MuteTarget, exists bool, err error) {
	if !slices.Contains(apitypes.MuteKinds, kind) {
		return target, false, api.BadRequest("invalid kind %q: must be one of %s", kind, strings.Join(apitypes.MuteKinds, ", "))
	}
	s, err := rn.cfg.View.Status(ctx)
	if err != nil {
		return target, false, err
	}
	target = alerts.MuteTargetOf(s, kind, name)
	if err := target.Authorize(ctx, s); err != nil {
		return target, false, err
	}
	exists = slices.Contains(alerts.MuteTargetsOfKind(s, kind), target)
	if !exists && !s.Cluster.Quorum {
		return target, false, api.Unavailable("cannot look up %s %s: this node has no quorum", kind, name)
	}
	return target, exists, nil
}

func (rn *Runner) commitMute(ctx context.Context, m *pb.Mute) error {
	switch err := rn.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetMute{SetMute: m}}); {
	case errors.Is(err, ledger.ErrIllegal):
		return api.Conflict("the limit of %d mutes, including the last day's acknowledgments, is reached; end some mutes, and mute their host or application instead", ledger.MaxMutes)
	case err != nil:
		return api.Unavailable("the mute of %s %s may or may not have changed: %v; see `fairlead alert list`", m.Kind, m.Name, err)
	}
	return nil
}
