package delivery

import (
	"bytes"
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/internal/outputs"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// archiveOutput stores the parts that differ from the archived input. It runs before an attempt, so that it
// does not prolong the time in doubt, and so that a copy exists if a later probe confirms these bytes.
func (s *portSend) archiveOutput(ctx context.Context) {
	if s.recorder.to.ArchiveOutput == nil || s.stream != nil || s.archived == s.m { // a stream is the input
		return
	}
	s.archived = s.m
	for _, part := range s.m.GetParts()[:min(len(s.m.GetParts()), tracking.MaxChecksums)] {
		if !s.recorder.hasArchived(part) {
			s.archive(ctx, outputs.Output{Part: part})
		}
	}
}

// archiveResponse stores the body of the response, if there is one.
func (s *portSend) archiveResponse(ctx context.Context) {
	if r := s.last.Response; s.recorder.to.ArchiveOutput != nil && r != nil && r.GetLost() == "" {
		s.archive(ctx, outputs.Output{Part: s.contentOf(r).GetParts()[0], Response: true})
	}
}

// archive only logs a failure, because delivery never depends on a copy.
func (s *portSend) archive(ctx context.Context, o outputs.Output) {
	rec := s.recorder
	o.Message = rec.id
	o.Route = outputs.Route{Location: rec.to.Location, Port: s.port, Properties: s.m.GetContext()}
	if err := rec.to.ArchiveOutput(ctx, o); err != nil && ctx.Err() == nil {
		rec.log().Warn("cannot archive sent content", "port", s.port, "error", err)
	}
}

// hasArchived reports whether the copy of the message's input has a part's content.
func (rec *recorder) hasArchived(part *adapterpb.Part) bool {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	return slices.ContainsFunc(rec.archived, func(sum []byte) bool { return bytes.Equal(sum, part.GetSha256()) })
}

// hasArchivedAll reports whether this delivery has already stored a copy of the message.
func (rec *recorder) hasArchivedAll(m *Message) bool {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	return slices.EqualFunc(rec.archived, m.GetParts(), func(sum []byte, part *adapterpb.Part) bool { return bytes.Equal(sum, part.GetSha256()) })
}

func (rec *recorder) noteArchived(m *Message) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.archived = nil
	for _, part := range m.GetParts()[:min(len(m.GetParts()), tracking.MaxChecksums)] {
		rec.archived = append(rec.archived, part.GetSha256())
	}
}
