package main

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"unicode"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const hostileContent = "order\x1b]0;title\x07\r\x9b2J\u009b\u202e\nend"

// queueNode has one queue with one message.
type queueNode struct {
	*fakeNode
	api.QueueManager
	removals atomic.Int32
}

func (*queueNode) ShowQueue(_ context.Context, name string) (*api.QueueDetail, error) {
	return &api.QueueDetail{Name: name, Waiting: 1, LastSequence: 1}, nil
}

func (*queueNode) QueueMessage(context.Context, string, uint64) (*api.QueueMessage, error) {
	return &api.QueueMessage{Sequence: 1, Data: []byte(hostileContent), Headers: map[string][]string{"Name": {"\x1b[2J\u009b"}}}, nil
}

func (n *queueNode) PeekQueue(ctx context.Context, name string, _ uint64, _ int) ([]api.QueueMessage, error) {
	m, err := n.QueueMessage(ctx, name, 1)
	return []api.QueueMessage{*m}, err
}

func (n *queueNode) PurgeQueue(ctx context.Context, name string, _ api.QueuePurge) (*api.QueueDetail, error) {
	n.removals.Add(1)
	return n.ShowQueue(ctx, name)
}

func (n *queueNode) DeleteQueue(ctx context.Context, name string, _ api.QueueDelete) (*api.QueueDetail, error) {
	return n.PurgeQueue(ctx, name, api.QueuePurge{})
}

func TestQueuePeekWritesNoControlCharactersToATerminal(t *testing.T) {
	address := serve(t, &queueNode{fakeNode: healthyNode()})
	terminal := environment{terminal: true, getenv: func(name string) string { return map[string]string{"NO_COLOR": "1"}[name] }}
	for _, args := range []string{"orders", "orders 1", "orders -o json", "orders 1 -o yaml"} {
		r := fairleadIn(t, terminal, append(strings.Fields("queue peek "+args), "--address", address)...)
		if r.code != exitOK || r.out != strings.ToValidUTF8(r.out, "") || strings.ContainsFunc(r.out, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
			t.Errorf("peek %s: exit status %d, output %q %s", args, r.code, r.out, r.err)
		}
	}
	if r := fairlead(t, "queue", "peek", "orders", "1", "--address", address); r.out != hostileContent {
		t.Errorf("redirected output is %q, want the exact content", r.out)
	}
}

func TestQueuePurgeAndDeleteNeedConfirmation(t *testing.T) {
	node := &queueNode{fakeNode: healthyNode()}
	address := serve(t, node)
	for _, command := range []string{"purge", "delete"} {
		for _, tt := range []struct {
			flags, answer string
			removals      int32
			code          int
		}{{"", "", 0, exitInvalid}, {"--dry-run --yes", "", 0, exitOK}, {"--yes", "", 1, exitOK}, {"", "\n", 0, exitOK}, {"", "y\n", 1, exitOK}} {
			env := environment{terminal: tt.answer != "", keyboard: tt.answer != "", in: strings.NewReader(tt.answer)}
			r := fairleadIn(t, env, append(strings.Fields("queue "+command+" orders "+tt.flags), "--address", address)...)
			if got := node.removals.Swap(0); got != tt.removals || r.code != tt.code {
				t.Errorf("%s %+v: %d removals, exit status %d: %s", command, tt, got, r.code, r.err)
			}
		}
	}
}
