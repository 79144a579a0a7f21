package manual

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// partnerFolders stands in for /srv/edi.
type partnerFolders struct {
	t   *testing.T
	dir string
}

func deployOnFolders(t *testing.T, c *testcluster.Cluster, app, host string) partnerFolders {
	f := partnerFolders{t, t.TempDir()}
	for _, m := range regexp.MustCompile(`/srv/edi/(\w+)`).FindAllStringSubmatch(app, -1) {
		f.must(os.MkdirAll(filepath.Join(f.dir, m[1]), 0o700))
	}
	c.MustDeploy(t, strings.NewReplacer("/srv/edi", f.dir, "every: 5s", "every: 200ms").Replace(app), host)
	return f
}

func (f partnerFolders) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f partnerFolders) upload(name, content string) {
	f.must(testcluster.PutFile(filepath.Join(f.dir, "in", name), []byte(content), 0o600))
}

// await waits until exactly n files match a glob, and returns their content.
func (f partnerFolders) await(pattern string, n int) (content string) {
	f.t.Helper()
	var paths []string
	await.Until(f.t, fmt.Sprintf("%d files in %s", n, pattern), func() bool {
		paths, _ = filepath.Glob(filepath.Join(f.dir, pattern))
		return len(paths) == n
	})
	for _, path := range paths {
		b, err := os.ReadFile(path)
		f.must(err)
		content += string(b)
	}
	return content
}

func (f partnerFolders) awaitOne(pattern, want string) {
	f.t.Helper()
	if got := f.await(pattern, 1); !strings.Contains(got, strings.TrimSpace(want)) {
		f.t.Errorf("%s has\n%s\nwant\n%s", pattern, got, want)
	}
}

func TestExcelRecipe(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "steps"))
	blocks := readPage(t, "docs/recipes/excel-to-json.md").blocks
	f := deployOnFolders(t, c, blocks[0].code, "office")
	book := excelize.NewFile()
	_, err := book.NewSheet("Prices")
	f.must(err)
	f.must(book.SetSheetName("Sheet1", "Notes"))
	f.must(book.SetCellStr("Notes", "A1", "Prices exclude tax"))
	f.must(book.SetSheetRow("Prices", "A1", &[]any{"Article", "Unit price", "Valid from"}))
	f.must(book.SetSheetRow("Prices", "A2", &[]any{420, 1234.567, time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC)}))
	for cell, format := range map[string]string{"A2": "00000", "B2": "#,##0.00", "C2": "m/d/yy"} {
		style, err := book.NewStyle(&excelize.Style{CustomNumFmt: &format})
		f.must(err)
		f.must(book.SetCellStyle("Prices", cell, cell, style))
	}
	var content strings.Builder
	f.must(book.Write(&content))
	f.upload("march.xlsx", content.String())
	f.awaitOne("out/march.json", blocks[1].code)
}

// The new owner would suspend the file if its acknowledgment differed from the first owner's.
func TestX12RecipeAcrossFailover(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "steps"), testcluster.Failover)
	blocks := readPage(t, "docs/recipes/acknowledge-x12.md").blocks
	f := deployOnFolders(t, c, blocks[0].code, "edi")
	c.CLI(t, c.Node(c.AwaitOwner(t, "edi", ""))).AwaitSuccess("port", "stop", "acks")
	const orders = "ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~" +
		"GS*PO*ACME*SHOP*20260304*1200*5*X*004010~ST*850*0001~BEG*00*SA*A1~SE*3*0001~ST*850*0002~BEG*00*SA*B2~SE*9*0002~GE*2*5~IEA*1*000000007~"
	f.upload("orders.edi", strings.ReplaceAll(orders, "~", "~\n"))
	f.awaitOne("rejected/*.edi", "SA*B2")
	first := c.AwaitOwner(t, "edi", "")
	f.must(c.Node(first).Kill())
	f.await("acks/*.997", 0)

	c.CLI(t, c.Node(c.AwaitOwner(t, "edi", first))).AwaitSuccess("port", "start", "acks")
	f.await("in/*", 0)
	f.awaitOne("documents/*.edi", "SA*A1")
	f.awaitOne("acks/*.997", blocks[1].code)

	f.upload("ack.edi", f.await("acks/*.997", 1))
	f.await("in/*", 0)
	f.await("documents/*.edi", 2)
	f.await("acks/*.997", 1)
}

func TestFilesWithDetachedSignatures(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("gpg1"); err != nil {
		t.Skip("needs gpg1: run integration/servers/install gnupg")
	}
	c, home := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "steps")), t.TempDir()
	gpg := func(stdin string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "gpg1", append([]string{"--homedir", home, "--batch", "--digest-algo", "SHA256", "--cert-digest-algo", "SHA256"}, args...)...)
		cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}
	gpg("Key-Type: RSA\nKey-Length: 2048\nName-Real: bank\n", "--gen-key")
	f := deployOnFolders(t, c, fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  bank:
    host: edi
    adapter: file
    endpoint: {directory: /srv/edi/in, stable_for: 0s, done_file: "{{name}}.sig", read_done_file: true}
    schedule: {every: 5s}
    to: [files, signatures]
    steps: [{step: pgp, with: {action: verify, signature_property: file.done_file, public_keys: [%q]}}]
send_ports:
  files: {host: edi, adapter: file, endpoint: {directory: /srv/edi/out, name: "{{filename}}", if_exists: replace}}
  signatures:
    host: edi
    adapter: file
    endpoint: {directory: /srv/edi/out, name: "{{filename}}", if_exists: replace}
    steps: [{step: pgp, with: {action: sign, detached: true, private_keys: [%q]}}]
`, gpg("", "-a", "--export"), gpg("", "-a", "--export-secret-keys")), "edi")

	f.upload("late.csv", "1")
	f.upload("altered.csv", "2")
	f.upload("altered.csv.sig", gpg("3", "-b"))
	cli := c.CLI(t, c.Nodes[0])
	cli.AwaitOutput("the signature by", "message", "list")
	f.await("in/*", 3)
	f.await("out/*", 0)

	f.upload("altered.csv.sig", gpg("2", "-ba"))
	cli.AwaitSuccess("message", "resume", "--location", "bank", "--all")
	f.upload("late.csv.sig", gpg("1", "-b"))
	f.await("in/*", 0)
	for _, name := range []string{"late.csv", "altered.csv"} {
		path := filepath.Join(f.dir, "out", name)
		gpg("", "--verify", path+".sig", path)
	}
}
