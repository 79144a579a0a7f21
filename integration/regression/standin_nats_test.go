//go:build linux

package regression

import (
	"errors"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// useEmbeddedQueue gives the run a queue of its own on the node.
func useEmbeddedQueue(_ *testing.T, r *run, e endpoint) {
	e.properties["queue"] = text(e.properties, "queue") + "-" + r.id
}

func useNATS(t *testing.T, r *run, e endpoint) {
	t.Helper()
	if r.broker == nil {
		server, err := natsd.Start(natsd.Config{Dir: t.TempDir()})
		must(t, err)
		t.Cleanup(server.Stop)
		conn, err := nats.Connect(server.URL(), nats.Timeout(await.Limit))
		must(t, err)
		t.Cleanup(conn.Close)
		r.broker, err = jetstream.New(conn, jetstream.WithDefaultTimeout(await.Limit))
		must(t, err)
		r.brokerURL = server.URL()
	}
	e.properties["broker"] = r.brokerURL
	name := text(e.properties, "stream")
	if e.isPort { // it must set create: true
		r.probes = append(r.probes, func(o *outcome) error { return readStream(t, r, name, o) })
		return
	}
	name += "-" + r.id // validation would take two releases' streams of one name for the same source
	e.properties["stream"] = name
	// A work queue keeps exactly the messages that are not acknowledged.
	stream, err := r.broker.CreateStream(t.Context(), jetstream.StreamConfig{Name: name, Retention: jetstream.WorkQueuePolicy})
	must(t, err)
	if subject := text(e.properties, "dead_letter_subject"); subject != "" {
		_, err := r.broker.CreateStream(t.Context(), jetstream.StreamConfig{Name: "DEAD", Subjects: []string{subject}})
		must(t, err)
	}
	for _, in := range e.inputs {
		_, err := r.broker.Publish(t.Context(), name, []byte(in.Content))
		must(t, err)
	}
	r.backlogs = append(r.backlogs, func() (int, error) {
		info, err := stream.Info(t.Context())
		if err != nil {
			return 0, err
		}
		return int(info.State.Msgs), nil
	})
}

func readStream(t *testing.T, r *run, name string, o *outcome) error {
	stream, err := r.broker.Stream(t.Context(), name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	for i := range stream.CachedInfo().State.Msgs {
		m, err := stream.GetMsg(t.Context(), i+1)
		if err != nil {
			return err
		}
		o.addArrival("subject "+m.Subject, int(i+1), string(m.Data))
	}
	return nil
}
