//go:build linux

package combinations

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

const (
	uploadSize = 2000
	// writeEvery is far below stableFor, so that a busy machine does not make an upload look complete.
	writeEvery = 100 * time.Millisecond
	stableFor  = 3 * time.Second
)

// upload starts to write one file slowly, under its final name. With Repeat, it reuses the name of
// the previous input as soon as Fairlead has claimed that file.
func (r *run) upload(e event) error {
	f, ok := r.world.places[e.At].(*folder)
	if !ok || anyLocation(r.deployment(), func(l tree) bool {
		return l["at"] == e.At && f.doneFile == "" && text(l, "endpoint", "stable_for") != stableFor.String()
	}) {
		return nil // the location is entitled to pick up half a file
	}
	in := &input{number: len(r.inputs) + 1, source: e.At, size: uploadSize, growing: f.doneFile == ""}
	in.name = fmt.Sprintf("u%05d.csv", in.number)
	if e.Repeat && len(r.inputs) > 0 && anyLocation(r.deployment(), func(l tree) bool { return l["at"] == e.At && get[bool](l, "endpoint", "claim") }) {
		name := r.inputs[len(r.inputs)-1].name
		if await.Every(r.ctx, lookEvery, removalTime, func() bool { return !f.has(name) }) {
			in.name = name
		}
	}
	if err := r.register(in); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(f.dir, in.name))
	if err != nil {
		return err
	}
	data, done := in.content(), filepath.Join(f.dir, f.doneName(in.name))
	_, err = file.Write(data[:len(data)/2])
	r.world.uploads.Go(func() {
		err := errors.Join(r.world.writeSlowly(file, data[len(data)/2:], time.Duration(e.Seconds)*time.Second, in.growing), file.Close())
		if !in.growing {
			err = errors.Join(err, os.WriteFile(done, nil, 0o600))
		}
		r.world.mu.Lock()
		defer r.world.mu.Unlock()
		r.world.err = errors.Join(r.world.err, err)
	})
	return err
}

// writeSlowly writes data over a period, either steadily or all at the end.
func (w *world) writeSlowly(file *os.File, data []byte, period time.Duration, steadily bool) error {
	writes := 1
	if steadily {
		writes += int(period / writeEvery)
	}
	for chunk := range slices.Chunk(data, len(data)/writes+1) {
		select {
		case <-w.stopCh:
			return nil
		case <-time.After(period / time.Duration(writes)):
		}
		if _, err := file.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}
