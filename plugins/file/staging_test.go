package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// On NFS, a crash can interrupt a rename by link before or after the link.
func TestInterruptedRenameByLinkIsNeverInferredToBeADelivery(t *testing.T) {
	for state, want := range map[string]sdk.Arrival{"not linked": sdk.Unknown, "linked": sdk.Arrived, "moved away": sdk.Arrived} {
		linked := state != "not linked"
		dir := t.TempDir()
		k := newSink(t, dir, map[string]any{"name": "{{file.name}}", "if_exists": "rename"}).(sdk.StagingSink)
		m := &sdk.Message{ID: newID(t), Context: map[string]string{"file.name": "order.xml"}, Parts: []sdk.MessagePart{sdk.InlinePart("", "", []byte("order"))}}
		receipt, err := k.Stage(t.Context(), m)
		if err != nil {
			t.Fatal(err)
		}
		all := names(t, dir)
		staged := filepath.Join(dir, all[slices.IndexFunc(all, func(name string) bool { return files.IsAttemptOf(name, m.ID) })])
		if err := os.Rename(staged, files.LinkingName(staged)); err != nil {
			t.Fatal(err)
		}
		final := filepath.Join(dir, "order.xml")
		if state == "moved away" {
			final = filepath.Join(t.TempDir(), "order.xml")
		}
		if linked {
			err = os.Link(files.LinkingName(staged), final)
		} else {
			err = os.WriteFile(final, []byte("order"), 0o600) // another message with the same content
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, err := k.Publish(t.Context(), m, receipt, true); got != (sdk.Publication{Arrival: want}) || err != nil {
			t.Errorf("%s: %+v, %v, want arrival %d", state, got, err, want)
		}
		if err := k.Release(t.Context(), receipt); state == "linked" && (err != nil || len(names(t, dir)) != 1) {
			t.Errorf("release: %v, left %q", err, names(t, dir))
		}
	}
}

func TestAbortReportsAFileThatWasAlreadyLinked(t *testing.T) {
	for linked, want := range map[bool]sdk.Arrival{false: sdk.Unknown, true: sdk.Arrived} {
		dir := t.TempDir()
		k := newSink(t, dir, map[string]any{"name": "order.xml", "if_exists": "rename"}).(sdk.StagingSink)
		m := message(newID(t), "", "order")
		receipt, err := k.Stage(t.Context(), m)
		if err != nil {
			t.Fatal(err)
		}
		all := names(t, dir)
		staged := filepath.Join(dir, all[slices.IndexFunc(all, func(name string) bool { return files.IsAttemptOf(name, m.ID) })])
		err = os.Rename(staged, files.LinkingName(staged))
		if err == nil && linked {
			err = os.Link(files.LinkingName(staged), filepath.Join(t.TempDir(), "taken.xml"))
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, err := k.Abort(t.Context(), receipt); got != want || err != nil || len(names(t, dir)) > 0 {
			t.Errorf("linked %t: got %v, %v, want %v; left %q", linked, got, err, want, names(t, dir))
		}
	}
}
