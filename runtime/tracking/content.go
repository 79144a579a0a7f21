package tracking

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

// A copy's file consists of:
//
//	contentMagic       8 bytes
//	the part's bytes
//	their length       8 bytes
//	their CRC-32C      4 bytes
//
// The file name consists of a hash of the message ID, because the ID itself may not be a valid
// file name, and the part number. The file's modification time determines the copy's age. An output
// has no manifest, and the hash is that of its key. An empty owner file names its message.
const (
	contentMagic  = "FLCOPY01"
	contentTail   = 8 + 4
	contentFixed  = int64(len(contentMagic) + contentTail)
	contentDir    = "content"
	contentSuffix = ".part"
	ownerSuffix   = ".owner"
	unfinished    = ".unfinished"
	contentChunk  = 64 << 10
	// blockSize is the disk space used by the smallest file. Rounding sizes up to it limits the
	// number of small copies, and thus the memory used for their names.
	blockSize = 4 << 10
)

// ManifestPart is the part number under which a message's properties and the descriptions of its
// parts are stored, so that the message can be resent.
const ManifestPart = -1

// Errors about content.
var (
	// ErrNoContent means that the part was never copied or its copy was deleted.
	ErrNoContent = errors.New("no stored copy of the content")
	// ErrTooLarge means that the part does not fit in the space available for copies.
	ErrTooLarge = errors.New("content is too large for the history")
	// ErrDamaged means that the copy's file is corrupt.
	ErrDamaged = errors.New("stored copy of the content is corrupt")

	errFullOfOriginals = errors.New("the originals leave no room")
)

func onDisk(size int64) int64 { return (size + blockSize - 1) / blockSize * blockSize }

// contentName returns the file name of a part's copy.
func contentName(message string, part int) string {
	return contentHash(message) + "-" + strconv.Itoa(part) + contentSuffix
}

func contentHash(message string) string {
	sum := sha256.Sum256([]byte(message))
	return hex.EncodeToString(sum[:16])
}

// ownerName returns the name of an output's owner file. owner is the hash of its message.
func ownerName(name, owner string) string { return name + "." + owner + ownerSuffix }

// manifestName returns the file name of the manifest that belongs to a copy's file.
func manifestName(name string) string {
	hash, _, _ := strings.Cut(name, "-")
	return hash + "-" + strconv.Itoa(ManifestPart) + contentSuffix
}

func (s *Store) contentPath(name string) string {
	return filepath.Join(s.cfg.Dir, contentDir, name)
}

func (s *Store) removeContent(name string) {
	if err := os.Remove(s.contentPath(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.warnings.warn("cannot delete history file; delete it manually", "file", s.contentPath(name), "error", err)
	}
}

// Content stores a copy of one part of a message, replacing any existing copy. It reads r to
// io.EOF in the calling goroutine, in chunks of 64 KiB, so the call takes as long as r does.
//
// Once the copy is complete, it makes room by deleting the oldest outputs, then the oldest originals,
// and then the oldest steps. It returns [ErrTooLarge] for a part larger than half of [Config.MaxBytes].
// After an error, nothing has been deleted and no partial copy remains. Delivery never depends on
// the copy, so it can continue after any error.
func (s *Store) Content(message string, part int, r io.Reader) error {
	if err := s.copyContent(&s.content.originals, contentName(message, part), "", r); err != nil {
		return fmt.Errorf("store a copy of part %d of message %s: %w", part, message, err)
	}
	return nil
}

// Output is like [Store.Content] for what a port was sent or has responded, which becomes part 0 of key.
// It never deletes an original. If the originals leave no room, it stores nothing and returns nil;
// [Stats.Outputs] reports that. The key starts with the message's ID and a slash.
func (s *Store) Output(key string, r io.Reader) error {
	message, _, _ := strings.Cut(key, "/")
	err := s.copyContent(&s.content.outputs, contentName(key, 0), contentHash(message), r)
	if err != nil && !errors.Is(err, errFullOfOriginals) {
		return fmt.Errorf("store a copy of output %s: %w", key, err)
	}
	return nil
}

// CheckFit returns [ErrTooLarge] unless parts of these sizes can be stored together.
func (s *Store) CheckFit(sizes ...int64) error {
	var total int64
	for _, size := range sizes {
		total += onDisk(size + contentFixed)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checkRoomLocked(&s.content.originals, total)
}

func (s *Store) copyContent(to *tier, name, owner string, r io.Reader) (err error) {
	if err := s.begin(); err != nil {
		return err
	}
	defer s.end()
	if err := os.MkdirAll(s.contentPath(""), 0o700); err != nil {
		return err
	}
	s.mu.Lock()
	s.content.nextID++
	temporary := s.contentPath(fmt.Sprintf("%s.%d%s", name, s.content.nextID, unfinished))
	s.mu.Unlock()
	f, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	w := copyWriter{s: s, tier: to, f: f, crc: crc32.New(castagnoli)}
	defer w.releaseSpace()
	defer func() {
		if err != nil {
			f.Close()
			s.removeContent(filepath.Base(temporary))
		}
	}()
	if err := w.copy(r); err != nil {
		return err
	}
	return s.publish(&w, temporary, name, owner)
}

// publish renames the finished file to its final name, adds it to the index, and makes room for it.
func (s *Store) publish(w *copyWriter, temporary, name, owner string) error {
	if err := w.f.Close(); err != nil {
		return err
	}
	now := s.cfg.Now()
	if err := os.Chtimes(temporary, now, now); err != nil {
		return err
	}
	// Rename under the lock, so that the list always matches the existing files.
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.checkRoomLocked(w.tier, w.reserved); err != nil {
		return err
	}
	if owner != "" {
		if err := os.WriteFile(s.contentPath(ownerName(name, owner)), nil, 0o600); err != nil {
			return err
		}
	}
	if err := os.Rename(temporary, s.contentPath(name)); err != nil {
		return err
	}
	s.content.put(w.tier, name, w.reserved, now.UnixNano())
	s.content.setOwner(name, owner)
	s.evictContentLocked()
	s.evictLocked()
	return nil
}

// reserveContent grows the writer's reservation to fit a file of the given size. It deletes nothing,
// because the copy may still turn out to be too large.
func (s *Store) reserveContent(w *copyWriter, size int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	more := onDisk(size) - w.reserved
	switch {
	case s.closed:
		return ErrClosed
	case more <= 0:
		return nil
	case s.cfg.Disk.IsInReserve(): // the disk can fill up faster than the writer adjusts the limits
		return datadir.ErrNoSpace
	}
	if err := s.checkRoomLocked(w.tier, onDisk(size)); err != nil {
		return err
	}
	if w.tier.writing+more > s.content.budget {
		return fmt.Errorf("%w: other copies being written are using the available space", ErrTooLarge)
	}
	w.tier.writing += more
	w.reserved += more
	return nil
}

// OpenContent opens the copy of a part and returns its size in bytes. The caller must close it.
// Reading ends with io.EOF if the copy is intact, and with [ErrDamaged] otherwise. OpenContent
// returns [ErrNoContent] if the part has no copy. An open copy stays readable even if it is
// evicted.
func (s *Store) OpenContent(message string, part int) (content io.ReadCloser, size int64, err error) {
	if err := s.begin(); err != nil {
		return nil, 0, err
	}
	defer s.end()
	f, err := os.Open(s.contentPath(contentName(message, part)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, ErrNoContent
	}
	if err != nil {
		return nil, 0, fmt.Errorf("open the copy of part %d of message %s: %w", part, message, err)
	}
	c, err := openCopy(f)
	if err != nil {
		f.Close()
		return nil, 0, fmt.Errorf("open the copy of part %d of message %s: %w", part, message, err)
	}
	return c, c.left, nil
}

// HasContent returns the numbers of the message's parts that have a copy, in ascending
// order, among parts 0 to parts-1.
func (s *Store) HasContent(message string, parts int) []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	var there []int
	for part := range parts {
		if _, ok := s.content.copies[contentName(message, part)]; ok {
			there = append(there, part)
		}
	}
	return there
}
