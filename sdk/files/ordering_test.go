package files_test

import (
	"errors"
	"os"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// Two versions of a file wait out an outage, and the older one is retried last.
func TestNewestMessageWinsSharedName(t *testing.T) {
	d, down := newDisk(t), true
	server := faulty{styledFolder: styledFolder{folder{d.dir}, replaces}, before: func(string, string) error {
		if down {
			return sdk.Disconnected(errors.New("the server is down"))
		}
		return nil
	}}
	k := newSink(t, server, "order.xml", files.ExistsReplace)
	older, newer := newMessage(t, "monday"), newMessage(t, "tuesday")
	for _, m := range []*sdk.Message{older, newer} {
		if err := k.Send(t.Context(), m); !sdk.IsDisconnected(err) {
			t.Fatalf("send: %v, want Disconnected", err)
		}
	}
	down = false
	for _, m := range []*sdk.Message{newer, older} {
		if err := k.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	if got := d.received(t); len(got) != 1 || string(got[0].Content) != "tuesday" {
		t.Errorf("there is %q, want the newer one alone", got)
	}
	if !older.Superseded() || newer.Superseded() {
		t.Error("only the older message must be reported as superseded")
	}
	// If a consumer has taken the newer file, the older one is written rather than lost.
	if err := os.Remove(d.dir + "/order.xml"); err != nil {
		t.Fatal(err)
	}
	if err := k.Send(t.Context(), older); err != nil {
		t.Fatal(err)
	}
	if got := d.received(t); len(got) != 1 || string(got[0].Content) != "monday" {
		t.Errorf("there is %q, want the older one", got)
	}
}

func TestSequenceOutranksMessageIDs(t *testing.T) {
	d := newDisk(t)
	k := newSink(t, styledFolder{folder{d.dir}, replaces}, "order.xml", files.ExistsReplace).(sdk.StagingSink)
	ahead, corrected := newMessage(t, "tuesday"), newMessage(t, "monday, corrected")
	receipt := mustStage(t, k, ahead)
	err := k.Send(t.Context(), corrected)
	ahead.SetInSequence()
	_, unpublished := k.Publish(t.Context(), ahead, receipt, true)
	if err := errors.Join(err, unpublished); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(d.dir + "/order.xml"); string(got) != "tuesday" {
		t.Errorf("the file has %q (%v), want the last message of the flow", got, err)
	}
}
