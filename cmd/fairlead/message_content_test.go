package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// contentNode is a fake node whose messages all have the same content.
type contentNode struct {
	*fakeNode
	content string
}

func (h contentNode) Content(context.Context, string, int) (*api.Content, error) {
	return &api.Content{Name: "a.edi", Size: int64(len(h.content)), Parts: 1, From: "its source", Body: io.NopCloser(strings.NewReader(h.content))}, nil
}

func TestMessageContent(t *testing.T) {
	address := serve(t, contentNode{healthyNode(), "UNA:+.?"})
	if r := fairlead(t, "--address", address, "message", "content", suspendedID); r.code != 0 || r.out != "UNA:+.?" || !strings.Contains(r.err, "a.edi: 7 bytes, from its source") {
		t.Errorf("%+v", r)
	}
	file := filepath.Join(t.TempDir(), "copy")
	if r := fairlead(t, "--address", address, "message", "content", suspendedID, "--file", file); r.code != 0 || r.out != "" {
		t.Errorf("%+v", r)
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != "UNA:+.?" {
		t.Errorf("the file has %q, %v", got, err)
	}
	if r := fairlead(t, "--address", address, "message", "content", suspendedID, "--file", file); r.code != 2 {
		t.Errorf("existing file: %+v", r)
	}
}

// A partner's content must not be able to send escape sequences to a terminal.
func TestMessageContentIsTextOnATerminal(t *testing.T) {
	address := serve(t, contentNode{healthyNode(), "\x1b]0;owned\x07"})
	r := fairleadIn(t, environment{terminal: true}, "--address", address, "message", "content", suspendedID)
	if r.code != 1 || strings.Contains(r.out, "\x1b") || !strings.Contains(r.err, "--file") {
		t.Errorf("%+v", r)
	}
}
