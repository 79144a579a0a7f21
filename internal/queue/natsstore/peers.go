package natsstore

import (
	"crypto/sha256"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Peers returns the peer IDs of the store's cluster, or nil if they cannot be read. NATS
// stores the cluster's size and the number of IDs in four bytes each, and then the IDs.
func (d Dir) Peers() (ids []string) {
	const countAt, idsAt = 4, 8
	data, err := os.ReadFile(filepath.Join(d.ClusterDir(), "peers.idx"))
	if err != nil || len(data) < idsAt {
		return nil
	}
	end := idsAt + peerIDLength*int64(binary.LittleEndian.Uint32(data[countAt:]))
	if end > int64(len(data)) {
		return nil
	}
	for id := range slices.Chunk(data[idsAt:end], peerIDLength) {
		ids = append(ids, string(id))
	}
	return ids
}

const peerIDLength = 8

// PeerID computes JetStream's ID for a server name. JetStream reports no name for a server that
// has been offline since the leader started.
func PeerID(name string) string {
	const digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	sum := sha256.Sum256([]byte(name))
	id := make([]byte, peerIDLength)
	for i := range id {
		id[i] = digits[int(sum[i])%len(digits)]
	}
	return string(id)
}

// AbsentNode stands for the node of a server whose name neither JetStream nor gossip knows.
const AbsentNode = "an absent node"

// UnnamedPeer returns the peer ID in the placeholder that JetStream reports instead of an unknown name.
func UnnamedPeer(reported string) (id string, ok bool) {
	_, id, ok = strings.Cut(reported, "(peerID: ")
	return strings.TrimSuffix(id, ")"), ok
}
