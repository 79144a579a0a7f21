package ledger

import (
	"strings"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestRecordFollowsAnOverlappingServerList(t *testing.T) {
	for _, c := range []struct {
		version     uint32
		deployments string // location=identity for each
		inherits    bool
	}{
		{versionOfServerLists, "in=sql://d@a:1 in=sql://d@a:1,b:1 in=sql://d@b:1,c:1 in=sql://d@c:1", true},
		{versionOfServerLists, "in=sql://d@a:1 renamed=sql://d@a:1,b:1 in=sql://d@a:1", true},
		{versionOfServerLists, "in=sql://d@a:1 other=file:// in=sql://d@a:1,b:1", true},
		{versionOfServerLists, "in=sql://d@${env:A} in=sql://d@${env:A},[::1]:1", true},
		{versionOfServerLists, "in=queue://a:1 in=queue://a:1,b:1", true},
		{versionOfServerLists, "in=sql://d@a:1 in=sql://d@a:2,b:1", false},
		{versionOfServerLists, "in=sql://d@a:1 in=sql://e@a:1,b:1", false},
		{versionOfServerLists, "in=sql://c,/a.db in=sql://c,/b.db", false},
		{versionOfServerLists, "in=sql://d@a:1 in=sql://d@a:1,b:1 in=sql://d@b:1 in=sql://d@a:1", false},
		{versionOfServerLists - 1, "in=sql://d@a:1 in=sql://d@a:1,b:1", false},
	} {
		m, record := NewMachine(), ""
		m.s.Version = c.version
		for deployment := range strings.FieldsSeq(c.deployments) {
			name, identity, _ := strings.Cut(deployment, "=")
			do(t, m, &pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{
				Version: m.version() + 1, Groups: []string{"g"}, Locations: map[string]string{name: "g"},
				Sources: map[string]*pb.Source{name: {Identity: identity, Settings: m.version()}},
			}}})
			record = RecordOf(m.s, name)
		}
		if (record == "in") != c.inherits {
			t.Errorf("version %d, %s: got record %s; want the first: %v", c.version, c.deployments, record, c.inherits)
		}
	}
}
