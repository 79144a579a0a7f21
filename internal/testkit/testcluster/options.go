package testcluster

import (
	"os"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
)

// LongLeaseProfile is the default profile. Its 8 s lease and its Raft timeouts outlast the stalls
// of a busy machine. In return, each election takes 1.5 to 3 s, even on a single node.
const LongLeaseProfile = "wan"

// Option changes the configuration of a cluster before it starts.
type Option = func(*cluster.Config)

// Failover selects the product's default profile, with a 1.5 s lease. It is for tests that wait for
// a lease to expire or for a new leader, and for those that restart nodes repeatedly. Such a
// test runs alone.
func Failover(cfg *cluster.Config) { cfg.Profile = "lan" }

// Profile selects a profile, for tests that depend on a specific one.
func Profile(name string) Option { return func(cfg *cluster.Config) { cfg.Profile = name } }

// Joined sets the nodes up with `cluster init` and `cluster join`.
func Joined(cfg *cluster.Config) { cfg.Join = true }

// Witness makes the last node a witness. It implies [Joined].
func Witness(cfg *cluster.Config) { cfg.Join, cfg.Witness = true, true }

// QueueServers runs a queue server on each node.
func QueueServers(cfg *cluster.Config) { cfg.QueueServers = true }

// TLS enables mutual TLS between the nodes.
func TLS(cfg *cluster.Config) { cfg.TLS = true }

// OpenConsole lets a test use the HTTP port without a token.
func OpenConsole(cfg *cluster.Config) { cfg.OpenConsole = true }

// Insecure leaves the ports between the nodes unprotected, unless [TLS] or [Joined] protects them.
// Releases up to 0.8.0 need it to share a cluster with later ones.
func Insecure(cfg *cluster.Config) { cfg.Insecure = true }

// WithBuild starts all nodes with other programs. [Cluster.SetBuild] changes them for one node.
func WithBuild(b Build) Option {
	return func(cfg *cluster.Config) { cfg.Binary, cfg.Adapters = b.Binary, b.Adapters }
}

// InDir uses a directory that the test has prepared, usually one from [TempDir].
func InDir(dir string) Option { return func(cfg *cluster.Config) { cfg.Dir = dir } }

// Baseline returns the option that starts a cluster from another build. FAIRLEAD_BASELINE names
// that build's bin directory.
func Baseline(b *testing.B) Option {
	b.Helper()
	bin := os.Getenv("FAIRLEAD_BASELINE")
	if bin == "" {
		b.Skip("set FAIRLEAD_BASELINE to the bin directory of the build to compare with")
	}
	return WithBuild(BuildIn(bin))
}
