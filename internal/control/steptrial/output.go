package steptrial

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"unicode"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/route"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// States of an [Output].
const (
	OK      = "ok"
	Dropped = "dropped"
	Failed  = "failed"
)

// Output is the result for a message, or for one part of it.
type Output struct {
	// Part is the part's number, from 1, and Parts the number of parts. Both are 0 unless the message
	// was split.
	Part  int    `json:"part,omitempty"`
	Parts int    `json:"parts,omitempty"`
	State string `json:"state"`
	// Reason says why the output was dropped or has failed.
	Reason      string            `json:"reason,omitempty"`
	Name        string            `json:"name"`
	Size        int64             `json:"size"`
	ContentType string            `json:"content_type,omitempty"`
	Context     map[string]string `json:"context"`
	// To lists the ports that would get the output. For a failed one, it is the failed_to port, or
	// empty if the output would be suspended.
	To []string `json:"to"`
	// Routes names the routes that match.
	Routes []string `json:"routes,omitempty"`
	// Step is the number of the step, from 1, if this is an intermediate result.
	Step int `json:"step,omitempty"`
	// Cause identifies Reason without its wording.
	Cause Cause `json:"-"`
	// FailedInput is the input of the step that failed a whole message.
	FailedInput *Output `json:"-"`

	body    *adapterpb.Part
	failure *pipeline.Failure // if a step has failed
	mapping *mappingFailure   // if that step is a transform

	// Numbers go with the message to a port that takes over.
	Numbers Numbers `json:"-"`
}

// Cause says where a message has failed or was dropped. Users' tests record it, so its format must not change.
type Cause struct {
	// Code is a reason code, or [Dropped]. Port and Step may be empty.
	Code, Port, Step string
}

// String returns a text such as "send-failed: port erp: step 2 (xslt)".
func (c Cause) String() string {
	text := c.Code
	if c.Port != "" {
		text += ": port " + appname.Local(c.Port)
	}
	if c.Step != "" {
		text += ": " + c.Step
	}
	return text
}

// ID returns the message ID.
func (o *Output) ID() string { return o.Context["fairlead.id"] }

// Open returns the content. For a dropped or failed output, that is the input of the step that
// dropped or failed it, and for a message that failed as a whole, the original.
func (o *Output) Open() (io.ReadCloser, error) {
	if path := o.body.GetSpooled(); path != "" {
		return os.Open(path)
	}
	return io.NopCloser(bytes.NewReader(o.body.GetInline())), nil
}

// SafeName returns a file name that is unique among a trial's outputs and harmless on any operating
// system, whatever name a partner chose. Names sort in the order of the outputs.
func (o *Output) SafeName() string {
	const maxRunes = 50 // 200 bytes at most
	name := []rune(o.Name)
	name = name[max(0, len(name)-maxRunes):] // keeps the extension
	for i, r := range name {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '.' && r != '-' {
			name[i] = '_'
		}
	}
	prefix := fmt.Sprintf("%0*d-", len(strconv.Itoa(o.Parts)), max(o.Part, 1))
	if o.State != OK {
		prefix += o.State + "-"
	}
	return prefix + cmp.Or(strings.TrimRight(string(name), "."), "output")
}

// router decides where outputs go.
type router struct {
	location, adapter, port string
	// to is set if the destination does not depend on routes.
	to       []string
	table    *route.Table
	failedTo string
	// stepFailed and noRoute are the codes with which a node would suspend a message.
	stepFailed, noRoute string
	// replies means that the output goes to a caller, so it needs no port.
	replies bool
}

func newRouter(cfg Config) (*router, error) {
	d := cfg.Deployment
	if cfg.Responses {
		table, err := d.SendPorts[cfg.Port].ResponseTable()
		return &router{port: cfg.Port, table: table, stepFailed: reasons.ChainFailed, noRoute: reasons.ChainFailed}, err
	}
	if cfg.Port != "" {
		return &router{
			port: appname.Qualify(d.Application, cfg.Port), to: []string{cfg.Port}, failedTo: d.SendPorts[cfg.Port].FailedTo,
			stepFailed: reasons.SendFailed,
		}, nil
	}
	l := d.ReceiveLocations[cfg.Location]
	table, err := d.RouteTable()
	return &router{
		location: cfg.Location, adapter: l.Adapter, to: l.To, table: table, failedTo: l.FailedTo,
		stepFailed: reasons.StepFailed, noRoute: reasons.NoRoute,
	}, err
}

// newOutput returns an output without a destination.
func newOutput(from pipeline.Outcome, parts int) *Output {
	m := from.Message
	body := m.GetParts()[0]
	o := &Output{
		Parts: parts, State: OK, Name: itemcontext.FileName(m.GetContext(), body.GetName()), Size: body.GetSize(),
		ContentType: body.GetContentType(), Context: m.GetContext(), To: []string{}, body: body,
	}
	if parts > 0 {
		o.Part = from.Index + 1
	}
	if from.Failure != nil {
		o.State, o.Reason = Failed, from.Failure.Error()
		o.failure = from.Failure
	} else if from.Dropped != "" {
		o.State, o.Reason = Dropped, from.Dropped
	}
	return o
}

func (r *router) output(from pipeline.Outcome, parts int) *Output {
	o := newOutput(from, parts)
	switch {
	case o.State == Failed:
		o.Cause = Cause{r.stepFailed, r.port, from.Failure.Step}
		r.fail(o, o.Reason, from.Failure)
	case o.State == Dropped:
		o.Cause = Cause{Dropped, r.port, from.EndedBy}
	case len(r.to) > 0:
		o.To = r.to
	default:
		r.route(o)
	}
	return o
}

func (r *router) route(o *Output) {
	m := route.Message{Location: r.location, Adapter: r.adapter, Context: o.Context}
	to, err := r.table.Route(m)
	unrouted := len(to) == 0 && !r.replies
	if err != nil || unrouted {
		reason := "no route matches the message"
		if err != nil {
			reason = "routing failed: " + err.Error()
		}
		o.Cause = Cause{Code: r.noRoute, Port: r.port}
		r.fail(o, reason, &pipeline.Failure{Reason: reason})
		return
	}
	o.To = to
	for i, v := range r.table.Explain(m) {
		if v.Matched {
			o.Routes = append(o.Routes, cmp.Or(v.Name, "route "+strconv.Itoa(i+1)))
		}
	}
}

func (r *router) fail(o *Output, reason string, f *pipeline.Failure) {
	if o.State, o.Reason = Failed, reason; r.failedTo == "" {
		return
	}
	o.To = []string{r.failedTo}
	o.Context[itemcontext.ErrorReason], o.Context[itemcontext.ErrorStep] = f.Reason, f.Step
	o.Context[itemcontext.ErrorPosition], o.Context[itemcontext.ErrorPort] = f.Position, r.port
}
