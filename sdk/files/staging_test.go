package files_test

import (
	"bytes"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func isMarker(name string) bool { return strings.HasSuffix(name, ".marker.part") }

// stagedFiles returns the paths of the only staged file and its marker.
func stagedFiles(t *testing.T, d *memory) (staged, marker string) {
	t.Helper()
	names := d.names()
	if len(names) != 2 || !isMarker(names[0]) {
		t.Fatalf("files %q, want a marker and a staged file", names)
	}
	return names[1], names[0]
}

func TestStagedSendNeedsNoListingAndOneSync(t *testing.T) {
	var calls []string
	p := &process{memory: newMemory(), renameStyle: both, intercept: func(call, _ string, do func() error) error {
		calls = append(calls, call)
		return do()
	}}
	k, m := p.open(t, files.Port{Name: template(t, "{{fairlead.id}}")}), newMessage(t, "order")
	m.Context = map[string]string{"fairlead.id": m.ID}
	receipt := mustStage(t, k, m)
	_, err := k.Publish(t.Context(), m, receipt, false)
	if err = errors.Join(err, k.Release(t.Context(), receipt)); err != nil {
		t.Fatal(err)
	}
	if want := []string{"create", "create", "write", "sync", "stat", "rename", "remove"}; !slices.Equal(calls, want) {
		t.Errorf("calls %q, want %q", calls, want)
	}
}

func TestMarkerIsNeverNewerThanTheStagedFile(t *testing.T) {
	for _, keep := range []bool{false, true} {
		p := &process{memory: newMemory()}
		m := newMessage(t, "order")
		m.Context = map[string]string{"file.modified": "2020-01-02T03:04:05Z"}
		mustStage(t, p.open(t, files.Port{Placement: files.Placement{KeepTime: keep}}), m)
		staged, marker := stagedFiles(t, p.memory)
		if s, mk := p.files[staged].modified, p.files[marker].modified; mk.After(s) || keep != (s.Year() == 2020) {
			t.Errorf("keep_time %v: the staged file is from %v, its marker from %v", keep, s, mk)
		}
	}
}

func TestProbeIgnoresMarkers(t *testing.T) {
	for _, port := range []files.Port{{}, {OneTemporary: true}} {
		p := &process{memory: newMemory()}
		k, m := p.open(t, port), newMessage(t, "order")
		if _, err := k.Publish(t.Context(), m, mustStage(t, k, m), false); err != nil {
			t.Fatal(err)
		}
		delete(p.files, "out/order.xml")
		if got, err := k.Probe(t.Context(), m); got != sdk.Unknown || err != nil {
			t.Errorf("probe with %q: %d, %v, want Unknown", p.names(), got, err)
		}
	}
}

func TestRepeatedPublishReportsInference(t *testing.T) {
	p := &process{memory: newMemory()}
	m, k := newMessage(t, "order"), p.open(t, files.Port{})
	receipt := mustStage(t, k, m)
	if _, err := k.Publish(t.Context(), m, receipt, false); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		change func()
		want   sdk.Publication
	}{
		{func() {}, sdk.Publication{Arrival: sdk.Arrived}},
		{func() { p.put("out/order.xml", "other") }, sdk.Publication{Arrival: sdk.Arrived, Inferred: true}},
		{func() { delete(p.files, "out/order.xml") }, sdk.Publication{Arrival: sdk.Arrived, Inferred: true}},
		{p.cleanUp, sdk.Publication{Arrival: sdk.Unknown}},
	} {
		c.change()
		synced := false
		p.intercept = func(call, _ string, do func() error) error {
			synced = synced || call == "syncdir"
			return do()
		}
		// The receipt is enough, even if the port's directory and name have changed.
		next := p.open(t, files.Port{Name: template(t, "new.xml"), Placement: files.Placement{TemporaryNames: files.NamesShort}})
		if got, err := next.Publish(t.Context(), m, receipt, true); got != c.want || err != nil || synced != (got.Arrival == sdk.Arrived) {
			t.Errorf("with %q: %+v, %v, directory synced %v, want %+v", p.names(), got, err, synced, c.want)
		}
	}
}

func TestPartnerThatTakesTemporaryFilesGetsOneCopy(t *testing.T) {
	for _, when := range []string{"send", "stage", "publish"} {
		p := &process{memory: newMemory()}
		take := func() {
			for name, f := range p.files {
				if len(f.data) > 0 {
					delete(p.files, name)
				}
			}
		}
		p.intercept = func(call, _ string, do func() error) error {
			if call == "sync" && when != "publish" {
				defer take()
			}
			return do()
		}
		k, m := p.open(t, files.Port{OneTemporary: true}), newMessage(t, "order")
		var err error
		switch when {
		case "send":
			err = k.Send(t.Context(), m)
		case "stage":
			_, err = k.Stage(t.Context(), m)
		default:
			receipt := mustStage(t, k, m)
			take()
			_, err = k.Publish(t.Context(), m, receipt, false)
		}
		if !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "temporary_directory") || len(p.files) > 0 {
			t.Errorf("%s: %v with files %q, want a permanent error with the remedy, and no marker", when, err, p.names())
		}
		if got, _ := k.Probe(t.Context(), m); got == sdk.Absent {
			t.Errorf("%s: the probe says that the partner does not have the message", when)
		}
	}
}

// FTP has one reply for a missing file and for one that the server cannot open.
func TestAmbiguousNotFoundIsNeverInferredToBeADelivery(t *testing.T) {
	for name, denies := range map[string]func(call string, nth int) bool{
		"always, and the listing has the file": func(string, int) bool { return true },
		"once, and the account cannot list":    func(call string, nth int) bool { return call == "list" || nth == 1 },
	} {
		p := &process{memory: newMemory()}
		m := newMessage(t, "order")
		receipt := mustStage(t, p.open(t, files.Port{}), m)
		staged, _ := stagedFiles(t, p.memory)
		nth := 0
		p.intercept = func(call, path string, do func() error) error {
			if path == staged || call == "list" && strings.HasPrefix(name, "once") {
				if nth++; denies(call, nth) {
					return fs.ErrNotExist
				}
			}
			return do()
		}
		got, err := p.open(t, files.Port{}).Publish(t.Context(), m, receipt, true)
		if (got.Arrival == sdk.Arrived) != (p.files["out/order.xml"] != nil) || sdk.IsPermanent(err) {
			t.Errorf("%s: %+v, %v with files %q", name, got, err, p.names())
		}
	}
}

func TestAbortKeepsTheStagedFileWhileItsMarkerCannotBeRemoved(t *testing.T) {
	p := &process{memory: newMemory()}
	k := p.open(t, files.Port{})
	receipt := mustStage(t, k, newMessage(t, "order"))
	p.intercept = func(call, name string, do func() error) error {
		if call == "remove" && isMarker(name) {
			return fs.ErrNotExist // FTP's 550
		}
		return do()
	}
	if got, err := k.Abort(t.Context(), receipt); err == nil {
		t.Errorf("abort answers %d, want an error", got)
	}
	stagedFiles(t, p.memory)
}

func TestUnavailableDirectoryLeavesOutcomeOpen(t *testing.T) {
	for name, port := range map[string]files.Port{"missing": {}, "unmounted": {Marker: "mounted", Placement: files.Placement{CreateDirectories: true}}} {
		p := &process{memory: newMemory()}
		p.put("out/mounted", "")
		k, m := p.open(t, port), newMessage(t, "order")
		receipt := mustStage(t, k, m)
		mounted := p.memory
		p.memory = newMemory()
		p.dirs["out"] = name == "unmounted"
		for _, repeated := range []bool{false, true} {
			if got, err := k.Publish(t.Context(), m, receipt, repeated); !sdk.IsDisconnected(err) {
				t.Errorf("%s, repeated %v: %+v, %v, want Disconnected", name, repeated, got, err)
			}
		}
		if got, err := k.Abort(t.Context(), receipt); !sdk.IsDisconnected(err) {
			t.Errorf("%s: abort answers %d, %v, want Disconnected", name, got, err)
		}
		p.memory = mounted
		if _, err := k.Publish(t.Context(), m, receipt, true); err != nil || p.files["out/order.xml"] == nil {
			t.Errorf("%s: after the outage: %v with files %q", name, err, p.names())
		}
	}
}

// Finding out why a rename was refused takes a trial rename, which a crash may interrupt.
func TestRefusedRenameNeverMovesTheStagedFile(t *testing.T) {
	p := &process{memory: newMemory()}
	k, m := p.open(t, files.Port{}), newMessage(t, "order")
	receipt := mustStage(t, k, m)
	staged, _ := stagedFiles(t, p.memory)
	refused := false
	p.intercept = func(call, _ string, do func() error) error {
		if call == "rename" && !refused {
			refused = true
			return fs.ErrPermission
		}
		err := do()
		if p.files[staged] == nil {
			t.Errorf("the staged file is gone after a %s", call)
		}
		return err
	}
	if _, err := k.Publish(t.Context(), m, receipt, false); !errors.Is(err, fs.ErrPermission) || sdk.IsDisconnected(err) {
		t.Errorf("publish: %v, want the refusal of this one name", err)
	}
	stagedFiles(t, p.memory)
}

func TestServerThatRefusesMarkersStillGetsMessages(t *testing.T) {
	for refused, wantLeft := range map[string]int{"create": 0, "remove": 3} {
		p := &process{memory: newMemory(), intercept: func(call, name string, do func() error) error {
			if call == refused && isMarker(name) {
				return fs.ErrPermission
			}
			return do()
		}}
		k := p.open(t, files.Port{})
		for range 10 {
			m := newMessage(t, "order")
			receipt := mustStage(t, k, m)
			if _, err := k.Publish(t.Context(), m, receipt, false); err != nil || p.files["out/order.xml"] == nil {
				t.Fatalf("%s refused: %v with files %q", refused, err, p.names())
			}
			delete(p.files, "out/order.xml")
			if err := k.Release(t.Context(), receipt); sdk.IsDisconnected(err) {
				t.Errorf("%s refused: %v makes the port back off", refused, err)
			}
		}
		if len(p.files) != wantLeft {
			t.Errorf("%s refused: left %q, want %d markers", refused, p.names(), wantLeft)
		}
	}
}

func TestReceiptsCannotNameOtherFiles(t *testing.T) {
	p := &process{memory: newMemory()}
	k, m := p.open(t, files.Port{}), newMessage(t, "order")
	receipt := mustStage(t, k, m)
	attempt := strings.Fields(receipt)[2]
	for _, bad := range []string{
		"", "out/order.xml", strings.Replace(receipt, m.ID, "x/../order.xml", 1), strings.Replace(receipt, " "+attempt, " x/../../order", 1),
		strings.Replace(receipt, "order.xml", "../order.xml", 1), strings.Replace(receipt, "v1", "v2", 1),
	} {
		p.calls = 0
		_, published := k.Publish(t.Context(), m, bad, false)
		_, aborted := k.Abort(t.Context(), bad)
		if released := k.Release(t.Context(), bad); !sdk.IsPermanent(published) || !sdk.IsPermanent(aborted) || !sdk.IsPermanent(released) || p.calls > 0 {
			t.Errorf("receipt %q: %v; %v; %v; %d calls", bad, published, aborted, released, p.calls)
		}
	}
	if _, err := k.Publish(t.Context(), newMessage(t, "order"), receipt, false); !sdk.IsPermanent(err) {
		t.Errorf("publish with another message's receipt: %v", err)
	}
}

func TestReceiptKeepsUnusualNames(t *testing.T) {
	p := &process{memory: newMemory()}
	const name = "a \"b\" ü\xff.xml"
	k, m := p.open(t, files.Port{Name: template(t, "{{file.name}}")}), newMessage(t, "order")
	m.Context = map[string]string{"file.name": name}
	receipt := mustStage(t, k, m)
	if _, err := k.Publish(t.Context(), m, strings.ToValidUTF8(receipt, "?"), false); err != nil || p.files["out/"+name] == nil {
		t.Errorf("%v with files %q", err, p.names())
	}
}

func TestRestageResumesALargeUpload(t *testing.T) {
	content := strings.Repeat("0123456789abcdef", 3<<20/16)
	for _, shared := range []bool{false, true} {
		port := files.Port{Resume: true, OneTemporary: shared}
		disk, m := newMemory(), newMessage(t, content)
		writes := 0
		p := &process{memory: disk, intercept: func(call, _ string, do func() error) error {
			if call == "write" {
				writes++
			}
			if writes == 3 {
				return errCrashed
			}
			return do()
		}}
		if _, err := p.open(t, port).Stage(t.Context(), m); err == nil {
			t.Fatal("the upload did not break off")
		}
		m.Attempted, writes = true, 10
		k := p.open(t, port)
		receipt := mustStage(t, k, m)
		staged, marker := stagedFiles(t, disk)
		if writes != 12 || disk.files[marker].modified.After(disk.files[staged].modified) {
			t.Errorf("shared names %v: %d writes, want 2, after the marker", shared, writes-10)
		}
		if _, err := k.Publish(t.Context(), m, receipt, false); err != nil || !bytes.Equal(disk.files["out/order.xml"].data, []byte(content)) {
			t.Errorf("shared names %v: %v, or the content differs", shared, err)
		}
	}
}

func TestShortNameCollisionsAreSerialized(t *testing.T) {
	var first, second *sdk.Message
	for seen := map[string]*sdk.Message{}; first == nil; { // some 40,000 tries
		second = newMessage(t, "second")
		name := files.Short(files.TemporaryPrefix + second.ID + ".staged.part")
		first, seen[name] = seen[name], second
	}
	first.Parts = newMessage(t, "first").Parts
	p := &process{memory: newMemory()}
	k := p.open(t, files.Port{Placement: files.Placement{TemporaryNames: files.NamesShort}})
	receipt := mustStage(t, k, first)
	if _, err := k.Stage(t.Context(), second); !sdk.IsBusy(err) {
		t.Errorf("stage under a name in use: %v, want Busy", err)
	}
	_, err := k.Publish(t.Context(), first, receipt, false)
	if err = errors.Join(err, k.Release(t.Context(), receipt)); err != nil || string(p.files["out/order.xml"].data) != "first" {
		t.Fatalf("%v, or the content is the other message's", err)
	}
	mustStage(t, k, second)
}

func TestReplacingOrDroppingAMessageIsReported(t *testing.T) {
	for _, twoStep := range []bool{false, true} {
		p := &process{memory: newMemory()}
		k := p.open(t, files.Port{})
		var all []*sdk.Message
		for _, content := range []string{"monday", "tuesday", "wednesday", "thursday"} {
			all = append(all, newMessage(t, content))
		}
		for i, c := range []struct {
			m             *sdk.Message
			replaced, has string
		}{{all[0], "", "monday"}, {all[2], "out/order.xml", "wednesday"}, {all[1], "out/order.xml", "wednesday"}, {all[3], "", "thursday"}} {
			if i == 3 {
				delete(p.files, "out/order.xml")
			}
			var err error
			if twoStep {
				receipt := mustStage(t, k, c.m)
				_, err = k.Publish(t.Context(), c.m, receipt, false)
				again := &sdk.Message{ID: c.m.ID, Parts: c.m.Parts}
				if got, err := p.open(t, files.Port{}).Publish(t.Context(), again, receipt, true); got.Arrival != sdk.Arrived || again.Replaced() != c.replaced {
					t.Errorf("message %d at the successor: %+v, %v, replaced %q, want %q", i, got, err, again.Replaced(), c.replaced)
				}
				err = errors.Join(err, k.Release(t.Context(), receipt))
			} else {
				err = k.Send(t.Context(), c.m)
			}
			if err != nil || c.m.Replaced() != c.replaced || len(p.files) != 1 || string(p.files["out/order.xml"].data) != c.has {
				t.Errorf("two steps %v, message %d: %v, replaced %q, files %q, want %q and %s", twoStep, i, err, c.m.Replaced(), p.names(), c.replaced, c.has)
			}
		}
	}
}

func TestAppendAndWriteOnlyPortsDoNotStage(t *testing.T) {
	for _, placement := range []files.Placement{{IfExists: files.ExistsAppend}, {WriteOnly: true}} {
		if (&process{memory: newMemory()}).open(t, files.Port{Placement: placement}).Stages() {
			t.Errorf("a port with %+v stages", placement)
		}
	}
}

func TestTakenNameLeavesNoDoubt(t *testing.T) {
	p := &process{memory: newMemory()}
	p.put("out/order.xml", "another order")
	k := p.open(t, files.Port{Placement: files.Placement{IfExists: files.ExistsFail}})
	if err := k.Send(t.Context(), newMessage(t, "order")); !sdk.IsNotSent(err) {
		t.Errorf("got %v, want NotSent", err)
	}
}

func TestEarlierAttemptsAreRemovedByIDAlone(t *testing.T) {
	for _, shared := range []bool{false, true} {
		p := &process{memory: newMemory()}
		port := files.Port{Name: template(t, "{{file.name}}"), OneTemporary: shared}
		m := newMessage(t, "order")
		m.Context = map[string]string{"file.name": "order.xml"}
		mustStage(t, p.open(t, port), m)
		m.Context = nil
		m.Attempted = true
		if _, err := p.open(t, port).Stage(t.Context(), m); !sdk.IsPermanent(err) || len(p.files) > 0 {
			t.Errorf("shared names %v: got %v and the files %q, want a permanent error and none", shared, err, p.names())
		}
	}
}
