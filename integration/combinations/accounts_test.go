//go:build linux

package combinations

import (
	"errors"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/afero"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

const (
	// An account locks after lockAfter failed logins. Fairlead may cause allowedFailures.
	lockAfter, allowedFailures = 5, 3
	// provocation is how long an expired password or a full disk lasts after Fairlead has noticed it.
	provocation = 2 * time.Second
)

// generateAccounts sends to an SFTP server with a locking account, and to an FTP server whose disk
// fills up. A message that uses up an attempt waits for an hour, which the oracle reports as a stall.
func generateAccounts(seed uint64) scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, s: scenario{LowCPU: true}}
	l, first := g.addPlainFlow("file", "sftp")
	_, second := g.addPlainFlow("file", "sftp")
	_, ftp := g.addPlainFlow("file", "ftp")
	account := text(first, "at")
	first["at"] = account + "/a"
	second["at"] = account + "/b"
	for _, p := range []tree{first, second, ftp} {
		p["retry"] = tree{"attempts": 3, "interval": "1h"}
	}
	g.maybe(30, l, "ordered", true)
	if seed%2 == 0 {
		g.emit(event{Do: "one-session", At: account})
	}
	if seed%4 != 0 {
		second["host"] = "second"
	}
	g.s.Deployment = clone(g.d)
	events := []event{
		{Do: "put", At: text(l, "at"), Count: 100},
		{Do: "expire", At: account, Count: pick(g, 1, 10)},
		{Do: "no-space", At: text(ftp, "at"), Count: pick(g, 1, 10)},
	}
	for _, i := range g.rng.Perm(len(events)) {
		g.emit(events[i], event{Do: "progress"})
	}
	return g.s
}

// account has the limits of a partner's SFTP server.
type account struct {
	expired, oneSession atomic.Bool
	// failures counts the failed logins since the last success.
	failures, sessions atomic.Int32
}

func (a *account) logIn(password string) error {
	usable := !a.expired.Load() && a.failures.Load() < lockAfter
	if !usable || password != sftpPassword {
		a.failures.Add(1)
		return errors.New("wrong password")
	}
	a.failures.Store(0)
	return nil
}

// serve runs a session, unless it is one too many.
func (a *account) serve(session func()) {
	defer a.sessions.Add(-1)
	if a.sessions.Add(1) == 1 || !a.oneSession.Load() {
		session()
	}
}

// partnerDisk is the disk of an FTP server.
type partnerDisk struct {
	afero.Fs
	full, refused atomic.Bool
}

func (d *partnerDisk) OpenFile(name string, flag int, perm os.FileMode) (afero.File, error) {
	if flag&os.O_CREATE != 0 && d.full.Load() {
		d.refused.Store(true)
		return nil, syscall.ENOSPC
	}
	return d.Fs.OpenFile(name, flag, perm)
}

func (r *run) allowOneSession(e event) error {
	if f, ok := r.world.places[e.At].(*folder); ok {
		f.account.oneSession.Store(true)
	}
	return nil
}

// expirePassword refuses logins for a while. The partner then extends the password, and an operator
// asks for a retry.
func (r *run) expirePassword(e event) error {
	f, ok := r.world.places[e.At].(*folder)
	if !ok {
		return nil
	}
	a := &f.account
	a.expired.Store(true)
	err := r.provoke(e, func() bool { return a.failures.Load() > 0 })
	if n := a.failures.Load(); n > allowedFailures {
		r.report(failed, "an expired password has caused %d failed logins at %s", n, e.At)
	}
	a.expired.Store(false)
	for _, id := range keys(get[tree](r.deployment(), ports)) {
		err = errors.Join(err, r.setStopped(id, false))
	}
	return err
}

// fillPartnerDisk refuses uploads for a while.
func (r *run) fillPartnerDisk(e event) error {
	f, ok := r.world.places[e.At].(*folder)
	if !ok {
		return nil
	}
	disk := &partnerDisk{Fs: afero.NewBasePathFs(afero.NewOsFs(), f.root)}
	f.disk = disk
	disk.full.Store(true)
	defer disk.full.Store(false)
	return r.provoke(e, disk.refused.Load)
}

// provoke restarts a server, feeds every source, and gives Fairlead time to overreact to the server's
// new state.
func (r *run) provoke(e event, noticed func() bool) error {
	outage := fault{place: e.At}
	err := errors.Join(r.settle(), r.setFault(outage, true), r.setFault(outage, false))
	for _, id := range keys(get[tree](r.deployment(), locations)) {
		err = errors.Join(err, r.put(event{At: text(r.deployment(), locations, id, "at"), Count: e.Count}))
	}
	if !await.Every(r.ctx, lookEvery, r.timeout, noticed) {
		return errors.Join(err, errors.New("no port has used the server"))
	}
	time.Sleep(provocation)
	return err
}
