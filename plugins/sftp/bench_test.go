package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

	"github.com/fairlead-io/fairlead/sdk"
)

// These benchmarks transfer files to and from OpenSSH with the adapter alone, alternating with a
// plain loop on the same client library and with OpenSSH's own client. Those two neither fsync
// nor verify. Figures are medians; ratio is the adapter's speed relative to the other.

// benchInFlight is the number of items that the runtime processes concurrently, if allowed.
const benchInFlight = 64

var benchSizes = []struct {
	name               string
	files, size, lines int
}{{"2000x10KiB", 2000, 10 << 10, 1}, {"2000x10KiB", 2000, 10 << 10, 4}, {"256MiB", 1, 256 << 20, 1}}

// lane is a server and a workload.
type lane struct {
	dir, local string // the server's directory and the client tool's
	props      map[string]any
	files      int
	content    []byte // of each file
	lines      int    // maximum number of connections
}

func (l *lane) name(i int) string { return fmt.Sprintf("file-%05d", i) }

// each calls do for every file, with the given concurrency.
func (l *lane) each(b *testing.B, concurrency int, do func(worker, file int) error) {
	b.Helper()
	todo := make(chan int, l.files)
	for i := range l.files {
		todo <- i
	}
	close(todo)
	errs := make([]error, concurrency)
	var workers sync.WaitGroup
	for w := range concurrency {
		workers.Go(func() {
			for i := range todo {
				errs[w] = errors.Join(errs[w], do(w, i))
			}
		})
	}
	workers.Wait()
	if err := errors.Join(errs...); err != nil {
		b.Fatal(err)
	}
}

// fill replaces the contents of a directory with the test files.
func (l *lane) fill(b *testing.B, dir string, files int) {
	b.Helper()
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o777), os.Chmod(dir, 0o777)); err != nil {
		b.Fatal(err)
	}
	for i := range files {
		if err := os.WriteFile(filepath.Join(dir, l.name(i)), l.content, 0o666); err != nil {
			b.Fatal(err)
		}
	}
}

func (l *lane) dial(b *testing.B) []*sftp.Client {
	b.Helper()
	signer, err := ssh.ParsePrivateKey([]byte(l.props["private_key"].(string)))
	if err != nil {
		b.Fatal(err)
	}
	var all []*sftp.Client
	for range l.lines {
		conn, err := ssh.Dial("tcp", l.props["address"].(string), &ssh.ClientConfig{
			User: l.props["user"].(string), Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyCallback: ssh.InsecureIgnoreHostKey(),
		})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { conn.Close() })
		client, err := sftp.NewClient(conn)
		if err != nil {
			b.Fatal(err)
		}
		all = append(all, client)
	}
	return all
}

// tool runs a batch with OpenSSH's client, which has one connection.
func (l *lane) tool(b *testing.B, batch string) {
	b.Helper()
	key := filepath.Join(l.local, "..", "key")
	if err := os.WriteFile(key, []byte(l.props["private_key"].(string)), 0o600); err != nil {
		b.Fatal(err)
	}
	_, port, _ := strings.Cut(l.props["address"].(string), ":")
	cmd := exec.CommandContext(b.Context(), "sftp", "-q", "-b", "-", "-P", port, "-i", key, "-o", "StrictHostKeyChecking=no",
		"-o", "UserKnownHostsFile=/dev/null", fmt.Sprintf("%s@127.0.0.1", l.props["user"]))
	cmd.Stdin = strings.NewReader(batch)
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
}

// race alternates between the implementations.
func race(b *testing.B, prepare func(b *testing.B, l *lane), movers func(b *testing.B, l *lane) map[string]func()) {
	if _, err := exec.LookPath("sftp"); err != nil {
		b.Skip("sftp is not installed")
	}
	for _, s := range benchSizes {
		b.Run(fmt.Sprintf("%s/connections-%d", s.name, s.lines), func(b *testing.B) {
			dir, props := startOpenSSH(b)
			l := &lane{
				dir: filepath.Join(dir, "files"), local: filepath.Join(b.TempDir(), "local"),
				props: with(props, "directory", "files", "connections", s.lines), files: s.files, content: make([]byte, s.size), lines: s.lines,
			}
			all, took := movers(b, l), map[string][]time.Duration{}
			for b.Loop() {
				for name, move := range all {
					prepare(b, l)
					began := time.Now()
					move()
					took[name] = append(took[name], time.Since(began))
				}
			}
			b.ReportMetric(0, "ns/op") // meaningless here
			ours := median(took["adapter"]).Seconds()
			b.ReportMetric(float64(s.files)/ours, "files/s")
			for name := range all {
				if name != "adapter" {
					b.ReportMetric(median(took[name]).Seconds()/ours, "ratio-to-"+name)
				}
			}
		})
	}
}

func BenchmarkReceive(b *testing.B) {
	race(b, func(b *testing.B, l *lane) {
		l.fill(b, l.dir, l.files)
		l.fill(b, l.local, 0)
	}, func(b *testing.B, l *lane) map[string]func() {
		src, clients := newSource(b, with(l.props, "stable_for", "0s")), l.dial(b)
		return map[string]func(){
			"adapter": func() {
				items, err := src.List(b.Context())
				if err != nil || len(items) != l.files {
					b.Fatalf("%d items, %v", len(items), err)
				}
				l.each(b, benchInFlight, func(_, i int) error {
					content, err := src.Open(b.Context(), items[i])
					if err != nil {
						return err
					}
					for part := range content.Parts {
						_, err = io.Copy(io.Discard, struct{ io.Reader }{part.Reader})
					}
					return errors.Join(err, content.Close(), src.Settle(b.Context(), items[i]))
				})
			},
			"library": func() {
				l.each(b, l.lines, func(w, i int) error {
					path := "files/" + l.name(i)
					f, err := clients[w].Open(path)
					if err != nil {
						return err
					}
					_, err = f.WriteTo(io.Discard)
					return errors.Join(err, f.Close(), clients[w].Remove(path))
				})
			},
			"sftp": func() { l.tool(b, fmt.Sprintf("lcd %s\nget files/*\nrm files/*\n", l.local)) },
		}
	})
}

func BenchmarkSend(b *testing.B) {
	race(b, func(b *testing.B, l *lane) {
		l.fill(b, l.dir, 0)
		if _, err := os.Stat(l.local); err != nil {
			l.fill(b, l.local, l.files)
		}
	}, func(b *testing.B, l *lane) map[string]func() {
		k, clients := newSink(b, l.props), l.dial(b)
		return map[string]func(){
			"adapter": func() {
				messages := make([]*sdk.Message, l.files)
				for i := range messages {
					messages[i] = newMessage(b, "")
					messages[i].Parts = slices.Clone(messages[i].Parts)
					messages[i].Parts[0] = sdk.InlinePart("body", "", l.content)
				}
				l.each(b, benchInFlight, func(_, i int) error { return k.Send(b.Context(), messages[i]) })
			},
			"library": func() {
				l.each(b, l.lines, func(w, i int) error {
					f, err := clients[w].Create("files/" + l.name(i))
					if err != nil {
						return err
					}
					_, err = f.ReadFromWithConcurrency(bytes.NewReader(l.content), writeAhead)
					return errors.Join(err, f.Close())
				})
			},
			"sftp": func() { l.tool(b, fmt.Sprintf("put %s/* files/\n", l.local)) },
		}
	})
}
