package adapters

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// Most of these cases are bugs that users reported for other object storage clients.
func TestObjectStoragePitfalls(t *testing.T) {
	t.Parallel()
	for _, adapter := range servers.ObjectAdapters {
		t.Run(adapter, func(t *testing.T) {
			t.Parallel()
			store := servers.StartObjectStore(t, adapter)
			c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", adapter))
			for name, run := range map[string]func(*objectFlow){
				"odd-names-in": receiveOddNames, "encoded": receiveEncoded, "same-second": receiveInSameSecond, "replaced": receiveReplaced,
				"odd-names-out": sendOddNames, "same-name": sendSameName, "abandoned": sendOverAbandonedUpload,
			} {
				t.Run(name, func(t *testing.T) {
					run(&objectFlow{t: t, store: store, cluster: c, address: store.Address(0), dir: name, local: t.TempDir()})
				})
			}
		})
	}
}

// objectFlow connects a directory in a bucket with a local one.
type objectFlow struct {
	t                   *testing.T
	store               *servers.ObjectStore
	cluster             *testcluster.Cluster
	address, dir, local string
}

func (f *objectFlow) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *objectFlow) receive(properties string) { f.deploy(f.remote(properties), f.folder()) }
func (f *objectFlow) send(properties string)    { f.deploy(f.folder(), f.remote(properties)) }

func (f *objectFlow) folder() string {
	return fmt.Sprintf("adapter: file, endpoint: {directory: %q", f.local)
}

func (f *objectFlow) remote(properties string) string {
	return fmt.Sprintf("adapter: %s, endpoint: {%s%s", f.store.Adapter, f.store.Endpoint(f.address, f.dir), properties)
}

// deploy uses if_exists: rename, so that a duplicate stays visible.
func (f *objectFlow) deploy(from, to string) {
	f.cluster.MustDeploy(f.t, fmt.Sprintf(`
hosts: {h: {clustered: true, drain_timeout: 1s}}
receive_locations:
  %s-in: {host: h, %s, stable_for: 0s}, schedule: {every: 200ms}, to: [%[1]s]}
send_ports:
  %[1]s: {host: h, %[3]s, name: "{{filename}}", if_exists: rename}}
`, f.dir, from, to), "h")
}

func (f *objectFlow) putObject(name, content string) {
	f.must(f.store.Put(f.dir+"/"+name, []byte(content)))
}

func (f *objectFlow) putFile(name, content string) {
	next := f.local + "-next"
	f.must(os.WriteFile(next, []byte(content), 0o644))
	f.must(os.Rename(next, filepath.Join(f.local, name)))
}

// awaitFiles waits until the local directory has exactly these contents.
func (f *objectFlow) awaitFiles(want ...string) {
	f.t.Helper()
	await.Success(f.t, await.Limit, func() error {
		var got []string
		for _, name := range testcluster.FinalNames(f.t, f.local) {
			content, _ := os.ReadFile(filepath.Join(f.local, name))
			got = append(got, string(content))
		}
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			return fmt.Errorf("the files contain %q, want %q", got, want)
		}
		return nil
	})
}

// objects returns the contents of the flow's objects by name.
func (f *objectFlow) objects() map[string]string {
	keys, err := f.store.List(f.dir)
	f.must(err)
	all := map[string]string{}
	for _, key := range keys {
		content, _ := f.store.Get(key)
		all[strings.TrimPrefix(key, f.dir+"/")] = string(content)
	}
	return all
}

func (f *objectFlow) awaitObjects(want map[string]string) {
	f.t.Helper()
	await.Success(f.t, await.Limit, func() error {
		if got := f.objects(); !maps.Equal(got, want) {
			return fmt.Errorf("the bucket has %q, want %q", got, want)
		}
		return nil
	})
}

var oddObjectNames = []string{"a b", "a+b", "a%20b", "100%", "two  spaces", "q?x=1&y#z", "[größe] 注文", "<it's>;@$,"}

func gzippedText(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write([]byte(text))
	w.Close()
	return b.String()
}

// generalui/s3p#53: copies failed for names that need escaping.
// logstash-plugins/logstash-input-s3#10: a folder marker was read as a file.
// logstash-plugins/logstash-input-s3#240: objects on a compatible server were read, but never archived.
// elastic/logstash#1755: an archive in the source bucket must not be read again.
func receiveOddNames(f *objectFlow) {
	f.store.Rclone(f.t, "mkdir", "--s3-directory-markers", "--azureblob-directory-markers", servers.Remote(f.dir+"/empty"))
	archived := map[string]string{}
	for _, name := range oddObjectNames {
		f.putObject(name, name)
		archived["done/"+name] = name
	}
	f.receive(", max_depth: 2, after_delivery: move, move_to: done")
	f.awaitFiles(oddObjectNames...)
	f.putObject("last", "last")
	archived["done/last"] = "last"
	f.awaitFiles(slices.Concat(oddObjectNames, []string{"last"})...)
	f.awaitObjects(archived)
}

// rclone/rclone#9337: the HTTP client decompressed objects with Content-Encoding: gzip.
func receiveEncoded(f *objectFlow) {
	content := gzippedText(strings.Repeat("order\n", 1000))
	f.must(testcluster.RunTool(f.store.RcloneCommand(f.t.Context(), "rcat", "--header-upload", "Content-Encoding: gzip", servers.Remote(f.dir+"/orders.csv")), content))
	f.receive("")
	f.awaitFiles(content)
	f.awaitObjects(nil)
}

// opensearch-project/data-prepper#4123: a scan skipped objects with the time of one that it had seen.
func receiveInSameSecond(f *objectFlow) {
	var once sync.Once
	f.address = f.store.StartProxy(f.t, func(kind, _ string, forward func() int) {
		if kind == servers.ObjectList {
			once.Do(func() {
				_ = f.store.Put(f.dir+"/z", []byte("listed"))
				status := forward()
				forward = func() int { return status }
				_ = f.store.Put(f.dir+"/a", []byte("missed"))
			})
		}
		forward()
	})
	f.receive(", after_delivery: keep")
	f.awaitFiles("listed", "missed")
	f.putObject("a", "edited")
	f.awaitFiles("listed", "missed", "edited")
}

// The partner replaces an object while the request to delete it is on its way.
func receiveReplaced(f *objectFlow) {
	var once sync.Once
	f.address = f.store.StartProxy(f.t, func(kind, key string, forward func() int) {
		if kind == servers.ObjectDelete && path.Base(key) == "rates" {
			once.Do(func() { _ = f.store.Put(key, []byte("new")) })
		}
		forward()
	})
	f.putObject("rates", "old")
	f.receive("")
	f.awaitFiles("old", "new")
	f.awaitObjects(nil)
}

// aws/aws-sdk-js#820: metadata that was not ASCII broke the signature.
// FineUploader/fine-uploader#973: multipart uploads failed for names that were not ASCII.
// vectordotdev/vector#21795: compressed files got a Content-Encoding, so downloads unpacked them.
func sendOddNames(f *objectFlow) {
	want := map[string]string{"empty": "", "log.gz": gzippedText("line\n")}
	for _, name := range oddObjectNames {
		want[name] = name
	}
	for name, content := range want {
		f.putFile(name, content)
	}
	f.send(`, metadata: {origin: "{{filename}}"}`)
	f.awaitFiles()
	f.awaitObjects(want)
	if got := f.store.Rclone(f.t, "lsjson", "--stat", "--metadata", servers.Remote(f.dir+"/log.gz")); strings.Contains(got, "content-encoding") || !strings.Contains(got, `"origin": "log.gz"`) {
		f.t.Errorf("want the origin and no encoding in %s", got)
	}
}

// fluent/fluent-plugin-s3#50: the search for a free name never ended.
func sendSameName(f *objectFlow) {
	f.putObject("report.csv", "0")
	f.send("")
	for _, content := range []string{"1", "2"} {
		f.putFile("report.csv", content)
		f.awaitFiles()
	}
	if got := f.objects(); got["report.csv"] != "0" || !slices.Equal(slices.Sorted(maps.Values(got)), []string{"0", "1", "2"}) {
		f.t.Errorf("the bucket has %q, want all three reports", got)
	}
}

// rclone/rclone#5583: the blocks of an interrupted upload made later uploads of that name fail.
func sendOverAbandonedUpload(f *objectFlow) {
	ctx, kill := context.WithTimeout(f.t.Context(), await.Limit)
	defer kill()
	proxy := f.store.StartProxy(f.t, func(kind, _ string, forward func() int) {
		if kind == servers.ObjectPublish {
			kill()
		} else if ctx.Err() == nil {
			forward()
		}
	})
	err := testcluster.RunTool(f.store.RcloneCommand(ctx, "rcat", "--"+f.store.Adapter+"-endpoint", f.store.Properties(proxy, "")["url"].(string),
		servers.Remote(f.dir+"/backup")), strings.Repeat("x", 6<<20))
	if !errors.Is(ctx.Err(), context.Canceled) {
		f.t.Fatalf("rclone did not reach the end of its upload: %v", err)
	}
	f.putFile("backup", "complete")
	f.send("")
	f.awaitFiles()
	f.awaitObjects(map[string]string{"backup": "complete"})
}
