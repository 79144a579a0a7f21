package node

import (
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A token is valid on every node until it is revoked or expires. The ledger does not store its
// secret.
func TestTokensAreValidOnEveryNode(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, longLease, longLease, longLease)
	a, b := nodes[0], nodes[1]
	until(t, "the ledger is upgraded", a.peers.Upgraded)
	make := func(name string, r api.TokenRequest) string {
		t.Helper()
		made, err := a.backend.MakeToken(t.Context(), name, r)
		if err != nil {
			t.Fatal(err)
		}
		return made.Secret
	}
	lasting := make("night", api.TokenRequest{Role: api.RoleOperator, Hosts: []string{"intake"}})
	short := make("visitor", api.TokenRequest{Role: api.RoleViewer, ValidForMS: time.Millisecond.Milliseconds()})
	until(t, "the other node knows the token", func() bool {
		token := b.backend.TokenOf(lasting)
		return token != nil && token.Name == "night" && token.Role == api.RoleOperator && len(token.Hosts) == 1
	})
	until(t, "the short-lived token has expired", func() bool { return a.backend.TokenOf(short) == nil })
	for _, wrong := range []string{"", "night", lasting + "x", lasting[1:]} {
		if a.backend.TokenOf(wrong) != nil {
			t.Errorf("%q was accepted as a token", wrong)
		}
	}
	a.ledger.View(func(s *pb.State) {
		if strings.Contains(s.String(), lasting) {
			t.Error("the ledger holds the token itself")
		}
	})
	var p *api.Problem
	if _, err := a.backend.MakeToken(t.Context(), "night", api.TokenRequest{Role: api.RoleAdmin}); !errors.As(err, &p) || p.Type != api.TypeConflict {
		t.Errorf("a second token with the same name: %v", err)
	}
	if err := b.backend.RemoveToken(t.Context(), "night"); err != nil {
		t.Fatal(err)
	}
	until(t, "the revoked token is rejected", func() bool { return a.backend.TokenOf(lasting) == nil && b.backend.TokenOf(lasting) == nil })
}

func TestTokenErrorsNameRemedy(t *testing.T) {
	t.Parallel()
	n := startNodes(t, longLease)[0]
	until(t, "the node is ready", func() bool { return n.Ready(t.Context()) == nil })
	if _, err := n.Deploy(t.Context(), api.DeployRequest{Source: "hosts: {intake: {clustered: true, group: edi}}"}); err != nil {
		t.Fatal(err)
	}
	refused := func(name string, r api.TokenRequest, want string) {
		t.Helper()
		r.Role = api.RoleOperator
		if _, err := n.backend.MakeToken(t.Context(), name, r); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("token %s %+v: got %v, want an error with %q", name, r, err, want)
		}
	}
	refused("x", api.TokenRequest{Groups: []string{"edi", "intake"}}, `no group "intake"`)
	refused("x", api.TokenRequest{Hosts: []string{"edi"}}, `no host "edi"`)
	refused("x", api.TokenRequest{Locations: []string{"bank"}}, `no location "bank"`)
	var makers sync.WaitGroup
	for i := range ledger.MaxTokens {
		makers.Go(func() {
			if _, err := n.backend.MakeToken(t.Context(), "t"+strconv.Itoa(i), api.TokenRequest{Role: api.RoleOperator, Groups: []string{"edi"}}); err != nil {
				t.Error(err)
			}
		})
	}
	makers.Wait()
	refused("t1", api.TokenRequest{}, "`fairlead token revoke t1`")
	refused("x", api.TokenRequest{}, "`fairlead token list`")
}
