package extract

import (
	"fmt"
	"strings"
	"testing"
)

func TestFirstEDIMessageDoesNotSpeakForOthers(t *testing.T) {
	const first = "ISA*00**00**ZZ*A*01*B*240101*1200*^*00501*7*0*P*:~GS*PO*A*B*1*1*5*X*1~ST*850*1~N1*ST*X~SE*3*1~"
	for rest, want := range map[string]string{
		"ST*850*2~N1*ST*X~SE*3*2~GE*2*5~IEA*1*7~":                     "",
		"ST*850*2~SE*2*2~GE*9*5~":                                     "",
		"ST*850*2~N1*ST*Y~SE*3*2~":                                    "customer differs",
		"ST*860*2~N1*ST*X~SE*3*2~":                                    "edi.st01 differs",
		"GE*1*5~IEA*1*7~" + strings.Replace(first, "01*B", "01*C", 1): "edi.isa08 differs",
	} {
		settings := with{"format": "x12", "properties": map[string]string{"customer": "N102"}}
		if _, err := extract(t, settings, first+rest); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", rest, err, want)
		}
		settings["head_only"] = true
		if got, err := extract(t, settings, first+rest); err != nil || got["edi.st01"] != "850" {
			t.Errorf("%s, with head_only: got %v, %v", rest, got, err)
		}
	}
}
