package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"github.com/spf13/pflag"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/node/credentials"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

// existingNode returns the node file if an earlier `cluster init` or `cluster join` has set up this
// node, and nil otherwise.
func (p *nodeSetup) existingNode() *config.Node {
	file, err := config.LoadNode(p.file, config.Offline())
	if err != nil {
		return nil
	}
	wanted := *p
	_ = wanted.complete() // only for the default directory; a first setup reports the error
	if p.dataDir != "" && wanted.dataDir != file.Node.DataDir {
		return nil
	}
	files := authority.FilesIn(file.Node.DataDir)
	if _, err := os.Stat(files.Node()); err != nil || file.TLS.Cert != files.Node() {
		return nil
	}
	return file
}

// hasFileOf reports whether the node file already describes a node of the cluster, as it does after
// the loss of a data disk.
func (p *nodeSetup) hasFileOf(cluster string) bool {
	file, err := config.LoadNode(p.file, config.Offline())
	return err == nil && file.Cluster.Name == cluster && file.TLS.Cert != ""
}

// writeOnce calls write under the data directory's lock, so that concurrent commands cannot mix
// their credentials.
func (p *nodeSetup) writeOnce(ctx context.Context, v nodeFileValues, c authority.Credentials) (*setupResult, error) {
	if err := datadir.RefuseSMB(p.dataDir); err != nil {
		return nil, err
	}
	lock, err := datadir.Open(ctx, p.dataDir, datadir.Private())
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if authority.FilesIn(p.dataDir).Exist() {
		return nil, fmt.Errorf("another command has just set up a node in %s: run this command again to verify it", p.dataDir)
	}
	made, err := p.write(v, c)
	if err != nil {
		// The service user must still be able to open the lock file.
		return nil, errors.Join(err, giveToOwner(p.dataDir))
	}
	return made, nil
}

// checkFlags returns an error unless the existing node is what the given flags ask for.
func checkFlags(flags *pflag.FlagSet, p *nodeSetup, file *config.Node) error {
	bind, port, _ := net.SplitHostPort(file.Listen.Gossip) // validated with the file
	for _, setting := range []struct{ flag, value string }{
		{"node", file.Node.Name},
		{"host", hostOf(file.Listen.Advertised(file.Listen.Cluster))},
		{"bind", bind},
		{"port", port},
		{"profile", file.Cluster.Profile},
		{"witness", strconv.FormatBool(file.Node.Role == "witness")},
		{"adapter-push", strconv.FormatBool(file.Node.AdapterPush)},
	} {
		if flags.Changed(setting.flag) && flags.Lookup(setting.flag).Value.String() != setting.value {
			return &usageError{fmt.Errorf("node %s is already set up with --%s=%s: correct the flag, or edit %s", file.Node.Name, setting.flag, setting.value, p.file)}
		}
	}
	return nil
}

// resultFor describes an existing node.
func (p *nodeSetup) resultFor(file *config.Node) (*setupResult, error) {
	path, err := filepath.Abs(p.file)
	return &setupResult{Node: file.Node.Name, Config: path, DataDir: file.Node.DataDir, Socket: file.Listen.Socket}, err
}

// reportUnchanged succeeds if the existing node is what the given flags ask for.
func (c *cli) reportUnchanged(flags *pflag.FlagSet, p *nodeSetup, file *config.Node) error {
	if err := checkFlags(flags, p, file); err != nil {
		return err
	}
	result, err := p.resultFor(file)
	if err != nil {
		return err
	}
	// The first run may have been interrupted before this step, and then the node cannot have started.
	if !hasLedger(file.Node.DataDir) {
		if err := giveToOwner(file.Node.DataDir); err != nil {
			return err
		}
	}
	return c.print(result, func(page *page) {
		page.linef(good, "Node %s is already set up; nothing changed", result.Node)
	})
}

// checkSameCluster returns nil if the node belongs to the cluster that it is asked to join.
func checkSameCluster(ctx context.Context, file *config.Node, address string, token authority.Token) error {
	secured, err := credentials.ClusterTLS(file)
	if err != nil {
		return err
	}
	refused, err := transport.Probe(ctx, address, secured)
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return fmt.Errorf("the certificate of the node at %s is not valid now; check the clocks, and run `fairlead status` there: %w", address, err)
	}
	if refused {
		return &usageError{fmt.Errorf("%s %w that was removed, or that belongs to another cluster than %s (%v). "+
			"Run `fairlead status` on both nodes, and move the raft and tls directories away only if the other node has the cluster that you want to keep",
			file.Node.DataDir, errDataDirInUse, address, err)}
	}
	if err == nil {
		return nil
	}
	// The member is down, but the token also identifies the cluster until its keys are rotated.
	if ca, _ := os.ReadFile(file.TLS.CA); token.Pin.In(ca) {
		return nil
	}
	return fmt.Errorf("node %s is already set up, but cannot verify that %s belongs to its cluster: %w", file.Node.Name, address, err)
}
