package alerts

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestNodeBesideACopyIsNotToldToRestoreItsQuorum(t *testing.T) {
	s := &api.Status{Cluster: api.ClusterStatus{Name: "edi"}}
	node := DuplicateNode{Name: "c", Address: "192.0.2.3:7947", Cluster: "id.1-0a"}
	s.Attention = With(s, Facts{Duplicates: []DuplicateNode{node, node}})
	if first := s.Attention[0]; first.Type != typeClusterDuplicated || strings.Count(first.Text, node.Address) != 1 {
		t.Errorf("the first alert is %+v", first)
	}
	if text := NoQuorum(s).Text; !strings.Contains(text, "decide which to keep") {
		t.Errorf("the notification is %q", text)
	}
}
