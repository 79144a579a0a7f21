package files_test

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestFinalPathIsReported(t *testing.T) {
	for _, ifExists := range []string{files.ExistsFail, files.ExistsRename} {
		p, m := &process{memory: newMemory()}, newMessage(t, "order")
		want, onceTaken := "out/order.xml", "out/order.xml"
		if ifExists == files.ExistsRename {
			p.put(want, "another order")
			want, onceTaken = "out/"+files.MarkedName("order.xml", m.ID), ""
		}
		k := p.open(t, files.Port{Address: "mem://a", Placement: files.Placement{IfExists: ifExists}})
		publish := func(receipt string, repeated bool, want string) {
			t.Helper()
			m := &sdk.Message{ID: m.ID, Parts: m.Parts}
			if _, err := k.Publish(t.Context(), m, receipt, repeated); err != nil || m.Written() != want {
				t.Errorf("%s: got %q, %v, want %q", ifExists, m.Written(), err, want)
			}
			if address, _ := m.Answer(); address != "mem://a" {
				t.Errorf("%s: got the address %q", ifExists, address)
			}
		}
		receipt := mustStage(t, k, m)
		publish(receipt, false, want)
		publish(receipt, true, want)
		delete(p.files, want)
		publish(receipt, true, onceTaken)
		if err := k.Send(t.Context(), m); err != nil || m.Written() != want {
			t.Errorf("%s: send reported %q, %v, want %q", ifExists, m.Written(), err, want)
		}
		m.Redelivered = true
		publish(mustStage(t, k, m), false, want)
	}
}
