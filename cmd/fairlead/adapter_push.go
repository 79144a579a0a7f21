package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// pushTimeout allows for a large file on a slow link.
const pushTimeout = 15 * time.Minute

func newAdapterPushCommand(c *cli) *cobra.Command {
	var expected string
	cmd := &cobra.Command{
		Use:   "push FILE",
		Short: "Store an adapter binary on the cluster's nodes",
		Long: `Stores the binary on every member of its platform that sets node.adapter_push, and prints its
checksum. Nothing uses the binary until a deployment pins that checksum.

Exits with status 1 if such a member is running but could not fetch or start the binary.`,
		Example: "  fairlead adapter push adapters/fairlead-adapter-redis",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.pushAdapter(cmd, args[0], expected)
		},
	}
	cmd.Flags().StringVar(&expected, "sha256", "", "refuse the file unless it has this checksum")
	return cmd
}

func (c *cli) pushAdapter(cmd *cobra.Command, path, expected string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file; name the adapter's binary", path)
	case info.Size() > apitypes.MaxAdapterSize:
		return fmt.Errorf("%s is larger than the limit of %d MiB; install it in node.adapter_dirs instead", path, apitypes.MaxAdapterSize>>20)
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	hash := sha256.New()
	size, err := io.Copy(hash, f)
	if err != nil {
		return err
	}
	progress := &pushProgress{sum: hex.EncodeToString(hash.Sum(nil)), size: size}
	if expected != "" && !strings.EqualFold(expected, progress.sum) {
		return fmt.Errorf("%s has checksum %s, not %s; nothing was pushed", path, progress.sum, expected)
	}
	upload := api.AdapterUpload{
		FileName: filepath.Base(path), SHA256: progress.sum, Size: size, Content: io.TeeReader(io.NewSectionReader(f, 0, size), progress),
	}
	incomplete := false
	err = callNode(c, cmd, pushTimeout, func(ctx context.Context, n *api.Client) (*apitypes.AdapterVersion, error) {
		c.startProgress(ctx, "Pushing", func(ctx context.Context) string { return progress.describe(ctx, n) })
		pushed, err := n.PushAdapter(ctx, upload)
		incomplete = slices.ContainsFunc(pushed.Missing, func(gap apitypes.AdapterGap) bool { return gap.State != apitypes.AdapterDisallowed })
		return pushed, err
	}, renderPush)
	if err == nil && incomplete {
		return errors.New("some members do not have the adapter yet and keep trying; see `fairlead adapter list`")
	}
	return err
}

// pushProgress counts the bytes that are written to it.
type pushProgress struct {
	sum  string
	size int64
	sent atomic.Int64
}

func (p *pushProgress) Write(data []byte) (int, error) {
	p.sent.Add(int64(len(data)))
	return len(data), nil
}

func (p *pushProgress) describe(ctx context.Context, n api.AdapterVersionLister) string {
	if sent := p.sent.Load(); sent < p.size {
		return fmt.Sprintf("uploaded %s of %s", humanize.Bytes(float64(sent)), humanize.Bytes(float64(p.size)))
	}
	versions, _ := n.AdapterVersions(ctx) // the push reports an outage
	for _, v := range versions {
		if v.SHA256 == p.sum && !v.Pushed.IsZero() {
			return fmt.Sprintf("on %d of %d members", len(v.Nodes), len(v.Nodes)+len(v.Missing))
		}
	}
	return "checking that it starts"
}

func renderPush(p *page, v *apitypes.AdapterVersion) {
	p.linef(plain, "adapter %s %s (%s) is on %s", v.Name, v.Version, v.Platform, cmp.Or(strings.Join(v.Nodes, ", "), "no member"))
	renderGaps(p, *v)
	p.linef(plain, "to use it, deploy with this pin:")
	p.linef(bold, "adapters: {%s: {sha256: [%s]}}", v.Name, v.SHA256)
}
