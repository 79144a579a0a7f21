package files_test

import (
	"errors"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestDeliveryIDsSeparatePortsInOneTemporaryDirectory(t *testing.T) {
	for name, port := range map[string]files.Port{
		"name per attempt": {},
		"one name":         {OneTemporary: true},
		"short names":      {OneTemporary: true, Placement: files.Placement{TemporaryNames: files.NamesShort}},
	} {
		t.Run(name, func(t *testing.T) {
			p, id := &process{memory: newMemory()}, newMessage(t, "").ID
			stage := func(content string) (publish func()) {
				port.Name = template(t, "{{fairlead.id}}."+content)
				k, m := p.open(t, port), newMessage(t, content)
				m = m.WithDeliveryID(m.ID)
				m.ID, m.Attempted = id, true // a retry removes the files of earlier attempts
				if got, err := k.Probe(t.Context(), m); got != sdk.Unknown || err != nil {
					t.Errorf("probe with %q: %v, %v, want Unknown", p.names(), got, err)
				}
				receipt := mustStage(t, k, m)
				return func() {
					_, err := k.Publish(t.Context(), m, receipt, false)
					if err = errors.Join(err, k.Release(t.Context(), receipt)); err != nil {
						t.Fatal(err)
					}
					if f, ok := p.files["out/"+id+"."+content]; !ok || string(f.data) != content {
						t.Errorf("the %s file is missing or has other content: %q", content, p.names())
					}
				}
			}
			encrypted, plain := stage("encrypted"), stage("plain")
			encrypted()
			plain()
			if len(p.names()) != 2 {
				t.Errorf("files %q, want only the two messages", p.names())
			}
		})
	}
}

func TestReceiptWithoutDeliveryIDIsPublished(t *testing.T) {
	p := &process{memory: newMemory()}
	k, m := p.open(t, files.Port{}), newMessage(t, "order")
	got, err := k.Publish(t.Context(), m.WithDeliveryID(newMessage(t, "").ID), mustStage(t, k, m), true)
	if got.Arrival != sdk.Arrived || err != nil {
		t.Errorf("got %+v, %v, want Arrived", got, err)
	}
}
