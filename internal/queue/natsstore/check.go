package natsstore

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func (d Dir) markFile() string { return filepath.Join(d.Root(), "damage.json") }

// MarkDamaged records damage for Check, because a running server may erase the evidence.
func (d Dir) MarkDamaged(damage []Damage) error {
	data, err := json.Marshal(damage)
	if err != nil {
		return err
	}
	return durable.Replace(d.markFile(), data)
}

// Check returns the damage in a store, and completes its recovery from a crash. No server may be
// running. A server skips damaged messages without an error, so it must not start on such a store.
func (d Dir) Check(ctx context.Context) (damage []Damage, err error) {
	if mark, err := os.ReadFile(d.markFile()); err == nil && json.Unmarshal(mark, &damage) != nil {
		damage = []Damage{d.DamageAt(d.markFile(), "is corrupt")}
	}
	changed, err := d.compareWithSeal()
	if err != nil {
		return nil, err
	}
	damage = append(damage, changed...)
	// The patterns are relative, because the store's path may contain wildcards.
	streams, _ := fs.Glob(os.DirFS(d.Root()), "$G/streams/[^.]*/msgs")
	groups, _ := fs.Glob(os.DirFS(d.Root()), "$SYS/_js_/*/msgs")
	for _, blocks := range slices.Concat(groups, streams) {
		hasRaftLogs := !slices.ContainsFunc(damage, func(one Damage) bool { return one.Stream() == "" })
		found, err := d.checkLog(ctx, filepath.Join(d.Root(), filepath.Dir(blocks)), hasRaftLogs)
		if err != nil {
			return nil, err
		}
		damage = append(found, damage...) // these have sequence numbers
	}
	slices.SortStableFunc(damage, func(a, b Damage) int { return strings.Compare(a.File, b.File) })
	damage = slices.CompactFunc(damage, func(a, b Damage) bool { return a.File == b.File })
	if len(damage) > 0 {
		return damage, d.MarkDamaged(damage)
	}
	return nil, d.unseal()
}

// checkLog checks the directory of a stream or a Raft group. hasRaftLogs means that no group is damaged.
func (d Dir) checkLog(ctx context.Context, dir string, hasRaftLogs bool) ([]Damage, error) {
	scan, err := d.ScanBlocks(ctx, dir, func(int) {})
	if err == nil && hasRaftLogs {
		scan, err = d.cutUnsynced(ctx, dir, scan)
	}
	if err != nil {
		return nil, err
	}
	for _, path := range listSnapshots(dir) {
		data, err := readSigned(path, filepath.Base(dir))
		if err != nil && !errors.Is(err, syscall.EIO) {
			return nil, err
		}
		if data == nil {
			scan.Damage = append(scan.Damage, d.DamageAt(path, "is corrupt"))
		}
	}
	scan.Damage = append(scan.Damage, d.checkConfig(dir, filepath.Base(dir))...)
	readers, _ := os.ReadDir(filepath.Join(dir, "obs"))
	for _, r := range readers {
		scan.Damage = append(scan.Damage, d.checkConfig(filepath.Join(dir, "obs", r.Name()), filepath.Base(dir)+"/"+r.Name())...)
		scan.Damage = append(scan.Damage, d.checkPosition(filepath.Join(dir, "obs", r.Name(), "o.dat"))...)
	}
	if len(scan.Damage) > 0 {
		return scan.Damage, nil
	}
	// NATS truncates a torn record too, but then does not open the stream.
	if scan.torn != "" {
		if err := os.Truncate(filepath.Join(d.Root(), scan.torn), int64(scan.tornAt)); err != nil {
			return nil, err
		}
	}
	if !d.isStream(dir) {
		return nil, nil
	}
	return d.checkGaps(dir, scan)
}

// checkConfig compares the configuration of a stream or a consumer with its checksum. After a
// mismatch, NATS only logs a warning and ignores the directory.
func (d Dir) checkConfig(dir, owner string) []Damage {
	configFile, sumFile := filepath.Join(dir, "meta.inf"), filepath.Join(dir, "meta.sum")
	config, _ := os.ReadFile(configFile)
	sum, err := os.ReadFile(sumFile)
	if err != nil || string(sum) == hex.EncodeToString(checksum(owner, config)) {
		return nil
	}
	staged, _ := os.ReadFile(configFile + ".new")
	if len(staged) > 0 && string(sum) == hex.EncodeToString(checksum(owner, staged)) { // NATS completes the change
		return nil
	}
	if json.Valid(config) && modified(configFile).After(modified(sumFile)) { // a crash between two writes, before NATS 2.15.4
		return nil
	}
	return []Damage{d.DamageAt(configFile, "does not match its checksum")}
}

// checkPosition finds a consumer's state that cannot be decoded. NATS would run without that consumer, and
// never copy it again. It accepts an empty file, which a power cut can leave.
func (d Dir) checkPosition(path string) []Damage {
	data, _ := os.ReadFile(path)
	if _, err := decodeConsumer(data); err == nil || len(data) == 0 {
		return nil
	}
	return []Damage{d.DamageAt(path, "is corrupt")}
}

func modified(path string) time.Time {
	info, err := os.Stat(path)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

func indexFile(dir string) string { return filepath.Join(dir, "msgs", "index.db") }

// readIndex returns the range of a stream's messages, and the number of deleted ones within it. Both are
// zero if the stream was empty, or if NATS will rebuild the index.
func readIndex(dir string) (indexed extent, deleted uint64) {
	data, _ := readSigned(indexFile(dir), filepath.Base(dir))
	fields := stateFields(data) // messages, bytes, first sequence number, its time, last sequence number
	messages, first, last := fields[0], fields[2], fields[4]
	if messages == 0 {
		return extent{}, 0
	}
	return extent{first, last}, last - first + 1 - messages
}

// stateFields decodes the first numbers of a stream's state, in an index or a snapshot. Missing ones are 0.
func stateFields(data []byte) (fields [5]uint64) {
	at := 2 // after the magic number and the version
	for i := 0; i < len(fields) && at < len(data); i++ {
		value, n := binary.Uvarint(data[at:])
		fields[i], at = value, at+max(n, 0)
	}
	return fields
}

type streamConfig struct {
	Replicas int               `json:"num_replicas"`
	Metadata map[string]string `json:"metadata"`
}

// readConfig returns the configuration of a stream or a Raft group, or the zero value.
func readConfig(dir string) (config streamConfig) {
	data, _ := os.ReadFile(filepath.Join(dir, "meta.inf"))
	_ = json.Unmarshal(data, &config) // checkConfig reports a damaged file
	return config
}

func (c streamConfig) isQueue() bool { return c.Metadata[protocol.QueueKindKey] == protocol.QueueKind }

// remove durably deletes a file, if it exists.
func remove(path string) error {
	err := os.Remove(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return durable.Directory(filepath.Dir(path))
}
