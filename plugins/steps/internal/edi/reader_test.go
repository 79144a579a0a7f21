package edi

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
)

const (
	x12Sample = "ISA*00*          *01*SECRET    *ZZ*ACME           *01*BUYER          *240101*1200*^*00501*000000007*0*P*:~" +
		"GS*PO*A*B*20240101*1200*5*X*005010~ST*850*0001*G~BEG*00*SA*A1~SE*3*0001~GE*1*5~IEA*1*000000007~"
	edifactSample = "UNA:+.? 'UNB+UNOC:3+M\xFCller?:?+?'??:14+B:ZZ+240101:1200+R1+SECRET+APP++++1'UNG+ORDERS+A:1+B:1+240101:1200+G1'" +
		"UNH+1+ORDERS:D:96A:UN:EAN008'BGM+220'UNT+3+1'UNE+1+G1'UNZ+1+R1'"
)

var samples = map[*Dialect]string{X12: x12Sample, EDIFACT: edifactSample}

func readAll(input []byte, d *Dialect) (all []*Message, _ error) {
	r, err := NewReader(bytes.NewReader(input), d, nil)
	for err == nil {
		var m *Message
		if m, err = r.Next(); err == nil {
			all = append(all, m)
		}
	}
	if errors.Is(err, io.EOF) {
		return all, nil
	}
	return nil, err
}

func TestProperties(t *testing.T) {
	for d, want := range map[*Dialect]string{
		X12:     "ZZ ACME 01 BUYER 00501 000000007 P PO A B 5 005010 850 0001 G",
		EDIFACT: "UNOC Müller:+'? 14 B ZZ R1 APP 1 ORDERS A B G1 1 ORDERS D 96A UN EAN008",
	} {
		all, err := readAll([]byte(samples[d]), d)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, name := range d.PropertyNames() {
			got = append(got, all[0].Properties[name])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLinesMayWrapAtAnyColumn(t *testing.T) {
	for d, sample := range samples {
		want, _ := readAll([]byte(sample), d)
		for width := 5; width < len(sample); width++ {
			wrapped := bytes.Join(slices.Collect(slices.Chunk([]byte(sample), width)), []byte("\r\n"))
			got, err := readAll(wrapped, d)
			if err != nil || got[0].Problem != nil || !maps.Equal(got[0].Properties, want[0].Properties) {
				t.Fatalf("%s, width %d: got %v, %v", d.ContentType, width, got, err)
			}
			checkParts(t, wrapped, d)
		}
	}
}

func TestSegmentsMayCrossTheBuffer(t *testing.T) {
	for d, sample := range samples {
		all, err := readAll([]byte(strings.Repeat(sample+"\r\n", 1000)), d)
		if err != nil || len(all) != 1000 || all[999].Start != all[0].Start+999*int64(len(sample)+2) {
			t.Errorf("%s: got %d messages, %v", d.ContentType, len(all), err)
		}
	}
}

// checkParts checks that every good message, with its new envelope, is a valid interchange.
func checkParts(t *testing.T, input []byte, d *Dialect) {
	t.Helper()
	all, _ := readAll(input, d)
	for _, m := range all {
		decoded, _, _ := segments.Decode(bytes.NewReader(input), nil)
		content, _ := io.ReadAll(decoded)
		part := slices.Concat(m.Header, content[m.Start:m.End], m.Trailer)
		again, err := readAll(part, d)
		if m.Problem == nil && (err != nil || len(again) != 1 || again[0].Problem != nil || !maps.Equal(again[0].Properties, m.Properties)) {
			t.Fatalf("part %q: got %v, %v", part, again, err)
		}
	}
}

func FuzzReader(f *testing.F) {
	f.Add([]byte(x12Sample))
	f.Add([]byte(strings.ReplaceAll(x12Sample, "~", "\r\n")))
	f.Add([]byte(strings.Replace(x12Sample, "~SE*", "~BIN*3*a~b~SE*", 1)))
	f.Add([]byte(edifactSample))
	f.Add([]byte("UNB+A+B+C+D+1'UNH+1'UNT+2+1'UNH+2'UNZ+2+1'"))
	f.Fuzz(func(t *testing.T, input []byte) {
		checkParts(t, input, X12)
		checkParts(t, input, EDIFACT)
	})
}
