package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/textproto"
	"path"
	"strconv"
	"strings"
	"time"

	ftpclient "github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/internal/contract/answers"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// link is the file system on one connection. The server executes its calls in order.
type link struct {
	server *server
	c      *session
}

var (
	_ files.FileSystem       = (*link)(nil)
	_ files.Batcher          = (*link)(nil)
	_ files.SizedRenamer     = (*link)(nil)
	_ files.SizedOpener      = (*link)(nil)
	_ files.Putter           = (*link)(nil)
	_ files.Overwriter       = (*link)(nil)
	_ files.Appender         = (*link)(nil)
	_ files.LazyStater       = (*link)(nil)
	_ files.DirectoryChecker = (*link)(nil)
	_ files.TimeSetter       = (*link)(nil)
	_ files.ModeSetter       = (*link)(nil)
	_ files.Hasher           = (*link)(nil)
	_ files.NameChecker      = (*link)(nil)
	_ files.Measurer         = (*link)(nil)
	_ files.Pinger           = (*link)(nil)
	_ files.Quitter          = (*link)(nil)
	_ files.Finisher         = (*link)(nil)
)

// receives reports whether the link belongs to a receive location.
func (l *link) receives() bool { return l.server.directory != "" }

// Close implements [files.FileSystem].
func (l *link) Close() error { l.c.quit(); return nil }

// Quit implements [files.Quitter].
func (l *link) Quit() { l.c.quitAndWait() }

// Ping implements [files.Pinger].
func (l *link) Ping(ctx context.Context) error { return l.c.run(ctx, l.c.ftp.NoOp) }

// CheckName implements [files.NameChecker].
func (l *link) CheckName(name string) error { return l.server.CheckName(name) }

// Finish implements [files.Finisher].
func (l *link) Finish(ctx context.Context) { l.c.commandsAfter(ctx) }

// notFound returns the error for a file that the server has no information about.
func notFound(name string) error {
	return &missingError{replyErrorf("the server has no information about %s", name)}
}

func (l *link) info(name string, f fileStat) fs.FileInfo {
	exact := l.c.ftp.IsTimePreciseInList() || l.c.ftp.IsGetTimeSupported()
	return files.Info{Base: path.Base(name), Bytes: f.size, Modified: f.modified, Minutes: !exact}
}

// Stat implements [files.FileSystem]. For a send port, it requests only the size.
func (l *link) Stat(ctx context.Context, name string) (fs.FileInfo, error) {
	dir, base := l.c.absolute(path.Dir(name)), path.Base(name)
	ask := l.c.size
	if l.receives() {
		ask = l.c.stat
	}
	var f fileStat
	err := l.c.run(ctx, func() (err error) { f, err = ask(dir, base); return err })
	if err != nil {
		return nil, classify(err)
	}
	if !f.exists {
		return nil, notFound(name)
	}
	return l.info(name, f), nil
}

// StatAll implements [files.Batcher]. Where size and time need separate commands, it skips SIZE
// for a file that this process read at its listed size and whose time would reveal any later
// write.
func (l *link) StatAll(ctx context.Context, names []string) ([]fs.FileInfo, []error) {
	infos, errs := make([]fs.FileInfo, len(names)), make([]error, len(names))
	questions, sizes := make([]statRequest, len(names)), make([]int64, len(names))
	for i, name := range names {
		questions[i].name = strings.TrimPrefix(l.c.absolute(name), "/")
		sizes[i], questions[i].timeOnly = l.server.times.mtimeSuffices(name)
	}
	var facts []fileStat
	err := l.c.run(ctx, func() (err error) { facts, err = l.c.statAll("/", questions); return err })
	for i, name := range names {
		switch {
		case err != nil:
			errs[i] = classify(err)
		case !facts[i].exists:
			l.server.times.forget(name)
			errs[i] = notFound(name)
		default:
			if questions[i].timeOnly {
				facts[i].size = sizes[i]
			}
			l.server.times.compare(name, facts[i])
			infos[i] = l.info(name, facts[i])
		}
	}
	return infos, errs
}

// Remove implements [files.FileSystem].
func (l *link) Remove(ctx context.Context, name string) error {
	return classify(l.c.run(ctx, func() error { return l.c.ftp.Delete(l.c.absolute(name)) }))
}

// RemoveAll implements [files.Batcher].
func (l *link) RemoveAll(ctx context.Context, names []string) []error {
	errs := make([]error, len(names))
	err := l.c.run(ctx, func() error {
		return l.c.pipelined(len(names), func(i int) exchange {
			target := l.c.absolute(names[i])
			return exchange{lines: []string{"DELE " + target}, run: func() error {
				err := l.c.ftp.Delete(target)
				if err != nil && !isRefusal(err) {
					return err
				}
				errs[i] = l.c.end.at(err)
				return nil
			}}
		})
	})
	for i, name := range names {
		if err != nil {
			errs[i] = err
		}
		if errs[i] = classify(errs[i]); errs[i] == nil {
			l.server.times.untake(name)
		}
	}
	return errs
}

// Rename implements [files.FileSystem]. Most servers replace an existing file, and FTP has no
// rename that refuses to. If the name must be free, it is checked as late as possible.
func (l *link) Rename(ctx context.Context, from, to string, replace bool) error {
	if !replace {
		if err := l.isFree(ctx, to); err != nil {
			return err
		}
	}
	err := l.c.run(ctx, func() error { return l.c.expect(ftpclient.StatusRequestFilePending, "RNFR", l.c.absolute(from)) })
	if err != nil {
		return classify(err)
	}
	if err = l.renameTo(ctx, to, replace); err == nil {
		l.server.times.untake(from)
	}
	return err
}

func (l *link) isFree(ctx context.Context, name string) error {
	var there fileStat
	err := l.c.run(ctx, func() (err error) { there, err = l.c.size(l.c.absolute(path.Dir(name)), path.Base(name)); return err })
	if err == nil && there.exists {
		return fs.ErrExist
	}
	return classify(err)
}

// renameTo sends RNTO. Only a refusal proves that the file was not renamed.
func (l *link) renameTo(ctx context.Context, to string, replace bool) error {
	err := l.c.run(ctx, func() error {
		text, err := l.c.expectText(ftpclient.StatusRequestedFileActionOK, "RNTO", l.c.absolute(to))
		if err == nil {
			answers.Renamed(ctx, to, strconv.Itoa(ftpclient.StatusRequestedFileActionOK)+" "+text)
		}
		return err
	})
	if err == nil || !isRefusal(err) {
		return err
	}
	if outage(err) != nil {
		return classify(err)
	}
	if there := l.isFree(ctx, to); errors.Is(there, fs.ErrExist) {
		if replace {
			return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
		}
		return there
	}
	return files.Refused(err)
}

// expect sends a command and treats any reply code other than want as an error.
func (s *session) expect(want int, verb, target string) error {
	_, err := s.expectText(want, verb, target)
	return err
}

// expectText is like expect, and returns the text of the reply.
func (s *session) expectText(want int, verb, target string) (string, error) {
	code, text, err := s.command("%s %s", verb, target)
	if err == nil && code != want {
		err = &textproto.Error{Code: code, Msg: text} // the outcome is unknown
	}
	return text, err
}

// RenameSized implements [files.SizedRenamer]. It pipelines SIZE with RNFR.
func (l *link) RenameSized(ctx context.Context, from, to string, size int64) error {
	begun := false
	err := l.c.run(ctx, func() (err error) {
		begun, err = l.c.beginRename(l.c.absolute(from), size)
		return err
	})
	if err != nil {
		return classify(err)
	}
	if !begun {
		return files.ErrOtherSize
	}
	return l.renameTo(ctx, to, true)
}

// beginRename sends SIZE and RNFR, and reports whether the size matches and the server accepted
// RNFR.
func (s *session) beginRename(name string, size int64) (begun bool, err error) {
	ask := func(verb string, want int) (text string, ok bool, err error) {
		code, text, err := s.command("%s %s", verb, name)
		if err != nil && isRefusal(err) {
			err = nil
		}
		return text, code == want, err
	}
	err = s.pipelined(1, func(int) exchange {
		return exchange{lines: []string{"SIZE " + name, "RNFR " + name}, run: func() error {
			text, sized, err := ask("SIZE", ftpclient.StatusFile)
			if err != nil {
				return err
			}
			_, named, err := ask("RNFR", ftpclient.StatusRequestFilePending)
			begun = sized && named && text == strconv.FormatInt(size, 10)
			return err
		}}
	})
	return begun, err
}

// Mkdir implements [files.FileSystem].
func (l *link) Mkdir(ctx context.Context, dir string) error {
	return classifyCreate(l.c.run(ctx, func() error { return l.c.ftp.MakeDir(l.c.absolute(dir)) }))
}

// Directory implements [files.DirectoryChecker] by changing into the directory.
func (l *link) Directory(ctx context.Context, dir string) error {
	err := l.c.run(ctx, func() error { return l.c.ftp.ChangeDir(l.c.absolute(dir)) })
	if err != nil && isRefusal(err) && outage(err) == nil {
		return &missingError{err}
	}
	return classify(err)
}

// SetMode implements [files.ModeSetter].
func (l *link) SetMode(ctx context.Context, name string, mode fs.FileMode) error {
	return classify(l.c.run(ctx, func() error {
		_, _, err := l.c.command("SITE CHMOD %03o %s", mode, l.c.absolute(name))
		return err
	}))
}

// SetTime implements [files.TimeSetter]. It tries MDTM last, because servers advertise MDTM even
// if it can only read times.
func (l *link) SetTime(ctx context.Context, name string, modified time.Time) error {
	done := false
	err := l.c.run(ctx, func() error {
		offered, err := l.server.features.of(l.c)
		if err != nil {
			return err
		}
		for _, way := range []string{"MFMT", "SITE UTIME", "MDTM"} {
			if done || !offered.has(way) {
				continue
			}
			_, _, err := l.c.command("%s %s %s", way, modified.UTC().Format("20060102150405"), l.c.absolute(name))
			if err != nil && !isRefusal(err) {
				return err
			}
			done = err == nil
		}
		return nil
	})
	if err == nil && !done {
		return errors.ErrUnsupported
	}
	return classify(err)
}

// Create implements [files.FileSystem].
func (l *link) Create(ctx context.Context, name string) (io.WriteCloser, error) {
	return create(ctx, l, name, func(content io.Reader) error { return l.Put(ctx, name, content, 0) })
}

// Overwrite implements [files.Overwriter].
func (l *link) Overwrite(ctx context.Context, name string) (io.WriteCloser, error) {
	return files.Piped(func(content io.Reader) error { return l.Put(ctx, name, content, 0) })
}

// Put implements [files.Putter].
func (l *link) Put(ctx context.Context, name string, content io.Reader, offset int64) error {
	return classifyTransfer(l.c.run(ctx, func() error {
		if err := l.c.commandsBefore(); err != nil {
			return err
		}
		return l.c.storeFrom(l.c.absolute(name), content, offset)
	}))
}

// Append implements [files.Appender].
func (l *link) Append(ctx context.Context, name string, _ int64) (io.WriteCloser, error) {
	return files.Piped(func(content io.Reader) error {
		return classifyCreate(l.c.run(ctx, func() error {
			if err := l.c.commandsBefore(); err != nil {
				return err
			}
			return l.c.send(func() error { return l.c.ftp.Append(l.c.absolute(name), appended{content}) })
		}))
	})
}

// appended wraps the content of an append. For empty content, the library writes nothing to the
// data connection and never starts the TLS handshake, so WriteTo does.
type appended struct{ io.Reader }

// WriteTo implements io.WriterTo.
func (a appended) WriteTo(w io.Writer) (int64, error) {
	n, err := io.Copy(w, struct{ io.Reader }{a.Reader})
	if data, ok := w.(interface{ Handshake() error }); ok && n == 0 && err == nil {
		err = data.Handshake()
	}
	return n, err
}
