package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// This file runs the stream processor Bento as a contender, with its default settings.

// bentoProgram is the path of a Bento binary. If it is empty, the benchmarks run without Bento.
var bentoProgram = os.Getenv("FAIRLEAD_BENCH_BENTO")

// bentoReady matches the line that Bento logs for its input, and the one for its output.
var bentoReady = regexp.MustCompile(`(Input|Output) type \w+ is now active|Receiving HTTP messages`)

// startBento returns as soon as Bento's input and output are ready, so that callers do not measure
// its startup. Bento runs until its input or the benchmark ends.
func startBento(b *testing.B, input, output string) {
	b.Helper()
	dir := b.TempDir()
	config := fmt.Sprintf("http: {enabled: false}\ninput: {%s}\noutput: {%s}\n", input, output)
	if err := os.WriteFile(filepath.Join(dir, "bento.yaml"), []byte(config), 0o600); err != nil {
		b.Fatal(err)
	}
	log, err := os.Create(filepath.Join(dir, "bento.log"))
	if err != nil {
		b.Fatal(err)
	}
	defer log.Close()
	readLog := func() string {
		text, err := os.ReadFile(log.Name())
		if err != nil {
			b.Error(err)
		}
		return string(text)
	}

	cmd := exec.CommandContext(b.Context(), bentoProgram, "-c", "bento.yaml")
	cmd.Dir = dir
	cmd.Stdout = log
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		b.Fatalf("FAIRLEAD_BENCH_BENTO must be the absolute path of a Bento binary: %v", err)
	}
	b.Cleanup(func() {
		_ = cmd.Wait() // the context has killed it, unless it had finished
		if b.Failed() {
			b.Logf("Bento's log:\n%s", readLog())
		}
	})
	ready := func() bool { return len(bentoReady.FindAllString(readLog(), 2)) == 2 }
	if !await.Every(b.Context(), time.Millisecond, await.Limit, ready) {
		b.Fatal("Bento did not start")
	}
}

// startBentoTransfer starts moving the files of a folder or an SFTP server to a folder. Bento lists
// its source once, during startup, so each round needs a new process.
func startBentoTransfer(b *testing.B, c *carrier) {
	const wholeFiles = "scanner: {to_the_end: {}}, delete_on_finish: true"
	input := fmt.Sprintf("file: {paths: [%q], %s}", c.from+"/*", wholeFiles)
	pathKey := "path"
	if c.adapter == "sftp" {
		login := fmt.Sprintf("username: %q, private_key_file: %q", c.server.Info["user"], c.server.Info["key"])
		input = fmt.Sprintf("sftp: {address: %q, credentials: {%s}, paths: [%q], %s}", c.address, login, c.remote+"/*", wholeFiles)
		pathKey = "sftp_path"
	}
	path := fmt.Sprintf("%s/${! @%s.filepath_split().index(-1) }", c.to, pathKey)
	startBento(b, input, fmt.Sprintf("file: {path: %q, codec: all-bytes}", path))
}

// startBentoRelay moves messages from the stream BENTOIN to BENTOOUT.
func startBentoRelay(b *testing.B, q *queueBench) {
	q.createStreams(b, "BENTOIN", "BENTOOUT")
	input := bentoJetStream(q.server, "durable: bench, subject: "+q.subjects["BENTOIN"])
	startBento(b, input, bentoJetStream(q.server, "subject: "+q.subjects["BENTOOUT"]))
}

// startBentoListener publishes each request, and answers 200 once the broker has confirmed it.
func startBentoListener(b *testing.B, broker *testserver.Broker) (url string) {
	address := testhttp.ListenAddress(b)
	startBento(b, fmt.Sprintf("http_server: {address: %q}", address), bentoJetStream(broker.Server, "subject: out.x"))
	return "http://" + address + "/post"
}

func bentoJetStream(s *testserver.Server, keys string) string {
	return fmt.Sprintf("nats_jetstream: {urls: [%q], %s}", "nats://tester:secret@"+s.Address(0), keys)
}
