package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/nodename"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/node"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// lockTimeout is the timeout for locking the data directory of a node that should already be stopped.
const lockTimeout = 3 * time.Second

func newClusterCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "cluster", Short: "Create, join, configure and recover a cluster", Example: "  fairlead cluster init edi"}
	cmd.AddCommand(newClusterInitCommand(c), newClusterTokenCommand(c), newClusterJoinCommand(c), newClusterRotateCommand(c), newClusterRecoverCommand(c),
		newClusterSettingsCommand(c), newClusterSetCommand(c), newClusterUnsetCommand(c), newClusterCACommand(c), newAcknowledgeCommand(c, "cluster", "", nil))
	groupOnly(cmd)
	return cmd
}

func newClusterRecoverCommand(c *cli) *cobra.Command {
	var file, confirm, queues string
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Turn a stopped node into a one-node cluster after quorum is permanently lost",
		Long: `A cluster that has permanently lost most of its voters cannot make progress. This command turns one
stopped node into a one-node cluster with the state on its disk. Changes that were committed but
had not reached this disk are lost, so run it on the node with the highest index.

The cluster gets a new ID. If a lost node comes back, empty its ledger before it rejoins.
The embedded queues continue if most queue servers return with their data. If new servers replace
them, the queues are rebuilt from this node's replicas.

Without --confirm, the command only shows what is on the disk. It refuses to run while this node
is running or another voter is reachable, because quorum could then be restored.`,
		Example: "  fairlead cluster recover -c node.yaml\n  fairlead cluster recover -c node.yaml --confirm edi",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := config.LoadNode(file, config.WithEnvironment(os.Environ), config.WithFlags(cmd.Flags()))
			if err != nil {
				return err
			}
			c.startProgress(cmd.Context(), progressLabel(cmd), nil)
			return c.recover(cmd.Context(), cfg, confirm, queues)
		},
	}
	cmd.Flags().StringVarP(&file, "config", "c", "", "node file of the stopped node")
	cmd.Flags().StringVar(&confirm, "confirm", "", "perform the recovery; the value must be the cluster's name")
	cmd.Flags().StringVar(&queues, "queues", queuesAuto, "keep the embedded queues on all nodes, or rebuild them from this one: auto, keep or rebuild")
	must(cmd.MarkFlagFilename("config", "yaml", "yml", "toml", "json"))
	must(config.AddFlags(cmd.Flags()))
	return cmd
}

// recovery is the output of `cluster recover`.
type recovery struct {
	Node       string    `json:"node"`
	Index      uint64    `json:"index"`
	NewestAt   time.Time `json:"newest_at"`
	Deployment uint64    `json:"deployment"`
	Cluster    string    `json:"cluster"`
	// Others lists the other servers in the ledger on disk. Voters lists those that vote.
	Others    []string `json:"others"`
	Voters    []string `json:"voters"`
	Recovered bool     `json:"recovered"`
	// Queues has the embedded queues and stores that this disk provides.
	Queues []string `json:"queues,omitempty"`
	Notes  []string `json:"notes,omitempty"`
}

func (c *cli) recover(ctx context.Context, cfg *config.Node, confirm, queueMode string) error {
	if !slices.Contains([]string{queuesAuto, queuesKeep, queuesRebuild}, queueMode) {
		return &usageError{fmt.Errorf("--queues must be auto, keep or rebuild, not %q", queueMode)}
	}
	if confirm != "" && confirm != cfg.Cluster.Name {
		return &usageError{fmt.Errorf("--confirm %s does not match the cluster's name, %s", confirm, cfg.Cluster.Name)}
	}
	// The node could not read files that another user writes here.
	if err := ownedByCaller(cfg.Node.DataDir); err != nil {
		return &usageError{err}
	}
	waiting, cancel := context.WithTimeout(ctx, lockTimeout)
	lock, err := datadir.Open(waiting, cfg.Node.DataDir)
	cancel()
	if err != nil {
		return fmt.Errorf("stop the node first: %w", err)
	}
	defer lock.Close()
	remains, err := ledger.Inspect(cfg.Node.Name, cfg.Node.DataDir)
	if errors.Is(err, ledger.ErrNoLedger) {
		return &usageError{err}
	}
	if err != nil {
		return err
	}
	if cfg.Node.Role == "witness" {
		c.warnf("%s is a witness and has no key for the cluster's secrets and certificate authority; recover on a member, or use `fairlead restore`", cfg.Node.Name)
	}
	found, err := queueserver.StorageIn(cfg.Node.DataDir).Survivors()
	if err != nil {
		return fmt.Errorf("read the embedded queues: %w", err)
	}
	queues := recoveryPlan(cfg.Node.Name, found, queueMode, remains)
	if confirm != "" {
		const remedy = "start this node and the other remaining nodes instead of recovering; if they cannot form a quorum, stop them first"
		if err := checkVotersUnreachable(ctx, remains.Others(cfg.Node.Name), remedy); err != nil {
			return err
		}
		if err := node.CompleteJournal(ctx, cfg); err != nil {
			return fmt.Errorf("save the latest receipts in the journal: %w; the ledger is unchanged, so fix the cause and recover again", err)
		}
		if remains, err = ledger.Recover(cfg.Node.Name, cfg.Node.DataDir, cfg.Listen.Cluster, queues.record); err != nil {
			return err
		}
		if err := nodename.Store(cfg.Node.DataDir, cfg.Node.Name); err != nil {
			return err
		}
	}
	r := recovery{
		Node: cfg.Node.Name, Index: remains.Index, NewestAt: remains.At, Deployment: remains.Deployment,
		Cluster: remains.ClusterID, Others: []string{}, Voters: []string{}, Recovered: confirm != "",
		Queues: queues.queues, Notes: queues.notes,
	}
	for _, s := range remains.Others(cfg.Node.Name) {
		r.Others = append(r.Others, s.Node)
		if s.Voter {
			r.Voters = append(r.Voters, s.Node)
		}
	}
	return c.print(r, func(p *page) { r.table(p, cfg.Cluster.Name) })
}

func (r recovery) table(p *page, name string) {
	newest := "no events"
	if !r.NewestAt.IsZero() {
		newest = "last event at " + r.NewestAt.Format(time.RFC3339)
	}
	p.linef(plain, "node %s: index %d, %s, deployment %d", r.Node, r.Index, newest, r.Deployment)
	p.linef(plain, "cluster %s; other servers: %s; other voters: %s", r.Cluster, joinOrNone(r.Others), joinOrNone(r.Voters))
	if len(r.Queues) > 0 {
		p.linef(plain, "queues on this node: %s", strings.Join(r.Queues, ", "))
	}
	for _, note := range r.Notes {
		p.linef(warn, "%s", note)
	}
	if !r.Recovered {
		p.linef(plain, "Recovery would lose anything that other nodes committed after index %d.", r.Index)
		p.linef(plain, "Nothing was changed. To turn this node into a one-node cluster, add --confirm %s", name)
		return
	}
	p.linef(plain, "Cluster recovered. Start this node. Then, on each other node, run `mv raft raft.lost` in the data directory and start the node so that it rejoins.")
}

func joinOrNone(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}
