//go:build linux

package combinations

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const passphrase = "dummy passphrase of the backup"

// backup is a backup file and the state of the run when it was taken.
type backup struct {
	data     []byte
	versions int
	stopped  map[string]bool
	// taken has the inputs that had left their sources, so that the backup must have them.
	taken map[*input]bool
}

func (r *run) backUp(event) error {
	if _, err := r.observe(); err != nil || r.diskFull {
		return err
	}
	r.saved = &backup{versions: len(r.versions), stopped: maps.Clone(r.stopped), taken: map[*input]bool{}}
	for _, in := range r.inputs {
		r.saved.taken[in] = !in.atSource
	}
	return r.command(func(ctx context.Context, c *api.Client) error {
		var data bytes.Buffer
		_, err := c.CreateBackup(ctx, api.BackupRequest{Passphrase: passphrase}, &data)
		r.saved.data = data.Bytes()
		return err
	})
}

// restore destroys every node and its disk, and then follows docs/how-to/backup.md. It has no effect if
// that would lose a deployment.
func (r *run) restore(event) error {
	if r.saved == nil || r.saved.versions != len(r.versions) || r.smallDisk != "" {
		return nil
	}
	if err := r.loseCluster(); err != nil {
		return err
	}
	stopped := time.Now()
	file, secret := filepath.Join(r.dir, "backup.age"), filepath.Join(r.dir, "passphrase")
	if err := errors.Join(os.WriteFile(file, r.saved.data, 0o600), os.WriteFile(secret, []byte(passphrase), 0o600)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.ctx, commandWithin)
	defer cancel()
	nodeFile := filepath.Join(r.cluster.Nodes[0].Dir, "node.yaml")
	out, err := exec.CommandContext(ctx, filepath.Join(r.bin, "fairlead"), "restore", file, "-c", nodeFile, "--passphrase-file", secret).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	r.restoredAt, r.lastEvent, r.stopped = time.Now(), 0, maps.Clone(r.saved.stopped)
	defer r.noteCrash(time.Time{})
	if err := r.awaitNodes(); err != nil {
		return err
	}
	return errors.Join(r.releaseLocations(stopped), r.releaseCounters())
}

func (r *run) loseCluster() error {
	if _, err := r.observe(); err != nil { // the events are about to be lost
		return err
	}
	for _, n := range r.cluster.Nodes {
		if err := n.Kill(); err != nil {
			return err
		}
	}
	for _, n := range r.cluster.Nodes {
		if err := os.RemoveAll(filepath.Join(n.Dir, "data")); err != nil {
			return err
		}
	}
	err := r.scanSources()
	for _, in := range r.inputs {
		queued := r.currentPlan(in).queued()
		in.restored = in.restored || in.atSource || queued
		// No backup can have an input that entered a queue later.
		in.discarded = in.discarded || queued && !in.atSource && !r.saved.taken[in]
	}
	return err
}

func (r *run) releaseLocations(stopped time.Time) error {
	v, err := r.observe()
	if err != nil {
		return err
	}
	for _, l := range v.status.ReceiveLocations {
		err = errors.Join(err, r.operate(func(ctx context.Context, c *api.Client) error {
			_, err := c.Release(ctx, l.Name, apitypes.ReleaseRequest{StoppedAt: stopped})
			return err
		}))
	}
	return err
}

// releaseCounters sets the counters past every number that the inputs can have used.
func (r *run) releaseCounters() (err error) {
	for name := range get[tree](r.deployment(), "counters") {
		err = errors.Join(err, r.operate(func(ctx context.Context, c *api.Client) error {
			if _, err := c.SetCounter(ctx, name, apitypes.CounterSet{Next: int64(firstNumber + len(r.inputs))}); err != nil {
				return err
			}
			_, err := c.ReleaseCounter(ctx, name)
			return err
		}))
	}
	return err
}

// whyNoRestoredCopy explains why a restore must not have sent an input to a place again. It
// returns "" if that is allowed.
func (h *history) whyNoRestoredCopy(in *input, place string, suspendsInDoubt, final bool) string {
	parts, messages := 0, 0 // each repeat needs its own report
	for _, o := range h.inputs {
		copies := h.arrivals[place][o.number]
		if len(copies) < 2 || copies[1].line > 0 {
			continue
		}
		messages++
		if o.file() == in.file() {
			parts++
		}
	}
	reports := slices.DeleteFunc(slices.Clone(h.events), func(e api.Event) bool { return e.Kind != possibleDuplicate })
	switch {
	case suspendsInDoubt && !in.resumed:
		return "after a restore, despite in_doubt: suspend"
	case final && (h.reports(possibleDuplicate, in) < max(parts, 1) || len(reports) < messages):
		return "after a restore, without a " + possibleDuplicate + " event"
	}
	return ""
}

// batchID matches the unique part of a batch's file name.
var batchID = regexp.MustCompile(`\d{8}-\d{6}-[a-z2-7]{12}`)

// checkUniqueNames finds a name that was meant to be unique, and was used for different content. The second
// file would have replaced the first if its consumer had been slower.
func (h *history) checkUniqueNames() (found []violation) {
	for _, place := range keys(h.arrivals) {
		lengths := map[string]int{}
		for _, in := range h.inputs {
			for _, a := range h.arrivals[place][in.number] {
				name := a.form.name
				unique := batchID.MatchString(name) || numberedName.MatchString(name)
				if lines, seen := lengths[name]; unique && seen && lines != a.form.lines {
					found = append(found, violation{overwritten, fmt.Sprintf("%s at %s had both %d and %d lines", name, place, lines, a.form.lines)})
				}
				lengths[name] = a.form.lines
			}
		}
	}
	return found
}

func TestOracleFindsAReusedBatchName(t *testing.T) {
	const name = "bank-20260302-081500-k7q2m4x6p3ab"
	for second, want := range map[string]string{name: overwritten, name + "-restored": ""} {
		copies := []arrival{{form: form{name: name, lines: 2}}, {form: form{name: second, lines: 1}}}
		h := history{inputs: []*input{{number: 1}}, arrivals: map[string]map[int][]arrival{"file-out": {1: copies}}}
		wantViolation(t, second, h.checkUniqueNames(), want)
	}
}
