package split

import (
	"errors"
	"io"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
	"github.com/fairlead-io/fairlead/sdk"
)

// ackOptions depends only on the message's ID and position, which are the same after a failover.
func ackOptions(in *sdk.StepInput, controlNumbers string) edi.AckOptions {
	id, _ := uuid.Parse(in.ID) // a UUIDv7 with the time of receipt
	return edi.AckOptions{
		Time: time.Unix(id.Time().UnixTime()), Echo: controlNumbers == "received",
		Seed: in.ID + " " + in.Context["fairlead.position"],
	}
}

// splitAndAcknowledge checks each interchange to its end first, because a trailer can reject the
// messages before it. It returns io.EOF after the last one.
func (s *ediSplitter) splitAndAcknowledge(in *sdk.StepInput, given *text.Charset, options edi.AckOptions) error {
	checker, err := edi.NewChecker(io.NewSectionReader(in.Content, 0, in.Content.Size()), s.dialect, given, s.reader.Trailers)
	if err != nil {
		return err
	}
	s.reader.Lenient = true
	s.w.out.Set(edi.AckProperty, "")
	for s.w.err() == nil {
		report, err := checker.Next()
		if err != nil {
			return err
		}
		ack, err := report.Acknowledge(options)
		if err != nil {
			return sdk.At(report.Position, err)
		}
		if err := s.writeInterchange(report); err != nil {
			return err
		}
		if ack != nil {
			s.w.startGenerated(sdk.StepPart{Position: "acknowledgment for " + report.Position, ContentType: s.dialect.ContentType, Context: ack.Properties})
			s.w.write(ack.Content)
		}
	}
	return s.w.err()
}

func (s *ediSplitter) writeInterchange(report *edi.Report) error {
	for range report.Messages {
		m, err := s.reader.Next()
		if err == nil && report.Problem == nil {
			if report.RejectsGroupOf(m) {
				m.Trailer = nil // generated trailers would make the part look valid
			}
			err = s.writeMessage(m, report.Rejection(m))
		}
		if err != nil {
			return err
		}
	}
	if report.Problem == nil {
		return nil
	}
	s.w.out.Count(sdk.RecordCounts{In: int64(max(report.Messages-1, 0))}) // start counts the first
	s.w.start(sdk.StepPart{Position: report.Position, ContentType: s.dialect.ContentType, Context: report.Properties}, report.Problem)
	if err := s.copyRange(report.Start, report.End); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}
