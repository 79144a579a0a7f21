package node

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// waitForStoppedPort starts two nodes whose two messages wait for the stopped port out. It returns
// the owner, and a client of the other node.
func waitForStoppedPort(t *testing.T, track string) (owner *Node, other *api.Client, waiting []api.Message) {
	t.Helper()
	source := `
hosts: {intake: {clustered: true}}
receive_locations:
  letters: {enabled: false, track: ` + track + `, host: intake, adapter: desk, endpoint: {}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: intake, adapter: desk, endpoint: {}}
  archive: {host: intake, adapter: desk, endpoint: {}}
`
	nodes, c := deployOnDesks(t, source, longLease, longLease)
	if _, err := c.SetPort(t.Context(), "out", api.PortStop); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Deploy(t.Context(), api.DeployRequest{Source: strings.Replace(source, "enabled: false, ", "", 1)}); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		until(t, "both messages are in flight", func() bool {
			list, err := n.backend.Messages(t.Context(), api.MessageFilter{State: api.MessageInFlight})
			if err == nil {
				waiting = list.Messages
			}
			return len(waiting) == 2
		})
	}
	if waiting[0].Node == nodes[0].name {
		return nodes[0], clientOf(t, nodes[1]), waiting
	}
	return nodes[1], c, waiting
}

func TestWaitingMessageIsFoundByName(t *testing.T) {
	t.Parallel()
	for _, track := range []string{"none", "headers"} {
		t.Run("track "+track, func(t *testing.T) {
			_, c, waiting := waitForStoppedPort(t, track)
			wantFound := func(state string) {
				t.Helper()
				for _, where := range []string{`name == "one.txt"`, `context["desk.name"] == "one.txt"`} {
					list, err := c.Messages(t.Context(), api.MessageFilter{Where: where})
					if err != nil || len(list.Messages) != 1 || list.Messages[0].Key != "one" {
						t.Errorf("%s, %s: got %+v, %v", state, where, list, err)
					}
				}
			}
			wantFound("in flight")
			if m, err := c.Message(t.Context(), waiting[0].ID); err != nil || m.Name != m.Key+".txt" || waiting[0].Name != m.Name {
				t.Errorf("listed as %q and shown as %+v, %v", waiting[0].Name, m, err)
			}
			if track == "none" {
				return
			}
			if _, err := c.SetHost(t.Context(), "intake", api.HostStop); err != nil {
				t.Fatal(err)
			}
			wantFound("with its host stopped")
		})
	}
}

func TestInFlightRedirectAndDiscardFromAnyNode(t *testing.T) {
	t.Parallel()
	owner, other, waiting := waitForStoppedPort(t, "headers")
	redirected, discarded := waiting[0].ID, waiting[1].ID
	reply, err := other.ResumeMessages(t.Context(), api.MessageCommand{IDs: []string{redirected}})
	if err != nil || reply.Done != 0 || len(reply.Skipped) != 1 || !strings.Contains(reply.Skipped[0].Reason, "--to") {
		t.Errorf("resume without a port: got %+v, %v, want it skipped", reply, err)
	}
	if reply, err = other.DiscardMessages(t.Context(), api.MessageCommand{Filter: &api.MessageFilter{}}); err != nil || reply.Done != 0 {
		t.Errorf("discard by filter: got %+v, %v, want none", reply, err)
	}
	if reply, err = other.ResumeMessages(t.Context(), api.MessageCommand{IDs: []string{redirected}, Port: "archive"}); err != nil || reply.Done != 1 || len(reply.Warnings) > 0 {
		t.Fatalf("redirect: got %+v, %v", reply, err)
	}
	if reply, err = clientOf(t, owner).DiscardMessages(t.Context(), api.MessageCommand{IDs: []string{discarded}}); err != nil || reply.Done != 1 || len(reply.Warnings) > 0 {
		t.Fatalf("discard: got %+v, %v", reply, err)
	}
	until(t, "the other port is tried", func() bool {
		m, err := other.Message(t.Context(), redirected)
		return err == nil && len(m.Attempts) > 0 && m.Attempts[len(m.Attempts)-1].Port == "archive"
	})
	until(t, "the discarded message is settled", func() bool {
		m, err := other.Message(t.Context(), discarded)
		return err == nil && m.Settled != nil && len(m.Delivered) == 0
	})
}

func TestResumeAndPortStartRetryFromAnyNode(t *testing.T) {
	c := startTrays(t, 2)
	c.deploy(`
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, @in}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: h, @out, tag: broken}, retry: {attempts: 10, interval: 1h}}
`)
	c.put("in", 1)
	var id string
	var due time.Time
	awaitNextRetry := func(client *api.Client) {
		t.Helper()
		until(t, "the message waits for another retry", func() bool {
			list, err := client.Messages(t.Context(), api.MessageFilter{})
			if err != nil || len(list.Messages) != 1 {
				return false
			}
			id = list.Messages[0].ID
			m, err := client.Message(t.Context(), id)
			if err != nil || len(m.Waits) != 1 || m.Waits[0].Cause != "retry" || m.Waits[0].NextAttempt.Equal(due) {
				return false
			}
			due = *m.Waits[0].NextAttempt
			return true
		})
	}
	for _, n := range c.nodes {
		client := clientOf(t, n)
		awaitNextRetry(client)
		if _, err := client.SetPort(t.Context(), "out", api.PortStart); err != nil {
			t.Fatal(err)
		}
		awaitNextRetry(client)
		if reply, err := client.ResumeMessages(t.Context(), api.MessageCommand{IDs: []string{id}}); err != nil || reply.Done != 1 {
			t.Fatalf("resume on %s: got %+v, %v", n.name, reply, err)
		}
	}
	awaitNextRetry(clientOf(t, c.nodes[0]))
}

func TestGivingUpOnAnUnconfirmedSendWarns(t *testing.T) {
	c := startTrays(t, 1)
	c.deploy(`
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, @in}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: h, @out, tag: broken}, retry: {attempts: 0}}
  archive: {host: h, @archive}}
`)
	c.put("in", 4)
	client := clientOf(t, c.nodes[0])
	var suspended []api.Message
	until(t, "all messages are suspended", func() bool {
		if list, err := client.Messages(t.Context(), api.MessageFilter{State: api.MessageSuspended}); err == nil {
			suspended = list.Messages
		}
		return len(suspended) == 4
	})
	for i, test := range []struct {
		name  string
		call  func(context.Context, api.MessageCommand) (*api.CommandReply, error)
		port  string
		warns bool
	}{
		{"discard", client.DiscardMessages, "", true},
		{"redirect", client.ResumeMessages, "archive", true},
		{"redirect to the same port", client.ResumeMessages, "out", false},
		{"resume", client.ResumeMessages, "", false},
	} {
		id := suspended[i].ID
		reply, err := test.call(t.Context(), api.MessageCommand{IDs: []string{id}, Port: test.port})
		if err != nil || reply.Done != 1 {
			t.Fatalf("%s: got %+v, %v", test.name, reply, err)
		}
		warned := strings.Contains(strings.Join(reply.Warnings, "\n"), id+" may have arrived through port out")
		if warned != test.warns {
			t.Errorf("%s: got warnings %q", test.name, reply.Warnings)
		}
	}
}

func TestStoppingAPortWithdrawsTheSendsThatWaitForItsRate(t *testing.T) {
	for _, host := range []string{"here", "there"} {
		t.Run(host, func(t *testing.T) {
			c := startTrays(t, 2)
			source := `
hosts:
  here: {clustered: true, possible_owners: [node-a]}
  there: {clustered: true, possible_owners: [node-b]}
receive_locations:
  in: {host: here, @in}, schedule: {every: 100ms}, max_in_flight: 100, to: [out]}
send_ports:
  out: {host: ` + host + `, @out}, rate: 2/s, in_doubt: suspend}
`
			c.deploy(source)
			want := c.put("in", 100)
			until(t, "messages flow", func() bool { return len(c.lines("out")) > 6 })
			client := clientOf(t, c.nodes[0])
			if _, err := client.SetPort(t.Context(), "out", api.PortStop); err != nil {
				t.Fatal(err)
			}
			until(t, "the unsent messages have returned to the queue", func() bool {
				port, err := client.Port(t.Context(), "out")
				return err == nil && port.Retrying > 0 && port.Retrying+len(c.lines("out")) == len(want)
			})
			c.deploy(strings.Replace(source, "rate: 2/s, ", "", 1))
			if _, err := client.SetPort(t.Context(), "out", api.PortStart); err != nil {
				t.Fatal(err)
			}
			until(t, "all arrive", func() bool {
				c.nothingSuspended()
				return len(c.lines("out")) >= len(want)
			})
			if got := slices.Sorted(slices.Values(c.lines("out"))); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
