package delivery

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A location with claims enabled replaces each incoming claim with the full message. A second
// location in the group, which delivers nothing itself, reads the file that the claim points to.
//
// The file is removed after delivery to every port is committed and before the claim is
// acknowledged. A crash in between therefore leaves a claim with a known fate, never an orphaned
// file. A suspended message keeps its file.

// claimContext is the prefix of the properties that a claim adds to those of the full message.
const claimContext = "claim."

// isClaim reports whether the content is a claim that this location should redeem.
func (r *reader) isClaim(content *adapterpb.Content) bool {
	parts := content.GetParts()
	return r.claims.Location != "" && len(parts) == 1 && parts[0].GetContentType() == ClaimType
}

func claimOf(content *adapterpb.Content) (c claim, err error) {
	err = json.Unmarshal(content.GetParts()[0].GetInline(), &c)
	if err == nil && c.Name == "" {
		err = fmt.Errorf("file name is missing")
	}
	if err != nil {
		err = &ports.AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "invalid claim: " + err.Error()}
	}
	return c, err
}

// redeem returns the content that a claim points to. Other content is returned unchanged.
func (r *reader) redeem(ctx context.Context, content *adapterpb.Content) (*adapterpb.Content, error) {
	if !r.isClaim(content) {
		return content, nil
	}
	to, err := claimOf(content)
	if err != nil {
		return nil, err
	}
	files, item, err := r.findFile(ctx, to.Name)
	if err != nil {
		return nil, err
	}
	if item == nil {
		return nil, retryable("location %s does not have claim file %s: the message may already have been delivered, or the file is not listed yet", r.claims.Location, to.Name)
	}
	whole, err := r.takeFile(ctx, files, item, to)
	if err != nil {
		files.Forget(to.Name)
		return nil, err
	}
	r.file = to.Name
	return whole, nil
}

func retryable(format string, args ...any) error {
	return &ports.AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: fmt.Sprintf(format, args...)}
}

// findFile returns the location that holds claim content, and the named file or nil if it is
// missing.
func (r *reader) findFile(ctx context.Context, name string) (files *sources.ClaimFiles, item *adapterpb.Item, err error) {
	files = r.claims.Files()
	if files == nil {
		return nil, nil, ports.Unreachable("location %s, which holds the claim content, is not running on this node", r.claims.Location)
	}
	item, err = files.Find(ctx, name)
	return files, item, err
}

// takeFile reads a claim's file into the spool and verifies it against the claim.
func (r *reader) takeFile(ctx context.Context, files *sources.ClaimFiles, item *adapterpb.Item, to claim) (*adapterpb.Content, error) {
	if size := item.GetSize(); size >= 0 && size != to.Size {
		return nil, retryable("claim file %s is %d bytes, but the claim specifies %d", to.Name, size, to.Size)
	}
	if err := r.reserve(ctx, to.Size, to.Size); err != nil {
		return nil, err
	}
	dir, err := r.room.Path()
	if err != nil {
		return nil, err
	}
	var content *adapterpb.Content
	err = files.Use(ctx, item.GetKey(), func(s *sources.Session) (err error) {
		content, err = s.Read(ctx, &adapterpb.Take{SpoolDir: dir, MaxBytes: to.Size + 1})
		return err
	})
	if ports.KindOf(err) == adapterpb.Error_GONE {
		err = retryable("claim file %s has changed: %v", to.Name, err) // the claim itself is not gone
	}
	if err != nil {
		return nil, err
	}
	parts := content.GetParts()
	if len(parts) != 1 {
		return nil, retryable("claim file %s has %d parts; expected 1", to.Name, len(parts))
	}
	part := parts[0]
	got := hex.EncodeToString(part.GetSha256())
	wrongChecksum := to.SHA256 != "" && got != to.SHA256
	if part.GetSize() != to.Size || wrongChecksum {
		return nil, retryable("claim file %s is %d bytes with checksum %s, but the claim specifies %d bytes with checksum %s", to.Name, part.GetSize(), got, to.Size, to.SHA256)
	}
	part.ContentType = to.ContentType
	return &adapterpb.Content{Parts: parts}, nil
}

// removeFile settles the file of a delivered claim. The location that holds the file deletes or
// moves it, depending on its configuration. A previous owner may already have done so.
func (d *Delivery) removeFile(ctx context.Context) error {
	if d.cfg.Claims.Location == "" {
		return nil
	}
	if err := d.reread(ctx); err != nil {
		return fmt.Errorf("read item to find its claim file: %w", err)
	}
	name := d.reader.file
	if name == "" {
		return nil // the item is not a claim
	}
	files, item, err := d.reader.findFile(ctx, name)
	if err != nil || item == nil {
		return err
	}
	err = files.Use(ctx, item.GetKey(), func(s *sources.Session) error {
		return settleError(s.Settle(ctx, adapterpb.Verdict_VERDICT_DELIVERED, ""))
	})
	if err != nil {
		return fmt.Errorf("remove claim file %s: %w", name, err)
	}
	files.Forget(name)
	return nil
}

// withoutClaim removes the claim.* properties.
func withoutClaim(properties map[string]string) {
	for name := range properties {
		if strings.HasPrefix(name, claimContext) {
			delete(properties, name)
		}
	}
}
