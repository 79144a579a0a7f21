package natsstore

import (
	"encoding/binary"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
)

// streamOf returns the name of the stream that a Raft group replicates, or "".
func streamOf(group string) string {
	var config struct {
		Metadata map[string]string `json:"metadata"`
	}
	data, err := os.ReadFile(filepath.Join(group, "meta.inf"))
	if err != nil || json.Unmarshal(data, &config) != nil {
		return ""
	}
	return config.Metadata["stream"]
}

func listSnapshots(group string) (paths []string) {
	names, _ := fs.Glob(os.DirFS(group), "snapshots/snap.*[0-9]")
	for _, name := range names {
		paths = append(paths, filepath.Join(group, name))
	}
	return paths
}

// snapshot describes a stream as it was after the Raft entry with the given index. Its file is:
//
//	term(8) index(8) peersLength(4) peers state checksum(8)
type snapshot struct {
	path                string
	index, lastSequence uint64
}

// lastSnapshot returns the newest snapshot of a stream's Raft group, or the zero value.
func lastSnapshot(group string) (last snapshot) {
	const indexAt, peersLengthAt, peersAt = 8, 16, 20
	const stateMagic = 42
	for _, path := range listSnapshots(group) {
		data, _ := readSigned(path, filepath.Base(group))
		if len(data) < peersAt {
			continue
		}
		index := binary.LittleEndian.Uint64(data[indexAt:])
		stateAt := peersAt + int64(binary.LittleEndian.Uint32(data[peersLengthAt:]))
		if index > last.index && stateAt < int64(len(data)) && data[stateAt] == stateMagic {
			fields := stateFields(data[stateAt:]) // messages, bytes, first and last sequence number
			last = snapshot{path: path, index: index, lastSequence: fields[3]}
		}
	}
	return last
}

// lastLeader returns the peer ID at the start of a group's newest Raft entry, or "" if that is not after index.
func lastLeader(group string, index uint64) (peer string, err error) {
	paths, _, err := listBlocks(group)
	if err != nil || len(paths) == 0 {
		return "", err
	}
	b, err := readBlock(paths[len(paths)-1])
	for r := range b.spans {
		if r.intact && !r.deleted && r.sequence > index {
			entry := string(b.data[r.start+recordHeader : r.end])
			peer = entry[:peerIDLength]
		}
	}
	return peer, err
}
