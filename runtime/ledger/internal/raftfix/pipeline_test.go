package raftfix

import (
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// hashicorp/raft#612: a follower that could not write one entry got no further entries.
func TestPipelineClosesOnFirstFailure(t *testing.T) {
	transport := func() *raft.NetworkTransport {
		tr, err := raft.NewTCPTransportWithLogger("127.0.0.1:0", nil, 1, 5*time.Second, hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := tr.Close(); err != nil {
				t.Error(err)
			}
		})
		return tr
	}
	leader, follower := transport(), transport()
	done := make(chan struct{})
	stopped := make(chan struct{})
	go func() { // a follower with a full disk
		defer close(stopped)
		for {
			select {
			case rpc := <-follower.Consumer():
				rpc.Respond(&raft.AppendEntriesResponse{}, nil)
			case <-done:
				return
			}
		}
	}()
	t.Cleanup(func() { close(done); <-stopped })
	inner, err := leader.AppendEntriesPipeline("b", follower.LocalAddr())
	if err != nil {
		t.Fatal(err)
	}
	p := newPipeline(inner)
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	failed := make(chan struct{})
	go func() { // exits when the pipeline closes
		defer close(failed)
		for {
			if _, err := p.AppendEntries(&raft.AppendEntriesRequest{}, &raft.AppendEntriesResponse{}); err != nil {
				return
			}
		}
	}()
	select {
	case f := <-p.Consumer():
		if f.Response().Success {
			t.Error("the refusal arrived as success")
		}
	case <-time.After(await.Limit):
		t.Fatal("no reply")
	}
	// Like raft, the test reads no further replies.
	select {
	case <-failed:
	case <-time.After(await.Limit):
		t.Fatal("the next request waits for ever")
	}
}
