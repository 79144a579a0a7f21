package main

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestRestoreListsTheLimitsOfTokens(t *testing.T) {
	created := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	expires := created.Add(time.Hour)
	b := backup{state: &pb.State{Tokens: map[string]*pb.Token{"ci": {
		Role: api.RoleLimited, MadeAtMs: created.UnixMilli(), ExpiresAtMs: expires.UnixMilli(), Certificate: true,
		Hosts: []string{"edi"}, Groups: []string{"banks"}, Locations: []string{"inbox"},
		Applications: []string{"billing:deploy"}, Queues: []string{"orders"},
	}}}}
	want := []api.Token{{
		Name: "ci", Role: api.RoleLimited, Made: created, Expires: &expires, Certificate: true,
		Scope:        api.Scope{Hosts: []string{"edi"}, Groups: []string{"banks"}, Locations: []string{"inbox"}},
		Applications: []string{"billing:deploy"}, Queues: []string{"orders"},
	}}
	if got := b.validTokens(nil, created); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestRestoreListsOnlyTokensThatStillWork(t *testing.T) {
	now := time.Now()
	b := backup{state: &pb.State{Tokens: map[string]*pb.Token{
		"permanent": {Role: api.RoleAdmin},
		"current":   {Role: api.RoleAdmin, ExpiresAtMs: now.Add(time.Second).UnixMilli()},
		"expired":   {Role: api.RoleAdmin, ExpiresAtMs: now.Add(-time.Second).UnixMilli()},
		"revoked":   {Role: api.RoleAdmin},
		"join":      {Role: ledger.RoleNode},
	}}}
	var got []string
	for _, token := range b.validTokens([]string{"revoked"}, now) {
		got = append(got, token.Name)
		if token.Name == "permanent" && token.Expires != nil {
			t.Errorf("the permanent token expires at %v", token.Expires)
		}
	}
	if want := []string{"current", "permanent"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
