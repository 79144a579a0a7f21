package natsstore

import (
	"encoding/binary"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
)

// streamOf returns the name of the stream that a Raft group replicates, or "".
func streamOf(group string) string { return readConfig(group).Metadata["stream"] }

// streamGroups returns the directories of the Raft groups that replicate streams.
func (d Dir) streamGroups() (groups []string) {
	names, _ := fs.Glob(os.DirFS(d.Root()), "$SYS/_js_/S-*")
	for _, name := range names {
		groups = append(groups, filepath.Join(d.Root(), name))
	}
	return groups
}

// purgeEntry matches a purge in a Raft entry. The number is that of the first message to keep.
var purgeEntry = regexp.MustCompile(`"request":\{"seq":(\d+)\}`)

// syncedPart returns the part of a range that the replica in dir must have in its blocks. Its Raft log
// has the later messages, and a purge may have deleted the earlier ones. deleted counts the snapshot's gaps.
func (d Dir) syncedPart(dir string, whole extent) (part extent, deleted uint64, err error) {
	part = extent{first: whole.first}
	for _, group := range d.streamGroups() {
		if streamOf(group) != filepath.Base(dir) {
			continue
		}
		snap := lastSnapshot(group)
		part = extent{max(part.first, snap.firstSequence), min(whole.last, snap.lastSequence)}
		deleted = snap.lastSequence + 1 - snap.firstSequence - snap.messages
		paths, _, err := listBlocks(group)
		if err != nil {
			return part, deleted, err
		}
		for _, path := range paths {
			data, _ := os.ReadFile(path) // checkLog reports an unreadable block
			for _, match := range purgeEntry.FindAllSubmatch(data, -1) {
				kept, _ := strconv.ParseUint(string(match[1]), 10, 64)
				part.first = max(part.first, kept)
			}
		}
	}
	return part, deleted, nil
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
	path                                         string
	index, messages, firstSequence, lastSequence uint64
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
			last = snapshot{path: path, index: index, messages: fields[0], firstSequence: fields[2], lastSequence: fields[3]}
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
