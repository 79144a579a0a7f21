package steptrial

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
)

// integration/develop tests the reasons of transform with the real step.
func TestReleasedReasonsOfMIME(t *testing.T) {
	const invalid = "the signature is invalid; the message may have been changed in transit"
	for current, want := range map[string]string{
		"the message has an unknown signer (CN=a); add it": "the message has an unknown signer, or several; add it",
		invalid: invalid + ", or use an unsupported algorithm such as RSA-PSS",
	} {
		f := &pipeline.Failure{Step: "step 1 (mime)", Reason: current}
		if got := (&Output{Reason: f.Error(), failure: f}).ReleasedReason(); got != f.Step+": "+want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
