//go:build linux

package combinations

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/afero"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
)

const (
	// dataDir and tempDir are in the root of a folder. Endpoints point at dataDir.
	dataDir = "data"
	tempDir = "tmp"

	markerFile   = ".mounted"
	doneSuffix   = ".done"
	okSuffix     = ".ok" // of the done files that must be gone at the end of a run without faults
	appendSuffix = ".log"
	// occupant is the content of the files with which a destination rejects names.
	occupant = "occupied\n"
	// storeRole is part of the name of a place that holds the contents of claim checks.
	storeRole = "store"
)

// content returns what an input consists of: one line that starts with its number.
func content(number, size int) []byte {
	head := fmt.Sprintf("#%06d %d ", number, size)
	return append(append([]byte(head), bytes.Repeat([]byte{byte('a' + number%26)}, size)...), '\n')
}

// content returns what a partner sends for an input.
func (in *input) content() []byte {
	if in.hl7 {
		return append(fmt.Appendf(nil, hl7Format, in.name, in.number), content(in.number, in.size)...)
	}
	return content(in.number, in.size)
}

// numberOf returns the number of the input with exactly this content, or 0.
func numberOf(data []byte) int {
	var number, size int
	if _, err := fmt.Sscanf(string(data[:min(len(data), 20)]), "#%d %d", &number, &size); err != nil || size > len(data) || !bytes.Equal(data, content(number, size)) {
		return 0
	}
	return number
}

// place is a source or a destination outside Fairlead.
type place interface {
	// server returns host:port, or "" for a local folder.
	server() string
	// setDown starts or ends an outage.
	setDown(down bool) error
	close()
}

// source is a place that inputs are put into.
type source interface {
	place
	put(inputs []*input, doneFiles bool) error
	// present returns the numbers of the inputs that have not been removed or marked.
	present() (map[int]bool, error)
}

// namedSource is a source where an item replaces another of the same name.
type namedSource interface {
	source
	has(name string) bool
}

// taken is one message that a consumer has taken.
type taken struct {
	data []byte
	rank int64
	// section is set at a shared place, and name for a file.
	section, name string
	// torn: the data follows an incomplete append.
	torn bool
	// path is set for a file, and is relative to the place. appended is the whole line that a port appended.
	path     string
	appended []byte
}

// destination is a place with a consumer.
type destination interface {
	place
	// take consumes what has arrived since the last call.
	take() ([]taken, error)
	// setRejecting makes the destination reject messages, or accept them again. While it rejects,
	// announce is called with the name of each input before the input is put.
	setRejecting(bool)
	announce(name string) error
}

// folder is a directory, which Fairlead reaches directly or through an FTP or SFTP server.
type folder struct {
	root    string
	onStep  func(command string)
	address string
	release func()
	ftp     *ftpd.Server
	sftp    *tcpServer
	account account
	// disk, if set, replaces root when the FTP server next starts.
	disk afero.Fs
	// power is set if the folder has a disk whose power can be cut.
	power   *disks.Disk
	lastCut time.Time
	// unclaimed has the numbers of the files whose claim a cut has undone.
	unclaimed []int
	// doneFile is the done_file of the locations that read the folder.
	doneFile string

	mu sync.Mutex
	// dir is the current path of the data directory, which an outage of a local folder renames.
	dir       string
	rejecting bool
	occupied  map[string]bool
	// offset is how much of the file that ports append to has been consumed.
	offset int
}

func newFolder(root, adapter string, onStep func(string)) (*folder, error) {
	f := &folder{root: root, dir: filepath.Join(root, dataDir), onStep: onStep, occupied: map[string]bool{}}
	err := errors.Join(os.MkdirAll(f.dir, 0o700), os.Mkdir(filepath.Join(root, tempDir), 0o700))
	if err != nil || adapter == "file" {
		return f, err
	}
	if adapter == "sftp" {
		if f.sftp, err = newSFTPServer(root, &f.account); err == nil {
			f.address, f.release = f.sftp.address, f.sftp.release
		}
		return f, err
	}
	port, release, err := freeport.Take(1)
	if err != nil {
		return nil, err
	}
	f.address, f.release = "127.0.0.1:"+strconv.Itoa(port), release
	return f, f.setDown(false)
}

func (f *folder) addMarker() error {
	return errors.Join(os.WriteFile(filepath.Join(f.dir, markerFile), nil, 0o600), f.sync())
}

func (f *folder) configure(e tree) { f.doneFile = cmp.Or(text(e, "endpoint", "done_file"), f.doneFile) }

func (f *folder) doneName(name string) string {
	return strings.NewReplacer("{{name}}", name, "{{stem}}", stemOf(name)).Replace(f.doneFile)
}

func stemOf(name string) string { return strings.TrimSuffix(name, filepath.Ext(name)) }

func (f *folder) server() string { return f.address }

func (f *folder) close() {
	if f.address != "" {
		_ = f.setDown(true)
		f.release()
	}
	if f.power != nil {
		_ = f.power.Close()
	}
}

func (f *folder) setDown(down bool) (err error) {
	switch {
	case f.address == "":
		f.mu.Lock()
		defer f.mu.Unlock()
		from := f.dir
		if f.dir = filepath.Join(f.root, dataDir); down {
			f.dir += ".unmounted"
		}
		if from != f.dir {
			err = errors.Join(os.Rename(from, f.dir), f.sync())
		}
	case f.sftp != nil:
		err = f.sftp.setDown(down)
	case down && f.ftp != nil:
		err, f.ftp = f.ftp.Stop(), nil
	case !down && f.ftp == nil:
		f.ftp, err = ftpd.Start(ftpd.Config{Addr: f.address, Root: f.root, Fs: f.disk, User: user, Password: password, Log: func(e ftpd.Event) {
			if e.Err == nil {
				f.onStep(e.Command)
			}
		}})
	}
	return err
}

// firstModified is the modification time of input 0. Later inputs are whole seconds newer, which
// FTP can report.
var firstModified = time.Now().Add(-48 * time.Hour).Truncate(time.Second)

// put prepares all files first, so that they appear complete and in quick succession.
func (f *folder) put(inputs []*input, doneFiles bool) error {
	next := filepath.Join(f.root, "next")
	var names []string
	var data []byte
	for _, in := range inputs {
		if data = append(data, in.content()...); in.line < in.lines {
			continue
		}
		name := filepath.Join(in.folder, in.name)
		file, modified := filepath.Join(next, name), firstModified.Add(time.Duration(in.number)*7*time.Second)
		if in.afterRestore { // a backdated file would be in doubt
			modified = time.Now().Truncate(time.Second).Add(time.Duration(in.number) * time.Second)
		}
		err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, data, 0o600), os.Chtimes(file, modified, modified))
		data = data[:0]
		if names = append(names, name); doneFiles {
			done := f.doneName(name) // follows the last file that it releases
			names = append(slices.DeleteFunc(names, func(n string) bool { return n == done }), done)
			err = errors.Join(err, os.WriteFile(filepath.Join(next, done), nil, 0o600))
		}
		if err != nil {
			return err
		}
	}
	if len(inputs) > 0 && inputs[0].folder != "" && !f.has(inputs[0].folder) {
		names = []string{inputs[0].folder}
	}
	for _, name := range names {
		if err := os.Rename(filepath.Join(next, name), filepath.Join(f.dir, name)); err != nil {
			return err
		}
	}
	return f.sync()
}

func (f *folder) has(name string) bool {
	_, err := os.Lstat(filepath.Join(f.dir, name))
	return err == nil
}

func (f *folder) present() (map[int]bool, error) {
	files, err := f.files()
	found := map[int]bool{}
	for number := range files {
		found[number] = true
	}
	return found, err
}

// files identifies files by content, because a claim changes the name. It scans twice, because
// one pass can miss a file that is being renamed.
func (f *folder) files() (map[int]string, error) {
	found := map[int]string{}
	for range 2 {
		for _, name := range filesIn(f.dir) {
			file, err := os.Open(name)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			} else if err != nil {
				return nil, err
			}
			head := make([]byte, 100)
			_, _ = file.Read(head)
			file.Close()
			if number, err := strconv.Atoi(string(withoutHL7(head)[1:len("#000000")])); err == nil {
				found[number] = name
			}
		}
	}
	return found, nil
}

func filesIn(dir string) (files []string) {
	_ = filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && e.Name() != markerFile {
			files = append(files, name)
		}
		return nil
	})
	return files
}

// temporary matches the names that docs/reference/files.md tells consumers to ignore.
var temporary = regexp.MustCompile(`^\.|\.part$|\.TMP$`)

func (f *folder) take() ([]taken, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	got, err := f.takeFrom("")
	if len(got) > 0 {
		err = errors.Join(err, f.sync())
	}
	return got, err
}

func (f *folder) takeFrom(subdirectory string) (got []taken, err error) {
	entries, err := os.ReadDir(filepath.Join(f.dir, subdirectory))
	for _, e := range entries {
		var more []taken
		switch name := e.Name(); {
		case temporary.MatchString(name) || f.occupied[name]:
		case e.IsDir():
			more, err = f.takeFrom(filepath.Join(subdirectory, name))
		case strings.HasSuffix(name, appendSuffix):
			more, err = f.readAppended(name)
		default:
			more, err = f.takeFile(filepath.Join(subdirectory, name))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return got, err
		}
		got, err = append(got, more...), nil
	}
	return got, err
}

// takeFile ranks a file by its change time, which the rename to its final name has set.
func (f *folder) takeFile(name string) ([]taken, error) {
	from, to := filepath.Join(f.dir, name), filepath.Join(f.root, "taken")
	before, err := os.Lstat(from)
	if err != nil {
		return nil, err
	}
	if err := os.Rename(from, to); err != nil {
		return nil, err
	}
	after, statErr := os.Lstat(to)
	data, err := os.ReadFile(to)
	if err = errors.Join(statErr, err, os.Remove(to)); err != nil || string(data) == occupant || strings.HasSuffix(name, ".sha256") {
		return nil, err
	}
	t := taken{data: data, path: name}
	t.section, t.name = splitFileName(name)
	if os.SameFile(before, after) {
		t.rank = before.Sys().(*syscall.Stat_t).Ctim.Nano()
	}
	return []taken{t}, nil
}

func (f *folder) readAppended(name string) (got []taken, err error) {
	file, err := os.Open(filepath.Join(f.dir, name))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.Size() <= int64(f.offset) {
		return nil, err
	}
	data := make([]byte, info.Size()-int64(f.offset))
	n, _ := file.ReadAt(data, int64(f.offset))
	for line := range bytes.Lines(data[:n]) {
		if line[len(line)-1] != '\n' {
			break
		}
		f.offset += len(line)
		whole := line
		line = withoutHL7(line)
		start := max(bytes.LastIndexByte(line, '#'), 0)
		got = append(got, taken{data: line[start:], rank: int64(f.offset), torn: start > 0, path: name, appended: whole})
	}
	return got, nil
}

func (f *folder) setRejecting(rejecting bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.rejecting = rejecting; !rejecting {
		clear(f.occupied) // the consumer removes the occupants
	}
}

// announce occupies a name, so that a port with `if_exists: fail` cannot use it.
func (f *folder) announce(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.rejecting {
		return nil
	}
	source := filepath.Join(f.root, "occupant")
	if err := os.WriteFile(source, []byte(occupant), 0o600); err != nil {
		return err
	}
	defer os.Remove(source)
	err := os.Link(source, filepath.Join(f.dir, name))
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	f.occupied[name] = true
	return errors.Join(err, f.sync())
}

// leftovers returns the temporary files and claims, or with all set, every file.
func (f *folder) leftovers(all bool) []string {
	files := filesIn(filepath.Join(f.root, tempDir))
	for _, name := range filesIn(f.dir) {
		if all || temporary.MatchString(filepath.Base(name)) || strings.HasSuffix(name, ".claim") {
			files = append(files, name)
		}
	}
	return files
}
