package adaptertest

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Follows reports whether the port accepts streamed content; see [sdk.StreamingSink].
func (h *Handler) Follows(port string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Contains(h.ready.GetFollowers(), port)
}

// SendGrowing streams a single-part message to a port. If broken is not empty, the content fails
// halfway with that text as the error.
func (h *Handler) SendGrowing(port string, m Message, broken string) error {
	h.t.Helper()
	return wireErr(h.sendGrowing(port, m, broken, false).GetError())
}

func (h *Handler) sendGrowing(port string, m Message, broken string, stage bool) *adapterpb.Sent {
	h.t.Helper()
	n := h.number()
	content := m.Parts[0].Content
	path := filepath.Join(h.spool, fmt.Sprintf("growing-%d", n))
	if err := os.WriteFile(path, content, 0o600); err != nil {
		h.t.Fatalf("spool: %v", err)
	}
	defer os.Remove(path)
	out := h.message(m)
	out.Parts[0] = &adapterpb.Part{ContentType: m.Parts[0].ContentType, Size: int64(len(content)), Growing: true,
		Content: &adapterpb.Part_Spooled{Spooled: path}}

	sum := sha256.Sum256(content)
	growths := []*adapterpb.Growth{{Available: int64(len(content) / 4)}, {Available: int64(len(content) / 2)}}
	if broken != "" {
		growths = append(growths, &adapterpb.Growth{Broken: broken})
	} else {
		growths = append(growths, &adapterpb.Growth{Available: int64(len(content)), Sha256: sum[:]})
	}
	var more []*adapterpb.ToAdapter
	for _, g := range growths {
		g.Call = n
		more = append(more, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Growth{Growth: g}})
	}
	send := &adapterpb.Send{Call: n, Port: port, Message: out, Stage: stage}
	return h.ask("send", "", fmt.Sprint(n), &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: send}}, more...).GetSent()
}

func (c *sinkCheck) follows() {
	h := c.start()
	if !h.Follows(port) {
		c.t.Skip(notApplicable + "the port does not stream content that is still being read")
	}
	half := c.newMessage(3 << 20)
	err := h.SendGrowing(port, half, "simulated source failure")
	if !sdk.IsDisconnected(err) {
		c.t.Errorf("the source failed mid-stream and the send returned %v; want Disconnected, because the message cannot have arrived", err)
	}
	c.arrived()
	whole := c.newMessage(3 << 20)
	if err := h.SendGrowing(port, whole, ""); err != nil {
		c.t.Errorf("send streamed content: %v", err)
	}
	c.send(h, half)
	c.arrived(whole, half)
}
