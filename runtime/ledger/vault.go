package ledger

import (
	"fmt"
	"slices"
	"strings"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// Secrets are stored sealed: encrypted with the cluster's key. A recipient is a public key, and a
// share is the cluster's key encrypted for one node.

// VersionOfLending is the first version in which members lend single secrets to a witness, instead
// of sharing the cluster's key with it.
const VersionOfLending = 5

// MaxSecrets is the maximum number of secrets in a cluster.
const MaxSecrets = 1000

// maxSealedSecret is an upper bound on the encrypted size of a secret.
const maxSealedSecret = 80 << 10

// setSecret stores or removes a secret.
func (m *Machine) setSecret(o *pb.SetSecret) error {
	v := m.s.GetVault()
	switch {
	case v.GetRecipient() == "" || o.GetRecipient() != v.GetRecipient():
		return fmt.Errorf("secret %s: the cluster's key has changed: %w", o.GetName(), ErrStale)
	case !secrets.ValidName(o.GetName()) && !secrets.Own(o.GetName()):
		return fmt.Errorf("%w: invalid secret name %q", ErrIllegal, o.GetName())
	case !m.maySetSecret(o):
		return fmt.Errorf("%w: application %s has no grant to set secret %s", ErrIllegal, o.GetApplication(), o.GetName())
	case len(o.GetSealed()) > maxSealedSecret:
		return fmt.Errorf("%w: secret %s is too large (%d bytes)", ErrIllegal, o.GetName(), len(o.GetSealed()))
	}
	if len(o.GetSealed()) == 0 {
		if v.Secrets[o.GetName()] == nil {
			return fmt.Errorf("secret %q: %w", o.GetName(), ErrUnknown)
		}
		delete(v.Secrets, o.GetName())
		v.Changed = m.index
		m.event(&pb.Event{Kind: "secret-removed", Text: o.GetName() + ", by an operator"})
		return nil
	}
	if v.Secrets[o.GetName()] == nil && len(v.Secrets) >= MaxSecrets {
		return fmt.Errorf("%w: the cluster has reached its limit of %d secrets", ErrIllegal, len(v.Secrets))
	}
	if v.Secrets == nil {
		v.Secrets = map[string]*pb.Secret{}
	}
	v.Secrets[o.GetName()] = &pb.Secret{Sealed: o.GetSealed(), Changed: m.index, AtMs: m.at}
	v.Changed = m.index
	m.event(&pb.Event{Kind: "secret-set", Application: o.GetApplication(), Text: o.GetName() + ", by an operator"})
	return nil
}

// setKey replaces the cluster's key and the encrypted secrets atomically, so that the current
// key can always decrypt all secrets.
func (m *Machine) setKey(o *pb.SetKey) error {
	v := m.s.GetVault()
	switch {
	case o.GetSeen() != v.GetChanged():
		return fmt.Errorf("change the cluster's key: a secret was changed concurrently: %w", ErrStale)
	case o.GetRecipient() == "" || len(o.GetShares()) == 0:
		return fmt.Errorf("%w: the new key is not shared with any node", ErrIllegal)
	case !slices.Equal(sortedKeys(o.GetSealed()), sortedKeys(v.GetSecrets())):
		return fmt.Errorf("%w: the re-encrypted secrets do not match the stored ones", ErrIllegal)
	}
	next := &pb.Vault{Recipient: o.GetRecipient(), Shares: o.GetShares(), Secrets: map[string]*pb.Secret{}, Changed: m.index}
	for name, sealed := range o.GetSealed() {
		was := v.GetSecrets()[name]
		next.Secrets[name] = &pb.Secret{Sealed: sealed, Changed: was.GetChanged(), AtMs: was.GetAtMs()}
	}
	m.s.Vault = next
	m.event(&pb.Event{Kind: "key-changed", Text: "a new key for secrets was shared with " + strings.Join(sortedKeys(o.GetShares()), ", ")})
	return nil
}

// shareKey stores the cluster's key encrypted for additional nodes.
func (m *Machine) shareKey(o *pb.ShareKey) error {
	v := m.s.GetVault()
	if v.GetRecipient() == "" || o.GetRecipient() != v.GetRecipient() {
		return fmt.Errorf("share the cluster's key: the key has changed: %w", ErrStale)
	}
	if v.Shares == nil {
		v.Shares = map[string]*pb.Share{}
	}
	var given []string
	for _, node := range sortedKeys(o.GetShares()) {
		if share := o.GetShares()[node]; v.Shares[node].GetRecipient() != share.GetRecipient() {
			v.Shares[node] = share
			given = append(given, node)
		}
	}
	if len(given) == 0 {
		return fmt.Errorf("share the cluster's key: another node has already shared it: %w", ErrStale)
	}
	m.event(&pb.Event{Kind: "key-shared", Text: strings.Join(given, ", ") + " can decrypt the cluster's secrets"})
	return nil
}

// WithoutShare returns the public keys of the live members that cannot decrypt the cluster's
// secrets yet, by node.
func WithoutShare(s *pb.State) map[string]string {
	if s.GetVault().GetRecipient() == "" {
		return nil
	}
	missing := map[string]string{}
	for name, recipient := range Recipients(s) {
		if s.GetVault().GetShares()[name].GetRecipient() != recipient {
			missing[name] = recipient
		}
	}
	return missing
}

// Recipients returns the public keys of the live nodes that get the cluster's key, by node.
func Recipients(s *pb.State) map[string]string {
	all := map[string]string{}
	for node, session := range identifiedSessions(s) {
		if session.GetRole() != "witness" || s.GetVersion() < VersionOfLending {
			all[node] = session.GetRecipient()
		}
	}
	return all
}

// WitnessRecipient returns the public key of a live witness, and "" for any other node.
func WitnessRecipient(s *pb.State, node string) string {
	if session := identifiedSessions(s)[node]; session.GetRole() == "witness" {
		return session.GetRecipient()
	}
	return ""
}

// identifiedSessions returns each node's newest live session that has a public key.
func identifiedSessions(s *pb.State) map[string]*pb.Session {
	newest := map[string]*pb.Session{}
	for _, session := range s.GetSessions() {
		if session.GetExpired() || session.GetRecipient() == "" {
			continue
		}
		if session.GetRegistered() >= newest[session.GetNode()].GetRegistered() {
			newest[session.GetNode()] = session
		}
	}
	return newest
}
