package main

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// reportInterval is the interval between status reports to the node.
const reportInterval = time.Second

// queues is the running server.
type queues struct {
	settings queueserver.Settings
	ns       *server.Server
	janitor  *janitor
	handover *handover
	importer *importer
	catchUp  *catchUp
	scrubber *scrubber
	trust    trust
	swept    sweep
	apps     *applications
	// adminPassword is the password of the system account. It never leaves this process.
	adminPassword string
	// writeError is the first write that NATS could not complete.
	writeError atomic.Pointer[string]
	log        *slog.Logger
}

// serve starts the server, and returns when adapters can connect.
func serve(s queueserver.Settings, log *slog.Logger) (*queues, error) {
	q := &queues{settings: s, adminPassword: rand.Text(), log: log}
	q.trust.set(s)
	o, err := q.options(s)
	if err != nil {
		return nil, err
	}
	ns, err := server.NewServer(o)
	if err != nil {
		return nil, err
	}
	q.ns = ns
	var fatal atomic.Bool // Start returns no error
	ns.SetLoggerV2(logger{log, &q.writeError, &fatal}, false, false, false)
	ns.Start()
	if fatal.Load() || !ns.ReadyForConnections(startTimeout) || !ns.JetStreamEnabled() {
		ns.Shutdown()
		return nil, errors.New("cannot open the queues; see the preceding log lines")
	}
	if q.janitor, err = newJanitor(ns, s, q.adminPassword, log); err != nil {
		ns.Shutdown()
		return nil, err
	}
	q.handover = startHandover(ns, q.janitor.user, q.janitor.admin, s.Witnesses, log)
	q.catchUp = startCatchUp(q.janitor)
	q.apps = newApplications(q)
	q.importer = startImporter(q.janitor.js, q.janitor.admin, s, log)
	q.scrubber, err = startScrubber(q.janitor)
	if err := errors.Join(err, servePending(q.janitor.user, natsstore.Dir(s.Dir))); err != nil {
		q.close()
		return nil, err
	}
	return q, nil
}

func (q *queues) close() {
	q.scrubber.close()
	q.importer.close()
	q.apps.gateway.Close()
	q.catchUp.close()
	q.handover.close()
	q.janitor.close()
	q.ns.Shutdown()
	q.ns.WaitForShutdown()
}

// follow reports the server's state and applies changed settings, until changes is closed.
func (q *queues) follow(changes <-chan queueserver.Settings, out *json.Encoder) error {
	tick := time.NewTicker(reportInterval)
	defer tick.Stop()
	for {
		r := q.report()
		r.ClientAddress, r.ClientProblem = q.apps.apply()
		r.Losses = q.janitor.skips.take() // after the damage, because the node reads no further report
		if err := out.Encode(r); err != nil {
			return fmt.Errorf("report: %w", err)
		}
		select {
		case s, ok := <-changes:
			if !ok {
				return nil
			}
			if err := q.change(s); err != nil {
				q.log.Warn("cannot apply the new queue server settings; keeping the previous ones", "error", err)
			}
		case <-tick.C:
			// NATS keeps serving readers from a replica that has stopped writing, until it restarts.
			if text := q.writeError.Load(); text != nil {
				return errors.New("restarting after a write error; check the disk: " + *text)
			}
			if !q.ns.Running() || !q.ns.JetStreamEnabled() {
				return errors.New("the queues were closed after an error; see the preceding log lines")
			}
		}
		if err := q.closeUntrusted(time.Now()); err != nil {
			return fmt.Errorf("close connections with invalid certificates: %w", err)
		}
	}
}

// change applies new settings.
func (q *queues) change(s queueserver.Settings) error {
	q.janitor.setMembers(s.Members)
	q.janitor.paused.Store(s.Import.Pending)
	q.importer.settings.Store(&s)
	q.trust.set(s)
	q.apps.set(s)
	q.handover.witnesses.Store(&s.Witnesses)
	if len(s.Routes) == 0 || slices.Equal(s.Routes, q.settings.Routes) && bytes.Equal(s.Cert, q.settings.Cert) && bytes.Equal(s.CA, q.settings.CA) {
		return nil
	}
	o, err := q.options(s)
	if err != nil {
		return err
	}
	if err := q.ns.ReloadOptions(o); err != nil {
		return err
	}
	q.settings = s
	return nil
}

func (q *queues) report() queueserver.Report {
	r := queueserver.Report{Address: q.ns.Addr().String(), MaxBytes: uint64(q.settings.MaxBytes)}
	r.Queues, r.Positions, r.Deleted = q.janitor.list()
	if damage := q.scrubber.damage.Load(); damage != nil {
		r.Damage = *damage
	}
	r.Import = *q.importer.report.Load()
	r.CatchingUp = len(q.settings.Routes) > 0 && !q.catchUp.done.Load()
	info, err := q.ns.Jsz(&server.JSzOptions{})
	if err != nil {
		r.Problem = err.Error()
		return r
	}
	r.Messages, r.Bytes, r.Ready, r.Leads = info.Messages, info.Store, true, true
	r.MaxBytes = storageLimit(q.ns, &q.settings, info.Store)
	if len(q.settings.Routes) == 0 {
		return r
	}
	r.Leads = q.ns.JetStreamIsLeader()
	if info.Meta != nil {
		r.Servers, r.Queues = info.Meta.Size, markOffline(r.Queues, otherServers(q.ns))
	}
	switch m := info.Meta; {
	case m == nil:
		r.Ready, r.Problem = false, "is joining the other queue servers"
	case m.Leader == "":
		r.Ready, r.Problem = false, fmt.Sprintf("no quorum: fewer than a majority of the %d queue servers are connected", m.Size)
	}
	return r
}
