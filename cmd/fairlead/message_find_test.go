package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestMessageFindSaysWhereContentWasReceivedAndSent(t *testing.T) {
	sum := func(text string) apitypes.Checksum {
		return apitypes.Checksum{SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(text)))}
	}
	n := healthyNode()
	n.messages = []api.Message{{
		ID: suspendedID, Location: "orders", Name: "in.csv", State: api.MessageSettled, Outcome: apitypes.OutcomePartlyDelivered,
		Received: at(1_800_000_000), Parts: []apitypes.Checksum{sum("csv")},
		Ports: []apitypes.PortOutcome{{Port: "erp", Outcome: apitypes.OutcomeDelivered, Receipts: []apitypes.DeliveryReceipt{
			{At: *at(1_800_000_060), Name: "out.xml", Parts: []apitypes.Checksum{sum("cover"), sum("xml")}},
		}}},
	}}
	address, file := serve(t, n), filepath.Join(t.TempDir(), "copy")
	if err := os.WriteFile(file, []byte("csv"), 0o600); err != nil {
		t.Fatal(err)
	}
	find := func(input string, args ...string) result {
		return fairleadIn(t, environment{in: strings.NewReader(input)}, append([]string{"message", "find", "--address", address}, args...)...)
	}
	find("", file).expect(t, exitOK, "received", "2027-01-15 08:00:00", "orders", "partly delivered", "in.csv")
	find("xml", "-").expect(t, exitOK, "sent", "2027-01-15 08:01:00", "erp", "out.xml (attachment 1)")
	find("", "--sha256", strings.ToUpper(sum("xml").SHA256), "-o", "json").expect(t, exitOK, `"direction": "sent"`, `"outcome": "delivered"`)
	find("other", "-").expect(t, exitFailed, "No transfer")
	find("", file, "--port", "erp").expect(t, exitFailed, "No transfer")
	find("", "--sha256", "abc").expect(t, exitInvalid, "64 hexadecimal digits")
	find("", file+"-missing").expect(t, exitInvalid, "no such file")
	find("").expect(t, exitInvalid, "either a file or --sha256")
}

func TestMessageFindPointsToTheReceiptsIfTheHistoryHasGaps(t *testing.T) {
	for _, complete := range []bool{true, false} {
		p := &page{}
		renderFoundContent(p, &foundContent{SHA256: "abc", Coverage: &apitypes.Coverage{Complete: complete}})
		if strings.Contains(p.String(), "fairlead message export | grep abc") == complete {
			t.Errorf("with complete=%v, got:\n%s", complete, p.String())
		}
	}
}

func TestMessageListShowsWhatMatched(t *testing.T) {
	p := &page{}
	renderMessages(p, []api.Message{{ID: "1", Matched: []apitypes.Match{{Field: "name", Value: "a.csv"}, {Field: "custom.order", Value: "4711"}}}})
	if text := p.String(); !strings.Contains(text, "MATCHED") || !strings.Contains(text, "name, custom.order=4711") {
		t.Errorf("got:\n%s", text)
	}
}
