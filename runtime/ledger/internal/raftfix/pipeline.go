package raftfix

import (
	"sync"

	"github.com/hashicorp/raft"
)

// pipeline is a raft pipeline that closes itself when a request fails.
//
// Raft stops reading a pipeline's replies after a failure. If the next request is already
// waiting for a reply to be read, it blocks forever. The follower appears healthy, because
// heartbeats use another connection, but it receives no entries until the leader changes. A
// single entry that the follower could not write, for example to a full disk, is enough to
// trigger this. See hashicorp/raft#612.
type pipeline struct {
	raft.AppendPipeline
	replies chan raft.AppendFuture
	once    sync.Once
	closed  chan struct{}
	tasks   sync.WaitGroup
	onClose func() // may be nil
	// committed receives entries to announce; see announce.go.
	committed chan committedEntry

	// sending holds the latest request and acts as a lock. It is empty while the next request is
	// being sent, which may block until the follower has responded.
	sending chan *sentRequest
}

var _ raft.AppendPipeline = (*pipeline)(nil)

func newPipeline(inner raft.AppendPipeline) *pipeline {
	p := &pipeline{AppendPipeline: inner, replies: make(chan raft.AppendFuture), closed: make(chan struct{}), committed: make(chan committedEntry, 1), sending: make(chan *sentRequest, 1)}
	p.sending <- nil
	p.tasks.Go(p.read) // both goroutines exit on Close
	p.tasks.Go(p.announce)
	return p
}

// announce sends commit announcements until the pipeline is closed.
func (p *pipeline) announce() {
	for {
		select {
		case c := <-p.committed:
			sent := <-p.sending
			if r := sent.announcement(c); r != nil {
				// Ignore the error: raft's next request will fail too.
				_, _ = p.AppendPipeline.AppendEntries(r, &raft.AppendEntriesResponse{})
				sent = sentBy(r)
			}
			p.sending <- sent
		case <-p.closed:
			return
		}
	}
}

// read forwards the replies and closes the inner pipeline after a failed one.
func (p *pipeline) read() {
	for {
		select {
		case f := <-p.AppendPipeline.Consumer():
			if f.Error() != nil || !f.Response().Success {
				// A call waiting in AppendEntries then returns an error.
				_ = p.AppendPipeline.Close()
			}
			select {
			case p.replies <- f:
			case <-p.closed:
				return
			}
		case <-p.closed:
			return
		}
	}
}

// AppendEntries implements raft.AppendPipeline.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	limitSize(args)
	<-p.sending
	defer func() { p.sending <- sentBy(args) }()
	return p.AppendPipeline.AppendEntries(args, resp)
}

// Consumer implements raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.replies }

// Close implements raft.AppendPipeline.
func (p *pipeline) Close() error {
	err := p.AppendPipeline.Close()
	p.once.Do(func() {
		close(p.closed)
		if p.onClose != nil {
			p.onClose()
		}
	})
	p.tasks.Wait()
	return err
}
