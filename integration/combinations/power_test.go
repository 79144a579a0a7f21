//go:build linux

package combinations

import (
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// generatePowerCuts puts a scenario on disks, which turns its kills of whole nodes into power cuts. It adds
// cuts under traffic, and one after the last message.
func generatePowerCuts(seed uint64) scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0))}
	n := seed - powerSeeds
	s := generateFlows(n / 2 % networkSeeds)
	if n/2%4 == 3 {
		s = generateBatches(batchSeeds + n/8)
	}
	s.Disks = disks.Kinds[n%2]
	s.Events = slices.DeleteFunc(s.Events, func(e event) bool { return e.Do == "fill" || e.Do == "free" }) // they need a disk of their own
	cuts := 0
	for _, e := range s.Events {
		g.emit(e)
		if e.Do != "put" || cuts == 2 || g.chance(40) {
			continue
		}
		cuts++
		cut := event{Do: "cut", After: g.rng.IntN(e.Count + 1)}
		if isSourceServer(e.At) && g.chance(60) {
			cut.At = e.At
		}
		g.emit(cut)
	}
	g.emit(event{Do: "settle"}, event{Do: "cut"})
	s.Events = g.s.Events
	return s
}

// isSourceServer reports whether a place is a server that Fairlead only reads. These test servers cannot
// sync, so as destinations they would lose files.
func isSourceServer(place string) bool {
	return slices.Contains([]string{"ftp", "sftp"}, adapterOf(place)) && strings.Contains(place, "-in")
}

func (r *run) mountNodeDisks() error {
	if r.s.Disks == "" {
		return nil
	}
	r.nodeDisks = map[string]*disks.Disk{}
	for i := range max(r.s.Nodes, 1) {
		name := "node-" + string(rune('a'+i))
		d, err := disks.Mount(r.s.Disks, filepath.Join(r.dir, name, "data"))
		if err != nil {
			return err
		}
		r.nodeDisks[name] = d
	}
	return nil
}

// newFolderOnDisk is newFolder, with a disk if the folder can lose power.
func (w *world) newFolderOnDisk(name, adapter string) (f *folder, err error) {
	root := filepath.Join(w.root, name)
	if f, err = newFolder(root, adapter, w.step); err != nil {
		return nil, err
	}
	if w.disks != "" && (adapter == "file" || isSourceServer(name)) {
		f.power, err = disks.Mount(w.disks, root)
	}
	return f, err
}

// sync makes a partner's changes durable, so that a cut loses only Fairlead's.
func (f *folder) sync() error {
	if f.power == nil {
		return nil
	}
	return f.power.Sync()
}

// isReturnedMarker reports whether a file is an empty marker that a cut can have brought back. Ports do
// not sync its removal.
func (f *folder) isReturnedMarker(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Size() == 0 && stagedName.MatchString(info.Name()) && info.ModTime().Before(f.lastCut)
}

// cutPower cuts the power of a source server, or by default of all nodes with their local folders.
func (r *run) cutPower(e event) error {
	if r.s.Disks == "" {
		return nil
	}
	defer r.noteCrash(time.Time{})
	if e.At != "" {
		return r.cutServer(baseOf(e.At))
	}
	var errs []error
	for _, n := range r.cluster.Nodes {
		errs = append(errs, n.Kill())
	}
	for _, d := range r.nodeDisks {
		errs = append(errs, d.PowerCycle())
	}
	if err := errors.Join(append(errs, r.world.cutLocalFolders())...); err != nil {
		return err
	}
	return r.awaitNodes()
}

func (r *run) cutServer(place string) error {
	f, ok := r.world.places[place].(*folder)
	if !ok || f.power == nil || slices.Contains(r.faults, fault{place: place}) {
		return nil
	}
	if err := r.setFault(fault{place: place}, true); err != nil {
		return err
	}
	before, err := f.files()
	if err := errors.Join(err, f.power.PowerCycle()); err != nil {
		return err
	}
	after, err := f.files()
	if err := errors.Join(err, r.setFault(fault{place: place}, false)); err != nil {
		return err
	}
	for number, file := range after {
		if before[number] != "" && before[number] != file {
			f.unclaimed = append(f.unclaimed, number)
		}
	}
	return r.removeReturned(f, before)
}

// removeUnclaimed deletes the delivered files whose claim a cut has undone, once items-not-removed advises
// that. Their location missed their claimed names, took them for removed, and has claimed them again.
func (r *run) removeUnclaimed(v view) error {
	if !slices.ContainsFunc(v.status.Attention, func(a api.Attention) bool { return a.Type == "items-not-removed" }) {
		return nil
	}
	for _, p := range r.world.places {
		f, ok := p.(*folder)
		if !ok || len(f.unclaimed) == 0 {
			continue
		}
		files, err := f.files()
		for _, number := range f.unclaimed {
			if file := files[number]; file != "" && r.delivered(r.inputs[number-1]) {
				err = errors.Join(err, os.RemoveAll(file))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// returnedFor is how long a location may list the files that a cut has brought back.
const returnedFor = 5 * time.Second

// removeReturned deletes the files whose removal a cut has undone, as items-not-removed advises.
func (r *run) removeReturned(f *folder, before map[int]string) (err error) {
	var returned map[int]string
	await.Every(r.ctx, lookEvery, returnedFor, func() bool {
		returned, err = f.files()
		maps.DeleteFunc(returned, func(number int, _ string) bool { return before[number] != "" })
		return len(returned) == 0
	})
	r.logf("%d files have returned and stayed", len(returned))
	for _, file := range returned {
		err = errors.Join(err, os.RemoveAll(file))
	}
	return errors.Join(err, f.sync())
}

func (w *world) cutLocalFolders() error {
	w.mu.Lock() // pauses the consumers
	defer w.mu.Unlock()
	var errs []error
	for _, p := range w.places {
		if f, ok := p.(*folder); ok && f.power != nil && f.server() == "" {
			errs = append(errs, f.power.PowerCycle())
			f.lastCut = time.Now()
		}
	}
	return errors.Join(errs...)
}
