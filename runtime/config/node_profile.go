package config

import (
	"os"
	"path/filepath"
	"strings"
)

// ProfileFile returns the path of the file that persists the cluster's profile across restarts.
func (n *Node) ProfileFile() string { return filepath.Join(n.Node.DataDir, "profile") }

// KnownProfile returns the last known profile of the cluster, or cluster.profile if the node has
// not joined one.
func (n *Node) KnownProfile() string {
	data, _ := os.ReadFile(n.ProfileFile()) // an unreadable file counts as missing
	if name := strings.TrimSpace(string(data)); name != "" {
		return name
	}
	return n.Cluster.Profile
}
