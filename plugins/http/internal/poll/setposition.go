package poll

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Positions as operators see and set them.
const (
	atStart     = "start"
	atCurrent   = "current"
	pagePrefix  = "page="
	sincePrefix = "since="

	setPosition = "stop the location and run `fairlead location set-position` with "
)

var _ sdk.Positioner = (*source)(nil)

// SetPosition implements [sdk.Positioner].
func (s *source) SetPosition(ctx context.Context, text string) error {
	s.stop()
	var next storable = &noPosition{}
	var err error
	switch r := s.reader.(type) {
	case *feed:
		next, err = r.moved(ctx, text)
	case *collection:
		next, err = r.moved(ctx, text)
	default:
		if text != atStart {
			err = errors.New("the only valid position of a document is start")
		}
	}
	if err != nil {
		return err
	}
	defer s.reset() // even a failed save may take effect
	return s.ledger.SavePosition(ctx, encode(next), next.String())
}

// moved returns the stored position with an operator's change. Undelivered records stay in it.
func (d *feed) moved(ctx context.Context, text string) (*position, error) {
	p := &position{}
	if err := d.store.load(ctx, p); err != nil && (!errors.Is(err, errOtherSettings) || text == atCurrent) {
		return nil, err
	}
	if d.recovery.done() {
		p.giveUp(d.missing())
	}
	next := &position{Undelivered: p.Undelivered, Settings: settingsHash(d.p), Prefix: newPrefix()}
	token, isPage := strings.CutPrefix(text, pagePrefix)
	switch {
	case text == atStart:
		next.Window.From = d.p.Since.start()
		return next, nil
	case text == atCurrent, text == p.String():
		if d.p.Since.isSet() == p.Window.From.IsZero() {
			return nil, errors.New("since was added or removed, so the position cannot be kept; use start, since=TIME or page=VALUE")
		}
		if p.Inserted {
			p.Trial = trial{} // it would report the same records again
		}
		p.Inserted = false
		p.SkippedTies = false
		p.Scrolls = false
		p.Window.Shortened = false
		p.Settings = next.Settings
		return p, nil
	case d.p.Since.isSet():
		from, valid := parseTime(strings.TrimPrefix(text, sincePrefix), d.p.Since.zone())
		if !valid {
			return nil, errors.New("the position must be start, current or a time, as in since=2026-01-01T00:00:00Z")
		}
		next.Window.From = from.Truncate(time.Second)
		return next, nil
	case !isPage:
		return nil, errors.New("the position must be start, current or page=VALUE")
	case d.p.Paging.DeltaParameter != "" && !d.p.Paging.queryOf(token).Has(d.p.Paging.DeltaParameter):
		return nil, errors.New("the page must name its parameter, as in page=" + d.p.Paging.DeltaParameter + "=VALUE")
	case d.p.Paging.counts() && strings.Trim(token, "0123456789") != "":
		return nil, errors.New("the page must be a number, as in page=200")
	case d.p.Paging.followsLinks() && (strings.IndexAny(token, "/?") != 0 || strings.HasPrefix(token, "//")):
		return nil, errors.New("the page must be a path or a query, as in page=/orders?after=200")
	}
	next.Page = token
	return next, nil
}

// moved returns the stored scope with an operator's change.
func (c *collection) moved(ctx context.Context, text string) (*scope, error) {
	path := keyPrefix(c.p.URL)
	switch text {
	case atStart:
		return &scope{Path: path, Prefix: newPrefix()}, nil
	case atCurrent:
		stored := &scope{Prefix: path}
		err := c.store.load(ctx, stored)
		return &scope{Path: path, Prefix: stored.Prefix, baseline: stored.baseline}, err
	}
	return nil, errors.New("the location reads every page, so the position must be start or current")
}

// newPrefix starts the item keys of a replay, because the runtime still remembers earlier deliveries.
func newPrefix() string { return digest(time.Now().String())[:8] + ":" }

// noPosition is the position of a location that has read nothing, or needs none.
type noPosition struct{}

func (*noPosition) String() string { return atStart }

func (p *position) String() string {
	if p.isAtStart() {
		return atStart
	}
	if !p.Window.From.IsZero() {
		return sincePrefix + p.Window.From.Format(time.RFC3339)
	}
	return pagePrefix + p.Page
}

func (*scope) String() string { return atCurrent }

func (v *version) String() string {
	if v.Found == "" {
		return atStart
	}
	return "the version found at " + v.Found
}
