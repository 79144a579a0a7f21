package groups

import (
	"bytes"
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	"github.com/fairlead-io/fairlead/runtime/internal/outputs"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func (g *group) newExchange() *exchange.Exchange {
	cfg := exchange.Config{
		Tenure: g.tenure, Fate: g.Fate, Checkpoint: g.checkpoint, CheckDraw: g.checkDraw,
		Suspended: func(record string) int { return g.cfg.Ledger.Tally(record).Suspended },
		Propose:   g.propose, BatchCaller: g.cfg.BatchCaller, Spool: g.cfg.Spool, Kept: g.cfg.Sealer.Wrap(g.cfg.Kept),
		Node: g.cfg.Node, NewID: g.cfg.NewID, Tell: g.recordStep, Keep: g.archive, Traffic: g.cfg.Traffic, Tracer: g.cfg.Tracer, Fenced: g.fenced,
		Arrived: func(location, name string, _ map[string]string) { g.cfg.Arrivals.Note(location, name) },
		Steps:   g.cfg.Steps, Log: g.log, EarlierSteps: g.earlierSteps,
		ArchiveOutput:     g.archiveOutput,
		Untracked:         g.cfg.History.NoteUntracked,
		CheckKept:         g.cfg.Kept.CheckRoom,
		IgnoresDeliveryID: g.ignoresDeliveryID,
		HasOutageAlert:    g.hasOutageAlert,
		HideCredentials:   g.cfg.HideCredentials,
	}
	if g.tenure.Group == ownership.Local {
		cfg.Propose, cfg.View, cfg.AllFates = g.cfg.Peers.ProposeAndApply, g.cfg.Ledger.View, g.cfg.Ledger.Fates
	}
	return exchange.New(cfg)
}

func (gs *Groups) ignoresDeliveryID(port string) (ignores bool) {
	gs.cfg.Deployed.View(func(s *pb.State) {
		if d := gs.cfg.Deployed.Of(s); d != nil {
			ignores = planning.IgnoresDeliveryID(s, d.SendPorts[port].Adapter, gs.cfg.Deployed.Now(s).PinsOf(port))
		}
	})
	return ignores
}

func (gs *Groups) hasOutageAlert(port string) (open bool) {
	gs.cfg.Ledger.View(func(s *pb.State) {
		c := s.GetConcerns()[alerts.PortOutageKey(port)]
		open = c != nil && c.GetEndedMs() == 0 && c.GetType() != alerts.TypeSymptom
	})
	return open
}

// Fate returns an item's fate from the replica, or nil if it has none.
func (gs *Groups) Fate(record, key string) (f *pb.Fate) {
	gs.cfg.Ledger.View(func(s *pb.State) { f = s.GetLocations()[record].GetFates()[key] })
	return f
}

// recordStep adds an event to the message's history on this node.
func (gs *Groups) recordStep(h exchange.Event) {
	if gs.cfg.HideCredentials != nil {
		h.Context = gs.cfg.HideCredentials(h.Context)
	}
	if h.Written != "" {
		h.Text = tracking.WrittenPrefix + h.Written
	}
	gs.cfg.History.Note(tracking.Entry{
		At: h.At, Message: h.Message, Location: h.Location, Key: h.Key, Kind: h.Kind, Node: gs.cfg.Node, Port: h.Port,
		Attempt: h.Attempt, Size: h.Size, Text: h.Text, Name: h.Name, Context: h.Context, Facts: h.Facts,
	})
}

// archive stores a copy of a message's content, and then the manifest that is needed to resend it.
func (gs *Groups) archive(_ context.Context, m *exchange.Message, found manifest.Findings) error {
	var sizes []int64
	for _, p := range m.GetParts() {
		sizes = append(sizes, p.GetSize())
	}
	data, err := manifest.Encode(m, found, gs.cfg.Identity)
	if err != nil {
		return fmt.Errorf("encode the properties: %w", err)
	}
	// Parts that fit only one by one would evict everything, including each other.
	if err := gs.cfg.History.CheckFit(append(sizes, int64(len(data)))...); err != nil {
		return err
	}
	for i, p := range m.GetParts() {
		if err := gs.archivePart(m.GetId(), i, p); err != nil {
			return fmt.Errorf("part %d: %w", i, err)
		}
	}
	return gs.cfg.History.Content(m.GetId(), tracking.ManifestPart, bytes.NewReader(data))
}

func (gs *Groups) archivePart(message string, i int, p *adapterpb.Part) error {
	content, err := outputs.Open(p)
	if err != nil {
		return err
	}
	defer content.Close()
	return gs.cfg.History.Content(message, i, content)
}

// archiveOutput stores a copy of what a port was sent or has responded.
func (gs *Groups) archiveOutput(ctx context.Context, o outputs.Output) error {
	var d *config.Deployment
	gs.cfg.Deployed.View(func(s *pb.State) { d = gs.cfg.Deployed.Of(s) })
	a := outputs.Archive{Store: gs.cfg.History, Deployment: d, Resolve: gs.cfg.Launcher.ResolveReferences, HideCredentials: gs.cfg.HideCredentials}
	return a.Add(ctx, o)
}
