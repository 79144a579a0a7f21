package edi

import (
	"strings"
	"testing"
	"time"
)

func acknowledgeAll(input string, d *Dialect, o AckOptions) (all []string) {
	c, err := NewChecker(strings.NewReader(input), d, nil, nil)
	for err == nil {
		var r *Report
		if r, err = c.Next(); err == nil {
			if ack, _ := r.Acknowledge(o); ack != nil {
				all = append(all, string(ack.Content))
			}
		}
	}
	return all
}

func TestAcknowledgmentEnvelopes(t *testing.T) {
	const sender = "M\xFCller?:?+?'??:14"
	const x12Ack = "ISA*00*          *00*          *01*BUYER          *ZZ*ACME           *260304*0506*^*00501*000000007*0*P*:~" +
		"GS*FA*B*A*20260304*0506*5*X*005010~ST*997*0001~AK1*PO*5~AK2*850*0001~AK5*A~AK9*A*1*1*1~SE*6*0001~GE*1*5~IEA*1*000000007~"
	const contrl = "UNA:+.? 'UNB+UNOC:3+B:ZZ+" + sender + "+260304:0506+R1++++++1'UNH+1+CONTRL:D:3:UN'UCI+R1+" + sender +
		"+B:ZZ+7'UCF+G1+A:1+B:1+7'UCM+1+ORDERS:D:96A:UN:EAN008+7'UNT+5+1'UNZ+1+R1'"
	for _, edits := range [][]string{
		nil,
		{"*", "|", "~", "\r\n", ":", ">", "+", "!"},
		{"005010", "003040", "20260304", "260304"},
		{"UNOC:3", "UNOC:4", "D:3:UN", "4:1:UN", "+260304", "+20260304"},
		{"ACME           *01", "ACME*01", "005010~ST*850", "005010X222A1~ST*850"}, // only in the input
	} {
		edit := strings.NewReplacer(edits...).Replace
		for d, want := range map[*Dialect]string{X12: x12Ack, EDIFACT: contrl} {
			got := acknowledgeAll(edit(samples[d]), d, AckOptions{Time: time.Date(2026, 3, 4, 5, 6, 0, 0, time.UTC), Echo: true})
			if len(got) != 1 || got[0] != edit(want) {
				t.Errorf("got %q\nwant %q", got, edit(want))
			}
		}
	}
}

func TestControlNumbersAreDistinctAndRepeatable(t *testing.T) {
	for d, sample := range samples {
		distinct := map[string]bool{}
		for _, seed := range []string{"a", "b", "a"} {
			for _, ack := range acknowledgeAll(sample+sample, d, AckOptions{Seed: seed}) {
				distinct[ack] = true
			}
		}
		if len(distinct) != 4 {
			t.Errorf("want 4 different acknowledgments, got %v", distinct)
		}
	}
}

func FuzzAcknowledge(f *testing.F) {
	for _, sample := range []string{x12Sample, edifactSample, strings.ReplaceAll(x12Sample, "~", "…"), strings.Replace(x12Sample, "*0*P", "*1*P", 1)} {
		f.Add(sample)
		f.Add(sample[:len(sample)-20])
	}
	f.Fuzz(func(t *testing.T, input string) {
		for d := range samples {
			for _, ack := range acknowledgeAll(input, d, AckOptions{}) {
				if all, err := readAll([]byte(ack), d); err != nil || all[len(all)-1].Problem != nil {
					t.Errorf("%q is invalid: %v", ack, err)
				}
				if again := acknowledgeAll(ack, d, AckOptions{}); again != nil {
					t.Errorf("%q was acknowledged", ack)
				}
			}
		}
	})
}
