package sdk

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"strings"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Limits on what one step sets on one message. Exceeding them fails the message.
const (
	// MaxStepPropertyBytes is the maximum size of a property's value, or of a file name.
	MaxStepPropertyBytes = 8 << 10
	maxStepContextBytes  = 64 << 10
)

// StepOutput receives a step's result for one message. A step uses at most one of Replace, Drop,
// and Part with BadPart. It is not safe for concurrent use.
//
// If content cannot be stored or exceeds a limit, its writer returns an error and the message
// fails, whatever Process returns.
type StepOutput struct {
	call    *stepCall
	context map[string]string
	name    string
	format  *adapterpb.Format
	records *adapterpb.RecordCounts
	// end is the kind of the input's final result so far, and reason the reason for a drop.
	end    adapterpb.StepResult_Kind
	reason string
	// writing is the result whose content is being written, or nil.
	writing *adapterpb.StepResult
	content *contentWriter
	err     error
	tempDir string
}

// StepPart describes one part of a message that is split.
type StepPart struct {
	// Name is the part's file name. Default: the input's name with the part's number.
	Name string
	// Position is where the part is in the input, such as "line 12".
	Position string
	// ContentType defaults to that of the input.
	ContentType string
	// Context holds properties for this part only.
	Context map[string]string
}

// Set sets a property on the message, or on the parts that are started afterward. Names that start
// with "fairlead." are reserved.
func (o *StepOutput) Set(name, value string) {
	if o.context == nil {
		o.context = map[string]string{}
	}
	o.context[name] = value
}

// Rename sets the message's file name, which {{filename}} expands to.
func (o *StepOutput) Rename(name string) { o.name = name }

// Replace returns a writer for the message's new content. An empty contentType keeps the old one.
func (o *StepOutput) Replace(contentType string) io.Writer {
	if o.end != adapterpb.StepResult_KIND_UNSPECIFIED {
		o.fail(errConflictingResults)
	}
	o.end = adapterpb.StepResult_PASSED
	return o.begin(&adapterpb.StepResult{Kind: o.end}, contentType)
}

// Part starts the next part and returns a writer for its content, which is valid until the next
// part starts. Each part becomes a message of its own, and the input itself is not forwarded. If
// the input has no parts, call Drop.
func (o *StepOutput) Part(p StepPart) io.Writer {
	return o.beginPart(adapterpb.StepResult_PART, p, "")
}

// BadPart is like Part for a part that cannot be used, such as a record with too few fields. Write
// its original content. The location's on_bad_part decides whether the other parts are delivered.
func (o *StepOutput) BadPart(p StepPart, reason error) io.Writer {
	return o.beginPart(adapterpb.StepResult_BAD_PART, p, errorText(reason))
}

// Drop ends the message without sending it. The reason goes into the message's history.
func (o *StepOutput) Drop(reason string) {
	if o.end != adapterpb.StepResult_KIND_UNSPECIFIED {
		o.fail(errConflictingResults)
	}
	o.end = adapterpb.StepResult_DROPPED
	o.reason = errorText(errors.New(reason))
}

// TempDir returns a directory in the node's spool for this message's temporary files. It is removed
// when Process returns, and also if the plugin is killed. Its size does not count toward any limit.
func (o *StepOutput) TempDir() (string, error) {
	if o.tempDir != "" {
		return o.tempDir, nil
	}
	spool := o.call.request.GetSpoolDir()
	err := os.MkdirAll(spool, 0o700)
	if err == nil {
		o.tempDir, err = os.MkdirTemp(spool, "temp-")
	}
	if err != nil {
		return "", Busy(fmt.Errorf("write to the spool: %w", err))
	}
	return o.tempDir, nil
}

// Err returns the error that has already failed the message, such as a failed write, or nil.
func (o *StepOutput) Err() error { return o.err }

var errConflictingResults = errors.New("the step must use only one of Replace, Part and Drop for a message")

func (o *StepOutput) fail(err error) {
	if o.err == nil {
		o.err = err
	}
}

func (o *StepOutput) beginPart(kind adapterpb.StepResult_Kind, p StepPart, reason string) io.Writer {
	if o.end != adapterpb.StepResult_KIND_UNSPECIFIED && o.end != adapterpb.StepResult_SPLIT {
		o.fail(errConflictingResults)
	}
	o.end = adapterpb.StepResult_SPLIT
	o.sendWritten()
	r := &adapterpb.StepResult{Kind: kind, Position: escapeInvalid(p.Position), Reason: reason}
	context := o.context
	if len(p.Context) > 0 {
		context = make(map[string]string, len(o.context)+len(p.Context))
		maps.Copy(context, o.context)
		maps.Copy(context, p.Context)
	}
	o.describe(r, p.Name, context)
	return o.begin(r, p.ContentType)
}

// describe adds a name, properties and the format to a result, within the limits.
func (o *StepOutput) describe(r *adapterpb.StepResult, name string, context map[string]string) {
	total := 0
	for k, v := range context {
		total += len(k) + len(v)
		switch {
		case k == "" || strings.HasPrefix(k, "fairlead."):
			o.fail(fmt.Errorf("a step cannot set the property %q", k))
		case len(v) > MaxStepPropertyBytes:
			o.fail(fmt.Errorf("property %s has %d bytes; the limit is %d", k, len(v), MaxStepPropertyBytes))
		}
	}
	if total > maxStepContextBytes {
		o.fail(fmt.Errorf("the step's properties have %d bytes in total; the limit is %d", total, maxStepContextBytes))
	}
	if n := max(len(name), len(r.GetPosition())); n > MaxStepPropertyBytes {
		o.fail(fmt.Errorf("a file name or position has %d bytes; the limit is %d", n, MaxStepPropertyBytes))
	}
	r.Name = escapeInvalid(name)
	r.Context = wireContext(context)
	r.Format = o.format
}

func (o *StepOutput) begin(r *adapterpb.StepResult, contentType string) io.Writer {
	o.content.discard() // unfinished content exists only after errConflictingResults
	r.Content = &adapterpb.Part{ContentType: escapeInvalid(contentType)}
	o.writing = r
	o.content = &contentWriter{out: o}
	return o.content
}

// sendWritten completes and sends the result whose content was being written.
func (o *StepOutput) sendWritten() {
	if o.writing == nil {
		return
	}
	o.content.complete(o.writing.GetContent())
	if o.err == nil {
		o.fail(o.call.send(o.writing))
	} else {
		o.content.discard()
	}
	o.writing = nil
	o.content = nil
}

// finish sends the input's final result, unless the input has failed.
func (o *StepOutput) finish(err error) error {
	o.fail(err)
	if o.err != nil {
		o.content.discard()
		return o.err
	}
	last := &adapterpb.StepResult{Kind: o.end, Reason: o.reason, Records: o.records}
	switch o.end {
	case adapterpb.StepResult_PASSED:
		o.writing.Records = o.records
		o.describe(o.writing, o.name, o.context)
		o.sendWritten()
		return o.err
	case adapterpb.StepResult_SPLIT:
		o.sendWritten()
	case adapterpb.StepResult_KIND_UNSPECIFIED:
		last.Kind = adapterpb.StepResult_PASSED
		o.describe(last, o.name, o.context)
	}
	if o.err != nil {
		return o.err
	}
	return o.call.send(last)
}
