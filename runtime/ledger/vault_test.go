package ledger

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func setSecret(recipient, name, sealed string) *pb.Command {
	return &pb.Command{Kind: &pb.Command_SetSecret{SetSecret: &pb.SetSecret{Recipient: recipient, Name: name, Sealed: []byte(sealed)}}}
}

func share(node string) *pb.Share { return &pb.Share{Recipient: "of-" + node, Key: []byte("key")} }

// setKey sets a key for a vault that was last changed at index seen, with the named secrets.
func setKey(recipient string, seen uint64, names ...string) *pb.Command {
	k := &pb.SetKey{Recipient: recipient, Seen: seen, Shares: map[string]*pb.Share{"a": share("a")}, Sealed: map[string][]byte{}}
	for _, name := range names {
		k.Sealed[name] = []byte("by " + recipient)
	}
	return &pb.Command{Kind: &pb.Command_SetKey{SetKey: k}}
}

func shareKey(recipient string, nodes ...string) *pb.Command {
	s := &pb.ShareKey{Recipient: recipient, Shares: map[string]*pb.Share{}}
	for _, node := range nodes {
		s.Shares[node] = share(node)
	}
	return &pb.Command{Kind: &pb.Command_ShareKey{ShareKey: s}}
}

func secretsOf(m *Machine) []string {
	return slices.Sorted(maps.Keys(m.State().GetVault().GetSecrets()))
}

// The current key must decrypt every secret, even after concurrent changes.
func TestSecretsAndKeyChangeTogether(t *testing.T) {
	m := running(t)
	refuse(t, m, ErrStale, setSecret("", "ftp", "x")) // no key yet
	refuse(t, m, ErrStale, setSecret("one", "ftp", "x"))
	play(t, m, setKey("one", 0), setSecret("one", "ftp", "x"), setSecret("one", "bank", "y"))
	seen := m.State().GetVault().GetChanged()
	play(t, m, setSecret("one", "bank", "z"))
	refuse(t, m, ErrStale, setKey("two", seen, "ftp", "bank")) // encrypted with the old value of bank
	seen = m.State().GetVault().GetChanged()
	refuse(t, m, ErrIllegal, setKey("two", seen, "ftp"))
	play(t, m, setKey("two", seen, "bank", "ftp"))
	for name, s := range m.State().GetVault().GetSecrets() {
		if string(s.GetSealed()) != "by two" {
			t.Errorf("secret %s is still encrypted for the earlier key", name)
		}
	}
	refuse(t, m, ErrStale, setSecret("one", "late", "x"))
	refuse(t, m, ErrStale, shareKey("one", "b"))
	play(t, m, setSecret("two", "ftp", ""))
	if got := secretsOf(m); !slices.Equal(got, []string{"bank"}) {
		t.Errorf("the secrets are %v", got)
	}
	refuse(t, m, ErrUnknown, setSecret("two", "ftp", ""))
}

// A new key does not count as a change of the secrets, so no secret has to be decrypted
// again.
func TestKeyRotationDoesNotChangeSecrets(t *testing.T) {
	m := running(t)
	play(t, m, setKey("one", 0), setSecret("one", "ftp", "x"))
	was := m.State().GetVault().GetSecrets()["ftp"].GetChanged()
	play(t, m, setKey("two", m.State().GetVault().GetChanged(), "ftp"))
	if is := m.State().GetVault().GetSecrets()["ftp"].GetChanged(); is != was {
		t.Errorf("changed at %d, was %d", is, was)
	}
}

func TestSecretsAreBounded(t *testing.T) {
	m := running(t)
	play(t, m, setKey("k", 0))
	for _, name := range []string{"", "a b", "-a", "a/b", strings.Repeat("a", 101), "${x}"} {
		refuse(t, m, ErrIllegal, setSecret("k", name, "x"))
	}
	refuse(t, m, ErrIllegal, setSecret("k", "large", strings.Repeat("x", maxSealedSecret+1)))
	for i := range MaxSecrets {
		play(t, m, setSecret("k", fmt.Sprintf("s%d", i), "x"))
	}
	refuse(t, m, ErrIllegal, setSecret("k", "more", "x"))
	play(t, m, setSecret("k", "s0", "another value"))
}

// Each live member gets a share. A node with a new disk has a new identity, and gets another
// share.
func TestWithoutShareListsMembersLackingKey(t *testing.T) {
	m := NewMachine()
	with := func(node, incarnation, recipient string) *pb.Command {
		c := register(node, incarnation)
		c.GetRegister().GetSession().Recipient = recipient
		c.GetRegister().Seen = m.State().GetIndex()
		return c
	}
	play(t, m, with("a", "a1", "of-a"), with("b", "b1", "of-b"), register("old", "o1"))
	if missing := WithoutShare(m.State()); len(missing) != 0 {
		t.Errorf("%v lack a key that does not exist", missing)
	}
	play(t, m, setKey("k", 0))
	if missing := WithoutShare(m.State()); !maps.Equal(missing, map[string]string{"b": "of-b"}) {
		t.Errorf("without a share: %v, want b", missing)
	}
	play(t, m, shareKey("k", "b"))
	refuse(t, m, ErrStale, shareKey("k", "b"))
	if missing := WithoutShare(m.State()); len(missing) != 0 {
		t.Errorf("without a share: %v", missing)
	}
	play(t, m, leave("b1"))
	play(t, m, with("b", "b2", "of-b-anew"))
	if missing := WithoutShare(m.State()); !maps.Equal(missing, map[string]string{"b": "of-b-anew"}) {
		t.Errorf("without a share: %v, want b with its new identity", missing)
	}
	play(t, m, leave("b2"), &pb.Command{Kind: &pb.Command_SetNode{SetNode: &pb.SetNode{Node: "b", Order: pb.SetNode_REMOVE}}})
	if m.State().GetVault().GetShares()["b"] != nil {
		t.Error("a removed node keeps its share")
	}
}

func TestTokenCreateAndRevoke(t *testing.T) {
	m := running(t)
	set := func(name string, token *pb.Token) *pb.Command {
		return &pb.Command{Kind: &pb.Command_SetToken{SetToken: &pb.SetToken{Name: name, Token: token}}}
	}
	whole := &pb.Token{Role: "viewer", Sha256: make([]byte, 32)}
	refuse(t, m, ErrUnknown, set("ci", nil))
	refuse(t, m, ErrIllegal, set("a b", whole))
	refuse(t, m, ErrIllegal, set("ci", &pb.Token{Role: "viewer", Sha256: make([]byte, 31)}))
	play(t, m, set("ci", whole))
	refuse(t, m, ErrIllegal, set("ci", whole))
	play(t, m, set("ci", nil), set("ci", whole))
	if e := lastEventOf(m); e.GetKind() != "token-made" || !strings.Contains(e.GetText(), "ci as viewer") {
		t.Errorf("the event is %v", e)
	}
}

func TestARevokedGrantSetsNoSecret(t *testing.T) {
	m := running(t)
	set := setSecret("one", "bank", "x")
	set.GetSetSecret().Application = "billing"
	m.s.Grants = map[string]*pb.ApplicationGrants{"billing": {Entries: []string{"set-secret:bank"}}}
	play(t, m, setKey("one", 0), set)
	m.s.Grants["billing"].Entries = []string{"secret:bank"}
	refuse(t, m, ErrIllegal, set)
}
