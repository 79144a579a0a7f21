package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// The second step fails for an order without a total, and runs for minutes if the order is slow.
const reachDeployment = `
hosts: {intake: {clustered: true}}
receive_locations:
  orders:
    host: intake
    adapter: file
    endpoint: {directory: DIR/in, stable_for: 0s, pattern: "*.json"}
    schedule: {every: 100ms}
    track: content
    steps:
      - {step: extract, with: {format: json, properties: {customer: customer}}}
      - {step: transform, timeout: 5m, with: {program: 'if .slow then last(range(LOOPS)) as $n | . else . end | {cents: (.total * 100)}'}}
    to: [erp]
send_ports:
  erp: {host: intake, adapter: file, endpoint: {directory: DIR/out}}
`

type orderFlow struct {
	t       *testing.T
	cluster *testcluster.Cluster
	dir     string
}

func startOrderFlow(t *testing.T) *orderFlow {
	f := &orderFlow{t, testcluster.Start(t, 1, testcluster.Adapters(t, "file", "steps")), t.TempDir()}
	for _, folder := range []string{"in", "out"} {
		if err := os.Mkdir(filepath.Join(f.dir, folder), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	f.deploy("1e12")
	return f
}

func (f *orderFlow) deploy(loops string) {
	f.cluster.MustDeploy(f.t, strings.NewReplacer("DIR", f.dir, "LOOPS", loops).Replace(reachDeployment), "intake")
}

func (f *orderFlow) try(args ...string) (string, error) {
	return f.cluster.CLI(f.t, f.cluster.Nodes[0]).Try(args...)
}

// expect runs a command, and checks whether it succeeds and what it prints.
func (f *orderFlow) expect(succeeds bool, args string, texts ...string) {
	f.t.Helper()
	out, err := f.try(strings.Fields(args)...)
	if (err == nil) != succeeds {
		f.t.Errorf("%s: got the error %v:\n%s", args, err, out)
	}
	for _, text := range texts {
		if !strings.Contains(out, text) {
			f.t.Errorf("%s: %q is missing from:\n%s", args, text, out)
		}
	}
}

// loseHistory removes the steps, as the size limit does, and leaves the stored copies.
func (f *orderFlow) loseHistory() {
	node := f.cluster.Nodes[0]
	f.cluster.Stop(f.t, node)
	segments, _ := filepath.Glob(filepath.Join(node.Dir, "data", "history", "0*")) // the pattern is valid
	for _, path := range segments {
		if err := os.Remove(path); err != nil {
			f.t.Fatal(err)
		}
	}
	f.cluster.Restart(f.t, node)
	f.cluster.AwaitOwner(f.t, "intake", "")
}

// put writes a file, and returns its message once that is in the given state.
func (f *orderFlow) put(name, content, state string) api.Message {
	f.t.Helper()
	f.write(name, content)
	return f.only(api.MessageFilter{Search: name}, state)
}

func (f *orderFlow) write(name, content string) {
	f.t.Helper()
	temporary := filepath.Join(f.dir, name)
	if err := os.WriteFile(temporary, []byte(content), 0o644); err != nil {
		f.t.Fatal(err)
	}
	if err := os.Rename(temporary, filepath.Join(f.dir, "in", name)); err != nil {
		f.t.Fatal(err)
	}
}

func (f *orderFlow) only(filter api.MessageFilter, state string) (m api.Message) {
	f.t.Helper()
	await.Success(f.t, time.Minute, func() error {
		list, err := client(f.t, f.cluster.Nodes[0]).Messages(f.t.Context(), filter)
		if err != nil || len(list.Messages) != 1 || list.Messages[0].State != state {
			return fmt.Errorf("want one message that is %s for %+v, got %+v, %v", state, filter, list, err)
		}
		m = list.Messages[0]
		return nil
	})
	return m
}

func TestErasureReachesFailedMessagesAndSparesOtherCustomers(t *testing.T) {
	t.Parallel()
	f := startOrderFlow(t)
	other := f.put("other.json", `{"customer": "zebra-420", "total": 1}`, api.MessageSettled)
	failed := f.put("failed.json", `{"customer": "zebra-42", "phone": "555-0100"}`, api.MessageSuspended)
	unreadable := f.put("unreadable.json", `{"customer": `, api.MessageSuspended)
	f.only(api.MessageFilter{Where: `context["custom.customer"] == "zebra-42"`}, api.MessageSuspended)
	f.expect(true, "message discard --yes "+failed.ID)
	f.expect(true, "message discard --yes "+unreadable.ID)
	await.Until(t, "the discarded files are removed", func() bool { return len(testcluster.FinalNames(t, filepath.Join(f.dir, "in"))) == 0 })

	f.expect(true, "message erase --search zebra-42 --dry-run", "1 message to erase", "custom.customer", "Left 1 message", "zebra-420", unreadable.ID)
	f.expect(false, "message erase --search zebra-42 --yes --require-complete", "cannot be examined")
	f.expect(false, "message erase --search zebra-42 --yes", "of 1 message", "Could not examine")
	f.expect(false, "message content "+failed.ID, "was erased")
	f.expect(true, "message content "+other.ID, "zebra-420")

	f.expect(true, "message erase --yes "+unreadable.ID, "of 1 message")
	f.expect(true, "message erase --search zebra-42 --yes --require-complete", "of 0 messages")
	f.expect(false, "message erase --location order --yes", "incomplete")
}

func TestErasureReachesCopiesThatHaveOutlivedTheirHistory(t *testing.T) {
	t.Parallel()
	f := startOrderFlow(t)
	bySearch := f.put("a.json", `{"customer": "zebra", "total": 1}`, api.MessageSettled)
	byID := f.put("b.json", `{"customer": "quokka", "total": 1}`, api.MessageSettled)
	other := f.put("c.json", `{"customer": "walrus", "total": 1}`, api.MessageSettled)
	node := f.cluster.Nodes[0]
	f.loseHistory()
	f.expect(true, "message content "+bySearch.ID, "zebra")

	f.expect(true, "message erase --search zebra --yes --require-complete", "of 1 message")
	f.expect(true, "message erase --yes "+byID.ID, "of 1 message")
	for _, customer := range []string{"zebra", "quokka"} {
		if paths := filesWith(customer, node); len(paths) > 0 {
			t.Errorf("%s is still in %v", customer, paths)
		}
	}
	f.expect(true, "message content "+other.ID, "walrus")
}

func TestItemThatWasInterruptedInAStepIsOneMessage(t *testing.T) {
	t.Parallel()
	f := startOrderFlow(t)
	attempt := f.put("slow.json", `{"customer": "zebra", "total": 1, "slow": true}`, api.MessageInFlight)
	if err := f.cluster.Nodes[0].Kill(); err != nil {
		t.Fatal(err)
	}
	moved := filepath.Join(f.dir, "slow.json")
	if err := os.Rename(filepath.Join(f.dir, "in", "slow.json"), moved); err != nil {
		t.Fatal(err)
	}
	f.cluster.Restart(t, f.cluster.Nodes[0])
	f.cluster.AwaitOwner(t, "intake", "")
	f.deploy("1")
	f.only(api.MessageFilter{Search: "slow.json"}, apitypes.MessageNotSent)

	if err := os.Rename(moved, filepath.Join(f.dir, "in", "slow.json")); err != nil {
		t.Fatal(err)
	}
	delivered := f.only(api.MessageFilter{Search: "slow.json"}, api.MessageSettled)
	f.expect(true, "message show "+attempt.ID, "not-sent", delivered.ID)
	f.expect(true, "message erase --search zebra --yes --require-complete", "of 2 messages")
	if paths := filesWith("zebra", f.cluster.Nodes[0]); len(paths) > 0 {
		t.Errorf("the order is still in %v", paths)
	}
}

func TestSearchNamesAFileThatItsLocationSkips(t *testing.T) {
	t.Parallel()
	f := startOrderFlow(t)
	for n := range 10 {
		if err := os.WriteFile(filepath.Join(f.dir, "in", fmt.Sprintf("PO_471%d.txt", n)), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	await.Until(t, "the search names the last file", func() bool {
		out, _ := f.try("message", "list", "--search", "4719")
		return strings.Contains(out, "PO_4719.txt is still at the source of location orders")
	})
	f.expect(true, "location stop orders")
	await.Until(t, "the search names the stopped location", func() bool {
		out, _ := f.try("message", "list", "--search", "8302")
		return strings.Contains(out, "stopped locations were not searched: orders")
	})
	f.expect(true, "location start orders")
	f.put("a.json", `{"customer": "zebra", "total": 1}`, api.MessageSettled)
	f.expect(true, "message list", "--history")
	f.expect(true, "message list --state delivered", "--outcome delivered")
}

func TestOriginalShowsWhatBecameOfItsResentCopy(t *testing.T) {
	t.Parallel()
	f := startOrderFlow(t)
	original := f.put("a.json", `{"customer": "zebra", "total": 1}`, api.MessageSettled)
	f.cluster.MustDeploy(t, strings.NewReplacer("DIR", f.dir, "LOOPS", "1", ".total", ".missing").Replace(reachDeployment), "intake")
	f.expect(true, "message resend --yes "+original.ID)
	resent := f.only(api.MessageFilter{State: api.MessageSuspended}, api.MessageSuspended)
	f.expect(true, "message show "+original.ID, resent.ID+" (suspended), by ")
	f.expect(true, "message show "+resent.ID, original.ID+", by ")
}

func TestErasureFollowsCorrectionsAndParts(t *testing.T) {
	t.Parallel()
	f := startOrderFlow(t)
	split := "on_bad_part: fail_part\n    steps:\n      - {step: split, with: {format: lines}}"
	f.cluster.MustDeploy(t, strings.NewReplacer("DIR", f.dir, "LOOPS", "1", "steps:", split).Replace(reachDeployment), "intake")
	const good = `{"customer": "zebra", "total": 1}` + "\n"
	f.write("a.json", good+`{"customer" "quokka", "total": 2}`+"\n")
	original := f.only(api.MessageFilter{State: api.MessageSuspended}, api.MessageSuspended)
	corrected := filepath.Join(f.dir, "corrected.json")
	if err := os.WriteFile(corrected, []byte(good+`{"customer": "quokka", "total": 2}`+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	f.expect(false, "message erase --search quokka --yes", "Could not examine", original.ID)
	f.expect(true, "message replace --yes "+original.ID+" "+corrected)
	f.only(api.MessageFilter{Where: `context["custom.customer"] == "quokka"`, Outcome: apitypes.OutcomeDelivered}, api.MessageSettled)
	await.Until(t, "the erasure is complete", func() bool {
		out, err := f.try("message", "erase", "--search", "zebra", "--yes")
		return err == nil && !strings.Contains(out, "unfinished")
	})
	if paths := filesWith("zebra", f.cluster.Nodes[0]); len(paths) > 0 {
		t.Errorf("the customer is still in %v", paths)
	}

	f.write("b.json", `{"customer": "walrus", "total": 4711}`+"\n"+`{"customer": "marmot", "total": 1}`+"\n")
	part := f.only(api.MessageFilter{Search: "walrus"}, api.MessageSettled)
	item := f.only(api.MessageFilter{Where: `name == "b.json"`, History: true}, api.MessageSettled)
	f.expect(true, "message erase --search marmot --yes")
	f.loseHistory()
	f.expect(true, "message content --port erp "+part.ID, "471100")
	f.expect(false, "message erase --search walrus --yes", "Could not examine", item.ID)
	f.expect(true, "message erase --yes "+item.ID)
	f.expect(false, "message content --port erp "+part.ID)
}

func TestCorrectedPartThatOnePortHadKeepsItsProperties(t *testing.T) {
	t.Parallel()
	f := startOrderFlow(t)
	checked := strings.NewReplacer(
		"DIR", f.dir, "LOOPS", "1", "to: [erp]", "to: [erp, strict]",
		"steps:", "steps:\n      - {step: split, with: {format: lines}}",
	).Replace(reachDeployment)
	checked += `  strict: {host: intake, adapter: file, endpoint: {directory: ` + f.dir + `/out, name: "s{{fairlead.id}}"}, steps: [{step: transform, with: {program: '1 / .cents'}}]}`
	f.cluster.MustDeploy(t, checked, "intake")
	f.write("a.json", `{"customer": "zebra", "total": 0}`+"\n")
	original := f.only(api.MessageFilter{State: api.MessageSuspended}, api.MessageSuspended)
	corrected := filepath.Join(f.dir, "corrected.json")
	if err := os.WriteFile(corrected, []byte(`{"customer": "zebra", "total": 1}`+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	f.expect(true, "message replace --yes "+original.ID+" "+corrected)
	f.only(api.MessageFilter{Search: "zebra", Port: "strict", Outcome: apitypes.OutcomeDelivered}, api.MessageSettled)
}
