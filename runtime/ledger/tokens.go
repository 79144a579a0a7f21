package ledger

import (
	"crypto/sha256"
	"fmt"
	"strings"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// MaxTokens is the maximum number of tokens in a cluster.
const MaxTokens = 1000

// setToken creates or removes a token. It refuses a name that is in use: replacing a token
// would silently lock out its holder.
func (m *Machine) setToken(o *pb.SetToken) error {
	known := m.s.Tokens[o.GetName()]
	t := o.GetToken()
	complete := len(t.GetSha256()) == sha256.Size && t.GetRole() != ""
	switch {
	case t == nil && known == nil:
		return fmt.Errorf("token %q: %w", o.GetName(), ErrUnknown)
	case o.GetAdmits() != "":
		return m.admit(o.GetName(), known, o.GetAdmits())
	case t == nil:
		delete(m.s.Tokens, o.GetName())
		m.event(&pb.Event{Kind: "token-removed", Text: o.GetName() + ", by an operator"})
		return nil
	case known != nil:
		return fmt.Errorf("%w: token %s already exists", ErrIllegal, o.GetName())
	case !secrets.ValidName(o.GetName()) || !complete:
		return fmt.Errorf("%w: token %q has an invalid name, hash or role", ErrIllegal, o.GetName())
	case len(m.s.Tokens)-len(m.expiredJoinTokens()) >= MaxTokens:
		return fmt.Errorf("%w: the cluster has reached its limit of %d tokens", ErrIllegal, len(m.s.Tokens))
	}
	if m.s.Tokens == nil {
		m.s.Tokens = map[string]*pb.Token{}
	}
	for _, spent := range m.expiredJoinTokens() {
		delete(m.s.Tokens, spent)
	}
	m.s.Tokens[o.GetName()] = t
	m.event(&pb.Event{Kind: "token-made", Text: o.GetName() + " as " + rightsOf(t) + ", by an operator"})
	return nil
}

// rightsOf describes a token's permissions.
func rightsOf(t *pb.Token) string {
	text := t.GetRole()
	for _, part := range []struct {
		what  string
		names []string
	}{{"hosts", t.GetHosts()}, {"groups", t.GetGroups()}, {"locations", t.GetLocations()}, {"queues", t.GetQueues()}, {"applications", t.GetApplications()}} {
		if len(part.names) > 0 {
			text += " for " + part.what + " " + strings.Join(part.names, ", ")
		}
	}
	if t.GetCertificate() {
		text += " with a certificate"
	}
	return text
}

// RoleNode is the role of join tokens, which can only admit one node to the cluster.
const RoleNode = "node"

// versionOfAdmissions is the first version in which a node has a record before it registers.
const versionOfAdmissions = 7

// admit consumes a node's join token. If two nodes use the same token, the second is rejected.
func (m *Machine) admit(name string, t *pb.Token, node string) error {
	if t.GetRole() != RoleNode || t.GetExpiresAtMs() <= m.at {
		return fmt.Errorf("%w: token %s is not a join token, or has expired", ErrIllegal, name)
	}
	delete(m.s.Tokens, name)
	if n := m.s.Nodes[node]; n.GetOrder() == pb.SetNode_REMOVE {
		n.Order = pb.SetNode_RESUME // a removed node is rejoining with a new certificate
	}
	if m.s.Version >= versionOfAdmissions && m.s.Nodes[node].GetRegistered() == 0 {
		// The record lets the status report a node that never arrives, and an operator remove it.
		n := m.node(node)
		n.Order = pb.SetNode_RESUME
		n.OrderAtMs = m.at
	}
	m.event(&pb.Event{Kind: "node-admitted", Node: node, Text: "with " + name})
	return nil
}

func (m *Machine) expiredJoinTokens() (names []string) {
	for name, t := range m.s.Tokens {
		if t.GetRole() == RoleNode && t.GetExpiresAtMs() <= m.at {
			names = append(names, name)
		}
	}
	return names
}
