package distribution

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// maxUploads is the number of pushes that a node handles at a time. Others wait.
const maxUploads = 2

const allowPushes = "set node.adapter_push: true in its node file and restart it"

// PushAdapter implements api.AdapterDistributor. A binary counts as pushed once it has started on
// one node. The other nodes then fetch it, as a node that joins later does.
func (d *Distributor) PushAdapter(ctx context.Context, upload api.AdapterUpload) (*apitypes.AdapterVersion, error) {
	if !d.cfg.Node.AdapterPush {
		return nil, api.Conflict("node %s does not accept pushed adapters; %s", d.cfg.Node.Name, allowPushes)
	}
	if !validSum.MatchString(upload.SHA256) {
		return nil, api.BadRequest("sha256 must be the file's checksum, as 64 hexadecimal digits")
	}
	push, err := d.admit(ctx, upload)
	if err != nil {
		return nil, err
	}
	if err := d.commit(ctx, push); err != nil {
		return nil, api.Unavailable("cannot record the push: %v; push the file again", err)
	}
	k := keyOfPushed(push)
	d.obtainEverywhere(ctx, []key{k}, func(n node) bool { return !n.stores(k) })
	version := d.inventory().describe(k)
	return &version, nil
}

// admit receives an upload, and stores it on a node where it starts.
func (d *Distributor) admit(ctx context.Context, upload api.AdapterUpload) (*pb.PushedAdapter, error) {
	select {
	case d.uploading <- struct{}{}:
		defer func() { <-d.uploading }()
	case <-ctx.Done():
		return nil, api.Unavailable("timed out waiting for other pushes; nothing was changed: push the file again")
	}
	received, err := d.receive(upload.FileName, upload.SHA256, upload.Size, upload.Content)
	if err != nil {
		return nil, api.BadRequest("%v; nothing was changed", err)
	}
	defer d.cfg.Store.Discard(received)
	fileName := filepath.Base(received)

	// Even a file that is refused has run, so record it first.
	if err := d.cfg.Peers.Note(ctx, ledger.NoteAdapterUploaded, fileName+", SHA-256 "+upload.SHA256); err != nil {
		return nil, api.Unavailable("cannot record the push: %v; nothing was changed", err)
	}
	r := &peerpb.AcceptAdapterRequest{From: d.cfg.Node.Name, FileName: fileName, Sha256: upload.SHA256, Size: upload.Size}
	var refusals []string
	for _, name := range d.testers() {
		accepted, err := d.acceptOn(ctx, name, r, received)
		if err == nil {
			return &pb.PushedAdapter{
				Name: accepted.GetName(), Version: accepted.GetVersion(), Platform: accepted.GetPlatform(),
				Sha256: upload.SHA256, Size: upload.Size, AtMs: time.Now().UnixMilli(),
			}, nil
		}
		refusals = append(refusals, fmt.Sprintf("on %s: %s", name, status.Convert(err).Message()))
	}
	if len(refusals) == 0 {
		return nil, api.Conflict("no running member accepts pushed adapters; for each, %s", allowPushes)
	}
	if filepath.Ext(upload.FileName) == ".py" {
		refusals = append(refusals, "pack a Python adapter with `python3 -m fairlead_sdk FILE -o OUTPUT`, and push the result")
	}
	return nil, api.BadRequest("the file does not start, so nothing was changed; %s", strings.Join(refusals, "; "))
}

// testers returns one member of each platform that accepts pushes, starting with this node.
func (d *Distributor) testers() (names []string) {
	var platforms []string
	if d.cfg.Node.Role != "witness" {
		names = append(names, d.cfg.Node.Name)
		platforms = append(platforms, d.platform)
	}
	for _, n := range d.cluster().members() {
		store := n.GetAdapterStore()
		if store.GetAcceptsPushes() && !slices.Contains(platforms, store.GetPlatform()) {
			names = append(names, n.GetNode())
			platforms = append(platforms, store.GetPlatform())
		}
	}
	return names
}

func (d *Distributor) acceptOn(ctx context.Context, node string, r *peerpb.AcceptAdapterRequest, received string) (*peerpb.AcceptAdapterReply, error) {
	if node == d.cfg.Node.Name {
		return d.accept(ctx, received, r.GetSha256())
	}
	client, err := d.client(node)
	if err != nil {
		return nil, err
	}
	return client.Accept(ctx, r)
}

// accept stores a received file, if it starts on this node.
func (d *Distributor) accept(ctx context.Context, received, sum string) (*peerpb.AcceptAdapterReply, error) {
	b, err := handler.Describe(ctx, received, sum, d.cfg.Log)
	if err != nil { // the temporary directory means nothing to the user
		return nil, errors.New(strings.ReplaceAll(err.Error(), received, filepath.Base(received)))
	}
	k := keyOf(b)
	if !k.valid() {
		return nil, fmt.Errorf("adapter name %.100q cannot be pinned; use lowercase letters, digits and hyphens", b.Name)
	}
	reply := &peerpb.AcceptAdapterReply{Name: b.Name, Version: b.Version, Platform: d.platform}
	if isScript(received) {
		reply.Platform = scriptPlatform
	}
	d.request(k)
	if err := d.keep(k, received, true); err != nil {
		return nil, err
	}
	if err := d.load(ctx, k); err != nil {
		return nil, err
	}
	d.record(k, time.Now(), nil)
	_ = d.publish(ctx) // Run retries
	return reply, nil
}

func isScript(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	start, _ := io.ReadAll(io.LimitReader(f, 2))
	return string(start) == "#!"
}

// commit records a push, and drops the records of binaries that the nodes have removed.
func (d *Distributor) commit(ctx context.Context, push *pb.PushedAdapter) error {
	c := d.cluster()
	command := &pb.PushAdapter{Adapter: push, Seen: c.event}
	needed := map[string]bool{}
	for _, k := range d.needed(time.Now()) {
		needed[k.sum] = true
	}
	for _, a := range c.pushed {
		if !needed[a.GetSha256()] {
			command.Unused = append(command.Unused, a.GetSha256())
		}
	}
	return d.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_PushAdapter{PushAdapter: command}})
}
