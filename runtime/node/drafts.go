package node

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

var (
	_ api.DraftEditor       = (*backend)(nil)
	_ api.ConsoleRestricter = (*backend)(nil)
)

// ConsoleReadOnly implements api.ConsoleRestricter.
func (b *backend) ConsoleReadOnly() bool { return b.node.settings.Current().Console.ReadOnly }

// DraftKey implements api.DraftKeySource. Unlike a secret, the gossip key is available on a witness too.
func (b *backend) DraftKey(user string) []byte {
	mac := hmac.New(sha256.New, b.GossipKey())
	mac.Write([]byte("console drafts of " + user))
	return mac.Sum(nil)
}

// WatchedDeployment returns the file that this node deploys automatically, or "".
func (b *backend) WatchedDeployment() string { return b.node.cfg.File.Deploy }

// TestDraft implements api.DraftEditor.
func (b *backend) TestDraft(ctx context.Context, r api.DraftTestRequest) (*api.DraftTest, error) {
	e, err := b.DraftEndpoint(ctx, r)
	if err != nil {
		return nil, err
	}
	st, err := b.Status(ctx)
	if err != nil {
		return nil, err
	}
	node := testingNode(st, e, b.node.name)
	if node == "" {
		return nil, api.Conflict("no running node can test %s: it needs a member that has the %s adapter and is among the host's possible_owners", e.Name, e.Adapter)
	}
	data, err := json.Marshal(e)
	if err != nil {
		return nil, err
	}
	// A test presents the cluster's secrets to whatever address the draft names, so record it first.
	if err := b.node.peers.Note(ctx, ledger.NoteTested, fmt.Sprintf("%s endpoint %.200s of a draft, from node %s", e.Adapter, e.Name, node)); err != nil {
		return nil, api.Unavailable("cannot record the test of %s: %v", e.Name, err)
	}
	reply, err := b.node.testDraftOn(ctx, node, &peerpb.TestDraftRequest{Endpoint: data})
	if err != nil {
		return nil, api.Unavailable("cannot test %s on node %s: %s", e.Name, node, status.Convert(err).Message())
	}
	return &api.DraftTest{Node: node, Problem: reply.GetProblem(), Warnings: reply.GetWarnings(), Steps: reply.GetSteps()}, nil
}

// testingNode returns a node that may run the endpoint, or "". It prefers the host's owner, then self.
func testingNode(st *api.Status, e *config.DraftEndpoint, self string) string {
	var able []string
	for i := range st.Nodes {
		n := &st.Nodes[i]
		up := n.State != "dead" && n.State != "left" && n.State != "suspect"
		hasAdapter := slices.ContainsFunc(n.Adapters, func(a api.AdapterStatus) bool { return a.Name == e.Adapter })
		if up && hasAdapter && n.Role != "witness" && (len(e.PossibleOwners) == 0 || slices.Contains(e.PossibleOwners, n.Name)) {
			able = append(able, n.Name)
		}
	}
	host := appname.Qualify(e.Application, e.Host)
	owner := slices.IndexFunc(st.Hosts, func(h api.HostStatus) bool { return h.Name == host && slices.Contains(able, h.Owner) })
	switch {
	case owner >= 0:
		return st.Hosts[owner].Owner
	case slices.Contains(able, self):
		return self
	case len(able) > 0:
		return able[0]
	}
	return ""
}

func (n *Node) testDraftOn(ctx context.Context, node string, r *peerpb.TestDraftRequest) (*peerpb.TestDraftReply, error) {
	if node == n.name {
		return (&draftsServer{n: n}).Test(ctx, r)
	}
	address := n.targetOf(node)
	if address == "" {
		return nil, status.Error(codes.Unavailable, "its address is not known yet")
	}
	conn, err := n.transport.Conn(address)
	if err != nil {
		return nil, err
	}
	return peerpb.NewDraftsClient(conn).Test(ctx, r)
}

// draftsServer tests the endpoints of drafts.
type draftsServer struct {
	peerpb.UnimplementedDraftsServer
	n *Node
}

// Test implements peerpb.DraftsServer.
func (s *draftsServer) Test(ctx context.Context, r *peerpb.TestDraftRequest) (*peerpb.TestDraftReply, error) {
	if s.n.rehearsal {
		return &peerpb.TestDraftReply{Problem: rehearsalRefusal("connects to no endpoints").Error()}, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.n.ctx, cancel)()
	var e config.DraftEndpoint
	decoder := json.NewDecoder(bytes.NewReader(r.GetEndpoint()))
	decoder.UseNumber()
	if err := decoder.Decode(&e); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	s.n.vault.Await(ctx, string(r.GetEndpoint())) // the editor may have stored a secret a moment ago
	found, err := s.n.launcher.ExamineDraft(ctx, &e)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return &peerpb.TestDraftReply{Problem: found.Problem, Warnings: found.Warnings, Steps: found.Steps}, nil
}
