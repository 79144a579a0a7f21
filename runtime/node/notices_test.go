package node

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// deployOnDesks starts nodes with the desk adapter, deploys, and returns a client of the first node.
func deployOnDesks(t *testing.T, source string, profiles ...string) ([]*Node, *api.Client) {
	t.Helper()
	dir := withAdapter(t, "desk")
	nodes := startPrepared(t, func(n *Node) { n.cfg.File.Node.AdapterDirs = []string{dir} }, profiles...)
	until(t, "the ledger is upgraded", nodes[0].peers.Upgraded)
	c := clientOf(t, nodes[0])
	if _, err := c.Deploy(t.Context(), api.DeployRequest{Source: source}); err != nil {
		t.Fatal(err)
	}
	return nodes, c
}

func clientOf(t *testing.T, n *Node) *api.Client {
	t.Helper()
	c, err := api.Dial("unix:" + n.cfg.File.Listen.Socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// commitNotice commits a notice about message i as the owner of the group intake would.
func commitNotice(t *testing.T, n *Node, kind, port string, i int) {
	t.Helper()
	until(t, "the notice is committed", func() bool {
		b := &pb.FateBatch{Group: "intake", Changes: []*pb.FateChange{{Location: "letters", Key: idOf(i), Change: &pb.FateChange_Notice{
			Notice: &pb.Notice{Kind: kind, MessageId: idOf(i), Name: "order.edi", Port: port, Text: "sent again"},
		}}}}
		n.ledger.View(func(s *pb.State) {
			b.Incarnation, b.Epoch = s.GetGroups()["intake"].GetIncarnation(), s.GetGroups()["intake"].GetEpoch()
		})
		return n.peers.ProposeAndApply(t.Context(), &pb.Command{Kind: &pb.Command_Fates{Fates: b}}) == nil
	})
}

// alertKeys returns the keys of a node's alerts that start with prefix.
func alertKeys(t *testing.T, n *Node, prefix string) (keys []string) {
	t.Helper()
	s, err := n.backend.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range s.Attention {
		if strings.HasPrefix(a.Key, prefix) {
			keys = append(keys, a.Key)
		}
	}
	return keys
}

func metricsOf(t *testing.T, n *Node) string {
	t.Helper()
	w := httptest.NewRecorder()
	telemetry.NewMetrics(n.snapshot).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "GET", "/metrics", nil))
	return w.Body.String()
}

func TestNoticesAreListedAndAlertUntilAcknowledged(t *testing.T) {
	t.Parallel()
	nodes, c := deployOnDesks(t, `
hosts: {intake: {clustered: true}}
send_ports:
  erp: {host: intake, adapter: desk, endpoint: {}}
  mail: {host: intake, adapter: desk, endpoint: {}}
`, longLease, longLease)
	a, b := nodes[0], nodes[1]
	// Message 1 is only in the ledger, and message 5 only in the other node's history.
	commitNotice(t, a, api.NoticePossibleDuplicate, "erp", 1)
	commitNotice(t, a, api.NoticePossibleDuplicate, "erp", 1)
	commitNotice(t, a, api.NoticePossibleDuplicate, "mail", 2)
	commitNotice(t, a, api.NoticeFileReplaced, "erp", 3)
	commitNotice(t, a, api.NoticeDeliveryInferred, "mail", 4)
	for i, kind := range map[int]string{2: api.NoticePossibleDuplicate, 5: api.NoticePossibleDuplicate, 6: tracking.Sent} {
		b.history.Note(tracking.Entry{Message: idOf(i), Location: "letters", Kind: kind, Port: "mail"})
	}
	b.history.Note(tracking.Entry{Message: idOf(2), Location: "letters", Kind: tracking.Sent, Port: "erp"})

	wantListed := func(f api.MessageFilter, want ...string) {
		t.Helper()
		list, err := c.Messages(t.Context(), f)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, m := range list.Messages {
			got = append(got, m.ID)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("%+v lists %v, want %v", f, got, want)
		}
	}
	wantListed(api.MessageFilter{Notice: api.NoticePossibleDuplicate}, idOf(1), idOf(2), idOf(5))
	wantListed(api.MessageFilter{Notice: api.NoticePossibleDuplicate, Port: "erp"}, idOf(1))
	wantListed(api.MessageFilter{Notice: api.NoticeFileReplaced, Where: `name == "order.edi"`}, idOf(3))
	wantListed(api.MessageFilter{Notice: api.NoticeDeliveryInferred, Location: "other"})
	if _, err := c.Messages(t.Context(), api.MessageFilter{Notice: "duplicate"}); err == nil {
		t.Error("an unknown notice is accepted")
	}
	for _, i := range []int{2, 3} {
		if m, err := c.Message(t.Context(), idOf(i)); err != nil || len(m.Notices) != 1 || m.Notices[0].Text != "sent again" {
			t.Errorf("message %d: got %+v, %v, want its notice once", i, m, err)
		}
	}

	until(t, "the other node alerts", func() bool {
		return slices.Equal(alertKeys(t, b, "port/"), []string{"port/erp/file-replaced", "port/erp/possible-duplicate", "port/mail/possible-duplicate", "port/mail/delivery-inferred"})
	})
	for _, want := range []string{
		`fairlead_port_unacknowledged_notices{kind="possible-duplicate",port="erp"} 1`,
		`fairlead_port_unacknowledged_notices{kind="delivery-inferred",port="mail"} 1`,
		`fairlead_port_possible_duplicates_total{port="mail"} 0`,
	} {
		if !strings.Contains(metricsOf(t, b), want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
	if _, err := c.SetPort(t.Context(), "erp", api.PortAcknowledge); err != nil {
		t.Fatal(err)
	}
	if got := alertKeys(t, a, "port/"); !slices.Equal(got, []string{"port/mail/possible-duplicate", "port/mail/delivery-inferred"}) {
		t.Errorf("alerts after acknowledging erp: %v", got)
	}
	wantListed(api.MessageFilter{Notice: api.NoticePossibleDuplicate, Port: "erp"}, idOf(1))
	commitNotice(t, a, api.NoticePossibleDuplicate, "erp", 7)
	if got := alertKeys(t, a, "port/erp/"); len(got) != 1 {
		t.Errorf("alerts after another possible duplicate: %v", got)
	}
}
