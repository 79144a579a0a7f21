package transform

import (
	"bytes"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/jq"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/notice"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	maxReviewTime = 10 * time.Second
	// maxSampleBytes is how far into an output a difference can be shown.
	maxSampleBytes = 4 << 20
	// excerptBytes are shown on each side of a difference.
	excerptBytes = 30
)

// reviewer turns the doubts about accepted messages into a step's warnings.
type reviewer struct {
	// strictWorkers repeat the messages of a step that is not strict. They are separate processes, so
	// that exceeding a limit there cannot fail the message.
	strictWorkers *pool
	notes         [jq.Topics]notice.Latest
	difference    notice.Latest
}

var _ sdk.StepWarner = (*step)(nil)

func newReviewer(c setup) *reviewer {
	c.Options.Strict = true
	return &reviewer{strictWorkers: newPool(c)}
}

// Warnings implements [sdk.StepWarner].
func (r *reviewer) Warnings(now time.Time) (all []string) {
	for topic := range r.notes {
		all = append(all, r.notes[topic].Warnings(now)...)
	}
	return append(all, r.difference.Warnings(now)...)
}

func (r *reviewer) report(j job, notes jq.Notes) {
	for topic, text := range notes {
		if text != "" {
			r.notes[topic].Raise(fmt.Sprintf("in %s: %s", j.subject(), text))
		}
	}
}

func (j job) subject() string {
	if j.Filename == "" {
		return "message " + j.Context["fairlead.id"]
	}
	return fmt.Sprintf("%.100q", j.Filename)
}

// compareWithStrict runs a job again with strict, and warns unless it has the same output.
func (r *reviewer) compareWithStrict(ctx context.Context, j job, content io.ReaderAt, actual *sample) {
	limit := maxReviewTime
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var strict sample
	result, err := r.strictWorkers.run(ctx, j, content, &strict)
	r.report(j, result.Notes)
	const setting = `strict, which defaults: "0.8" turns on,`
	switch {
	case ctx.Err() != nil:
		r.difference.Raise(fmt.Sprintf("%s could not be tried on %s in time; use a smaller sample", setting, j.subject()))
	case err != nil:
		r.difference.Raise(fmt.Sprintf("%s would fail %s: %v", setting, j.subject(), err))
	case strict.checksum != actual.checksum:
		r.difference.Raise(fmt.Sprintf("%s would change the output for %s %s", setting, j.subject(), firstDifference(actual.head, strict.head)))
	}
}

// sample keeps the start and the checksum of an output.
type sample struct {
	head     []byte
	checksum uint32
}

func (s *sample) Write(b []byte) (int, error) {
	s.head = append(s.head, b[:min(len(b), maxSampleBytes-len(s.head))]...)
	s.checksum = crc32.Update(s.checksum, crc32.IEEETable, b)
	return len(b), nil
}

func firstDifference(before, after []byte) string {
	i := 0
	for i < min(len(before), len(after)) && before[i] == after[i] {
		i++
	}
	if i == maxSampleBytes {
		return fmt.Sprintf("after its first %d MiB", maxSampleBytes>>20)
	}
	start := max(i-excerptBytes, bytes.LastIndexByte(before[:i], '\n')+1)
	excerpt := func(b []byte) string {
		line, _, _ := strings.Cut(string(b[start:min(len(b), i+excerptBytes)]), "\n")
		return strings.ToValidUTF8(line, "")
	}
	line := 1 + bytes.Count(before[:i], []byte("\n"))
	return fmt.Sprintf("on line %d, from `%s` to `%s`", line, excerpt(before), excerpt(after))
}
