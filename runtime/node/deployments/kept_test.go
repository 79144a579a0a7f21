package deployments

import (
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

func TestFileMustSetWhatItsLocationKeeps(t *testing.T) {
	binaries := adapters.Of(handler.Binary{Name: "imap", Receive: &handler.Side{Schema: []byte(`{"properties": {"mailbox": {}}}`)}})
	location := func(name, mailbox, more string) string {
		return fmt.Sprintf("%s: {adapter: imap, to: [out], endpoint: {after_delivery: delete, mailbox: %s, %s}},", name, mailbox, more)
	}
	file := func(application, locations string) string {
		return "application: " + application + "\nsend_ports: {out: {adapter: rows}}\nreceive_locations: {" + locations + "}"
	}
	parse := func(source string) *config.Deployment {
		d, err := config.ParseDeployment("app.yaml", []byte(source), config.Facts{})
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	store := func(version uint64, source string, encode func(*config.Deployment) ([]byte, error)) *pb.Deployment {
		d := parse(source)
		parsed, err := encode(d)
		if err != nil {
			t.Fatal(err)
		}
		sources, err := binaries.Sources(d.Qualified())
		if err != nil {
			t.Fatal(err)
		}
		return &pb.Deployment{Version: version, Application: d.Application, Name: "app.yaml", Source: []byte(source), Parsed: parsed, Sources: sources}
	}
	in := location("in", "orders", "")
	earlier := store(1, file("a", in), (*config.Deployment).Encode) // without the line defaults
	if !isUnchanged(parse(file("a", in)), earlier) {
		t.Error("deploying the same file would drop the kept setting")
	}
	if isUnchanged(parse("defaults: 0.8\n"+file("a", in)), earlier) {
		t.Error("the line defaults would not be stored")
	}
	removed := store(2, file("a", ""), (*config.Deployment).EncodeForLedger)
	decided := store(2, file("a", location("in", "orders", "search: auto")), (*config.Deployment).EncodeForLedger)
	kept := location("in", "orders", "search: unseen")
	for name, c := range map[string]struct {
		later   *pb.Deployment
		next    string
		refused bool
	}{
		"edited":                 {nil, file("a", location("in", "orders", "timeout: 1m")), true},
		"renamed":                {nil, file("a", location("mail", "orders", "")), true},
		"added again":            {removed, file("a", in), true},
		"spelled differently":    {removed, file("a", location("in", "orders/", "")), true},
		"moved":                  {removed, file("b", location("mail", "orders", "")), true},
		"kept":                   {nil, file("a", kept), false},
		"changed":                {nil, file("a", location("in", "orders", "search: auto")), false},
		"decided earlier":        {decided, file("a", location("mail", "orders", "")), false},
		"another mailbox":        {nil, file("a", location("mail", "invoices", "")), false},
		"beside it":              {nil, file("a", kept+location("mail", "orders", "")), false},
		"in another application": {nil, file("b", in), false},
	} {
		history := []*pb.Deployment{earlier}
		if c.later != nil {
			history = append(history, c.later)
		}
		if got := unsetKeptSettings(binaries, parse(c.next), history); (len(got) > 0) != c.refused {
			t.Errorf("%s: got %q, want a refusal: %t", name, got, c.refused)
		}
	}
}
