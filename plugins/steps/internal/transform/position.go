package transform

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/jq"
	"github.com/fairlead-io/fairlead/sdk"
)

// locateTimeout limits the second run of a record that has failed.
const locateTimeout = 5 * time.Second

// recordError is the failure of one record. It travels from a worker to the plugin.
type recordError struct{ Position, Reason string }

func (e *recordError) Error() string { return e.Reason }

// leadingPosition matches the position of a syntax error in the input.
var leadingPosition = regexp.MustCompile(`^(line \d+, column \d+): `)

func asRecordError(err error) *recordError {
	if e, ok := errors.AsType[*recordError](err); ok {
		return e
	}
	text := err.Error()
	if m := leadingPosition.FindStringSubmatch(text); m != nil {
		return &recordError{m[1], text[len(m[0]):]}
	}
	return &recordError{Reason: text}
}

// restore returns the error for the step, or nil if e is nil.
func (e *recordError) restore() error {
	if e == nil {
		return nil
	}
	return at(e.Position, e)
}

// at is like [sdk.At] for a position that may be unknown.
func at(position string, err error) error {
	if position == "" {
		return err
	}
	return sdk.At(position, err)
}

// locate adds the places in the input and in the program to the current record's error.
func (r *records) locate(err error, record any) error {
	plain := &recordError{r.position(nil), err.Error()}
	failure, ok := errors.AsType[*jq.Failure](err)
	if !ok {
		return plain
	}
	// The second run needs more time and memory than the first, so the watchdog may end it.
	if err := r.announce(plain); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), locateTimeout)
	defer cancel()
	r.program.Locate(ctx, failure, record, int(r.counts.In))
	return &recordError{r.position(failure.Path), failure.Error()}
}

// noteOffset remembers the offset in a line of a Kafka batch, for errors.
func (r *records) noteOffset(record any) {
	if line, _ := record.(map[string]any); r.Context["queue.first_offset"] != "" {
		offset, _ := line["offset"].(json.Number)
		r.offset = offset
		r.watchdog.offset.Store(&offset)
	}
}

func recordName(number int64, offset json.Number) string {
	if offset == "" {
		return fmt.Sprint("record ", number)
	}
	return fmt.Sprintf("record %d (offset %.20s)", number, offset)
}

// position describes a path in the current record. The items of a document that is an array count as
// records, because they are the rows of a converted table.
func (r *records) position(path jq.Path) string {
	var parts []string
	if r.Input != "document" {
		parts = append(parts, recordName(r.counts.In, r.offset))
	} else if len(path) > 0 {
		if index, ok := path[0].(int); ok {
			parts = append(parts, fmt.Sprint("record ", index+1))
			path = path[1:]
		}
	}
	if len(path) > 0 {
		parts = append(parts, "at "+path.String())
	}
	return strings.Join(parts, ", ")
}
