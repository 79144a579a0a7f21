package edi

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"
)

// AckProperty marks a generated acknowledgment. Its value is accepted, partial or rejected.
const AckProperty = "edi.acknowledgment"

// AckOptions holds all that an acknowledgment depends on, other than the interchange.
type AckOptions struct {
	Time time.Time
	// Seed identifies the input. Control numbers are derived from it, unless Echo is set.
	Seed string
	// Echo repeats the received control numbers.
	Echo bool
}

// Ack is an interchange that acknowledges another.
type Ack struct {
	Content []byte
	// Properties holds AckProperty and the values of the acknowledgment's interchange header. The
	// other envelope properties are empty, so that routes for documents neither match nor fail.
	Properties map[string]string
}

// Acknowledge returns the interchange's acknowledgment. It returns nil if the interchange may be
// an acknowledgment itself, because two systems would answer each other forever.
func (r *Report) Acknowledge(o AckOptions) (*Ack, error) {
	if !r.due {
		return nil, nil
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %s", o.Seed, r.Start, r.header.written(r.dialect.levels[interchange].control)))
	w := &ackWriter{report: r, time: o.Time.UTC(), echo: o.Echo, number: binary.BigEndian.Uint64(sum[:]) >> 1, ending: r.header.shortEnding()}
	if r.dialect == X12 {
		w.writeX12()
	} else {
		w.writeCONTRL()
	}
	back, err := NewReader(bytes.NewReader(w.content), r.dialect, r.header.decoder.Charset)
	if err == nil {
		err = back.openInterchange()
	}
	if err != nil {
		return nil, fmt.Errorf("%s is too malformed to address an acknowledgment; ask the sender for a corrected copy", r.header.Tag)
	}
	ack := &Ack{Content: w.content, Properties: map[string]string{AckProperty: r.status()}}
	for _, name := range r.dialect.PropertyNames() {
		ack.Properties[name] = ""
	}
	maps.Copy(ack.Properties, back.open[0].properties)
	return ack, nil
}

func (r *Report) status() string {
	var accepted, rejected bool
	for _, g := range r.groups {
		for _, m := range g.messages {
			ok := g.problem == nil && m.fault == noFault
			accepted, rejected = accepted || ok, rejected || !ok
		}
	}
	switch {
	case r.Problem != nil || !accepted:
		return "rejected"
	case rejected:
		return "partial"
	}
	return "accepted"
}

// ackWriter writes with the received interchange's separators, so copied values need no conversion.
type ackWriter struct {
	report   *Report
	time     time.Time
	echo     bool
	number   uint64 // for the next control number
	ending   []byte
	content  []byte
	segments int
}

func (w *ackWriter) segment(elements ...string) {
	for elements[len(elements)-1] == "" {
		elements = elements[:len(elements)-1]
	}
	w.content = append(w.content, strings.Join(elements, w.report.header.separators.element)...)
	w.content = append(w.content, w.ending...)
	w.segments++
}

// control returns the next control number. A derived one has as many digits as lowest, which keeps
// it clear of other systems' counters that start at 1.
func (w *ackWriter) control(received string, lowest uint64) string {
	if w.echo {
		return received
	}
	w.number++
	return strconv.FormatUint(lowest+w.number%(9*lowest), 10)
}
