package tracking

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/internal/outputs"
)

// rewriteSuffix names a segment's replacement while it is written. Every release deletes an unknown
// text index when it starts, so a crash leaves nothing behind.
const rewriteSuffix = ".new.text"

// Erase removes the copies, properties and error texts of the messages in [Config.Erased] from the disk. It reads
// the whole history, and replaces each affected file atomically. After an error or a crash, call it again.
// Calls must not overlap.
func (s *Store) Erase(ctx context.Context) error {
	if err := s.begin(); err != nil {
		return err
	}
	defer s.end()
	x := eraser{Store: s, erased: s.cfg.Erased(), copies: map[string]bool{}}
	for message := range x.erased {
		x.copies[contentHash(message)] = true
	}
	if err := s.flush(ctx); err != nil { // the writer redacts all later steps
		return err
	}
	s.mu.Lock()
	segments := slices.Clone(s.segments)
	s.mu.Unlock()
	var failures error
	for _, g := range segments {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := x.eraseIn(ctx, g); err != nil {
			failures = errors.Join(failures, fmt.Errorf("erase in %s: %w", g.path, err))
		}
	}
	// An earlier call may have failed between a rename and its sync.
	return errors.Join(failures, durable.Directory(s.cfg.Dir), s.deleteCopies(x.copies))
}

// eraser is one call of Erase.
type eraser struct {
	*Store
	erased map[string]bool
	copies map[string]bool // the hashes in the names of the files to delete
}

func (x *eraser) eraseIn(ctx context.Context, g *segment) error {
	if !x.hold(g) {
		return nil
	}
	defer x.release([]part{{segment: g}})
	if g.file == nil {
		if _, err := os.Stat(g.path); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return errors.New("the file is unreadable; delete it")
	}
	if _, changed, err := x.redacted(g); !changed || err != nil {
		return err
	}
	sealed := make(chan error, 1)
	if err := x.afterFlush(ctx, func() { sealed <- x.seal(g) }); err != nil {
		return err
	}
	if err := <-sealed; err != nil {
		return err
	}
	data, _, err := x.redacted(g) // it may have grown until it was sealed
	if err != nil {
		return err
	}
	return x.rewrite(g, data)
}

// hold keeps a segment's file open until it is released. It returns false if the segment was dropped.
func (s *Store) hold(g *segment) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	exists := slices.Contains(s.segments, g)
	if exists {
		g.refs++
	}
	return exists
}

// redacted returns a segment's file without its tables, as it should be. It leaves out damaged
// places, because they may belong to an erased message.
func (x *eraser) redacted(g *segment) (data []byte, changed bool, err error) {
	x.mu.Lock()
	p := part{segment: g, end: g.size}
	x.mu.Unlock()
	all, err := p.readFrames()
	if err != nil {
		return nil, false, err
	}
	data = append(make([]byte, 0, len(all)), segmentMagic...)
	for at := len(segmentMagic); at < len(all); {
		payload, length := nextFrame(all[at:])
		if payload == nil {
			x.noteDamaged(g, int64(at))
		} else {
			redacted, step := redactFrame(all[at:at+length], x.erased)
			data = append(data, redacted...)
			x.addOutputs(step)
		}
		at += length
	}
	if int64(len(all)) < p.end {
		x.noteDamaged(g, int64(len(all)))
	}
	return data, !bytes.Equal(data, all), nil
}

// addOutputs finds the outputs of a step, which may be nil, by its receipt. Those that version 0.7.0 has
// stored have no owner file.
func (x *eraser) addOutputs(step *Entry) {
	if step == nil || step.Receipt == nil {
		return
	}
	sums := step.Receipt.Parts
	if step.Receipt.Response != nil {
		sums = append(sums, *step.Receipt.Response)
	}
	for _, sum := range sums {
		x.copies[contentHash(outputs.Key(step.Message, sum.SHA256, false))] = true
		x.copies[contentHash(outputs.Key(step.Message, sum.SHA256, true))] = true
	}
}

// seal closes a segment, and deletes its text index for good. Only the writer may call it.
func (s *Store) seal(g *segment) error {
	if s.last() == g {
		if err := s.closeActive(g); err != nil {
			return err
		}
	}
	s.mu.Lock()
	g.indexed, g.indexBytes = true, 0
	s.mu.Unlock()
	return removeIfExists(indexPath(g.path))
}

// rewrite replaces a sealed segment with one that has the frames in data.
func (s *Store) rewrite(old *segment, data []byte) (err error) {
	temporary := strings.TrimSuffix(old.path, segmentSuffix) + rewriteSuffix
	f, err := os.OpenFile(temporary, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	replaced := false
	defer func() {
		if !replaced {
			err = errors.Join(err, f.Close(), os.Remove(temporary))
		}
	}()
	if _, err := f.Write(data); err != nil {
		return err
	}
	g := &segment{id: old.id, path: old.path, file: f}
	g.scan(data)
	messages, locations, filter, err := g.writeTables()
	if err != nil {
		return err
	}
	g.close(messages, locations, filter)
	g.synced = g.written()
	// The directory is synced first, so that the old text index cannot outlive its segment.
	if err := errors.Join(f.Sync(), durable.Directory(s.cfg.Dir)); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.segments, old)
	if i < 0 { // dropped in the meantime
		return nil
	}
	if err := os.Rename(temporary, g.path); err != nil {
		return err
	}
	s.segments[i], replaced = g, true
	old.replaced = true
	notify(s.buf.full) // index it
	return nil
}

// deleteCopies deletes the copies that have one of the hashes in their name, or in that of their owner file.
func (s *Store) deleteCopies(hashes map[string]bool) error {
	s.mu.Lock()
	var names []string
	for name, info := range s.content.copies {
		if hash, _, _ := strings.Cut(name, "-"); hashes[hash] || hashes[info.owner] {
			names = append(names, name)
		}
	}
	s.mu.Unlock()
	for _, name := range names {
		if err := removeIfExists(s.contentPath(name)); err != nil {
			return err
		}
	}
	if len(names) == 0 {
		return nil
	}
	if err := durable.Directory(s.contentPath("")); err != nil { // before the owner files go
		return err
	}
	for _, name := range names {
		s.mu.Lock()
		s.dropContentLocked(name)
		s.mu.Unlock()
	}
	return nil
}

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
