package main

import (
	"fmt"
	"testing"
)

func TestSendAndProbeReportTheServer(t *testing.T) {
	s := startServer(t)
	k, m := newSink(t, s.props), newMessage(t, "order")
	probe := func() error { _, err := k.Probe(t.Context(), m); return err }
	for _, call := range []func() error{func() error { return k.Send(t.Context(), m) }, probe} {
		m.ReportAnswer("", "")
		err := call()
		if address, answer := m.Answer(); err != nil || address != fmt.Sprint("sftp://", s.props["address"]) || answer != "" {
			t.Errorf("reported %q and %q, %v", address, answer, err)
		}
	}
}
