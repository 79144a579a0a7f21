package natsstore

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Damage describes a file that does not contain what the server wrote.
type Damage struct {
	// File is relative to the store's Root.
	File    string `json:"file"`
	Problem string `json:"problem"`
	// First and Last limit the sequence numbers of the affected entries. Each is 0 if unknown.
	First uint64 `json:"first,omitempty"`
	Last  uint64 `json:"last,omitempty"`
}

// Stream returns the name of the stream that owns the file, or "".
func (d Damage) Stream() string {
	rest, ok := strings.CutPrefix(filepath.ToSlash(d.File), "$G/streams/")
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(rest, "/")
	return name
}

// DamageAt describes a damaged file or directory of the store.
func (d Dir) DamageAt(path, problem string) Damage {
	file, _ := filepath.Rel(d.Root(), path) // path is below Root
	return Damage{File: file, Problem: problem}
}

// Scan is the result of reading all blocks of a stream or a Raft group.
type Scan struct {
	Damage []Damage
	// Messages counts the intact messages, including deleted ones that still take up space.
	Messages uint64
	// Highest is the highest sequence number of any record.
	Highest uint64

	blocks    []extent // the messages of each block that has any
	runs      []extent // the same, but joined where no block is missing or empty in between
	inRun     bool     // no block has been missing or empty since the last message
	lastBlock int      // the number of the last block that is not empty
	torn      string   // the block that ends with an interrupted append, at tornAt
	tornAt    int

	interrupted interruption
}

// ScanBlocks verifies the blocks of the stream or Raft group in dir, and calls pace with the size of
// each. If the server is running, a result with damage must be confirmed by a later scan.
// An empty block is not damage: NATS leaves one when it compacts, truncates or recovers.
func (d Dir) ScanBlocks(ctx context.Context, dir string, pace func(bytes int)) (scan Scan, err error) {
	paths, _, err := listBlocks(dir)
	if err != nil {
		return scan, err
	}
	for i, path := range paths {
		number, _ := strconv.Atoi(strings.TrimSuffix(filepath.Base(path), ".blk"))
		b, err := readBlock(path)
		scan.inRun = scan.inRun && number == scan.lastBlock+1 && len(b.data) > 0
		scan.lastBlock = number
		switch {
		case errors.Is(err, fs.ErrNotExist): // the server has deleted it
		case errors.Is(err, syscall.EIO):
			scan.Damage = append(scan.Damage, d.DamageAt(path, "cannot be read"))
		case err != nil || ctx.Err() != nil:
			return scan, cmp.Or(err, ctx.Err())
		default:
			scan.add(b, d.DamageAt(path, "has a corrupt record"), i == len(paths)-1)
		}
		pace(len(b.data))
	}
	return scan, nil
}

// add counts a block's records. It reports all of its bad spans as one damage.
func (s *Scan) add(b block, damage Damage, isLast bool) {
	damaged := false
	var stored extent
	for r := range b.spans {
		switch {
		case r.intact:
			s.Highest = max(s.Highest, r.sequence)
			if r.deleted {
				continue
			}
			s.Messages++
			stored = extent{cmp.Or(stored.first, r.sequence), r.sequence}
			if damaged && damage.Last == 0 {
				damage.Last = r.sequence - 1
			}
		case isLast && b.isTorn(r):
			s.torn, s.tornAt = damage.File, r.start
		default:
			if !damaged && len(s.Damage) == 0 && (b.isTorn(r) || b.hasHole(r)) {
				s.interrupted = interruption{damage.File, r.start, s.Highest}
			}
			if !damaged && s.Highest > 0 {
				damage.First = s.Highest + 1
			}
			damaged, damage.Last = true, 0
		}
	}
	if stored.last > 0 {
		s.blocks = append(s.blocks, stored)
		if !s.inRun {
			s.runs, s.inRun = append(s.runs, stored), true
		}
		s.runs[len(s.runs)-1].last = stored.last
	}
	if damage.Last < damage.First { // the record was a tombstone, or the last one
		damage.Last = 0
	}
	if damaged {
		s.Damage = append(s.Damage, damage)
	}
}

// listBlocks returns the blocks in order. It separates the empty ones at the end, which a crash can leave.
func listBlocks(dir string) (paths, empty []string, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, "msgs"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".blk" {
			paths = append(paths, filepath.Join(dir, "msgs", e.Name()))
		}
	}
	slices.SortFunc(paths, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	end := len(paths)
	for ; end > 0; end-- {
		if info, err := os.Stat(paths[end-1]); err == nil && info.Size() > 0 {
			break
		}
	}
	return paths[:end], paths[end:], err
}
