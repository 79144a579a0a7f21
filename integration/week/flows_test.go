//go:build linux

package week

import (
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/authoring/scaffold"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// A flow is a published deployment and the traffic that it gets.
type flow struct {
	// name is a recipe of fairlead init, or a key of pageExamples.
	name string
	// samples are sent in turn. Without any, the flow must deliver its input unchanged.
	samples []sample
	// spoil makes an item undeliverable. It is nil if the flow accepts any content.
	spoil func(*item)
	// api is the web API that the flow polls.
	api *dialect
	// rowQueries select what each port has written to PostgreSQL: a key, the content and the time.
	rowQueries map[string]string
	// counterKey is the key of the counter interchange that the samples use.
	counterKey string
	// slow means that each item takes seconds of CPU time, so that a backlog lasts as long as the machine needs.
	slow bool
}

var flows = []flow{
	{name: "readme-1"},
	{name: "concepts-1", spoil: oversize},
	{name: "try-a-failover-1"},
	{name: "acknowledge-x12", samples: []sample{{mark: `\*(5)[*~]`}}}, // each sample has a bad part
	{name: "api-to-folder", api: &shopAPI},
	{name: "as2-850-997", samples: []sample{{mark: `\*(5)[*~]`}}},
	{name: "avro-to-postgres", spoil: truncate, samples: []sample{
		{mark: `(A-000042)`, rows: []output{{"table", "A-000042 7 59.70 1799136000"}}},
	}, rowQueries: map[string]string{
		"table": `SELECT id, concat_ws(' ', id, customer, amount, extract(epoch FROM placed_at)::bigint, note), loaded_at FROM orders`,
	}},
	{name: "biztalk-map", samples: []sample{{mark: `"(17)"`}}, spoil: truncate},
	{name: "blob-to-folder"},
	{name: "broker-bridge", spoil: oversize},
	{name: "csv-to-avro", samples: []sample{{mark: `(A-000042)`}}, spoil: truncate},
	{name: "daily-file", samples: []sample{{mark: `(17)`}}, spoil: truncate},
	{name: "e-invoice", samples: []sample{{mark: `INV-(0042)`}}, spoil: truncate, slow: true}, // starts Java for each invoice
	{name: "enrich-from-api", samples: []sample{{mark: `(7)`, outputs: "erp/*"}}, spoil: unknownToServer},
	{name: "enrich-from-table", samples: []sample{{mark: `(42)`, outputs: "erp/*"}}, spoil: unknownCustomer},
	{name: "excel-to-json", samples: []sample{{mark: `(00420)`}}, spoil: truncate},
	{name: "file-to-mail", spoil: oversize},
	{name: "folder-to-folder"},
	{name: "folder-to-webhook", spoil: unknownToServer},
	{name: "ftp-to-sftp"},
	{name: "github-to-folder", api: &githubAPI},
	{name: "graphql-to-folder", api: &shopifyAPI},
	{name: "hl7-to-json", samples: []sample{{mark: `(M17)`}}, spoil: replaceWithText},
	{name: "journal-archive", api: &journalAPI, samples: []sample{{mark: `c:(17)`}}},
	{name: "journal-log", api: &journalAPI, samples: []sample{{mark: `c:(17)`}}},
	{name: "json-to-xml", samples: []sample{{mark: `(0042)`}}, spoil: truncate},
	{name: "kafka-in-bulk", samples: []sample{{mark: `(0042)`}}}, // a bad record blocks its partition
	{name: "mail-attachments-to-folder", spoil: misname},
	{name: "microsoft-365-mail"},
	{name: "microsoft-graph-to-folder", api: &graphAPI},
	{name: "nacha", spoil: truncate, samples: []sample{
		{test: "from-bank", location: "from-bank", mark: `(12345678)000000\d["\s]`},
		{test: "payroll", location: "payroll", mark: `(00471100)`},
	}},
	{name: "outbox-to-folder"},
	{name: "queue-to-folder"},
	{name: "reshape-json-order", samples: []sample{{mark: `(0042)`}}, spoil: truncate},
	{name: "route-by-name", spoil: misname, samples: []sample{
		{input: "ORDERS*", outputs: "orders/*", mark: `\A()`},
		{input: "INVOIC*", outputs: "invoices/*", mark: `\A()`},
	}},
	{name: "salesforce-to-folder", api: &salesforceAPI},
	{name: "scheduled-pickup"},
	{name: "sepa-transfer", samples: []sample{{mark: `PAY-(0042)`}}, spoil: replaceWithText},
	{name: "sftp-customers"},
	{name: "sftp-to-folder"},
	{name: "sftp-to-queue"},
	{name: "sftp-to-s3"},
	{name: "trading-hub", spoil: replaceWithText, counterKey: "4155550100", samples: []sample{
		{location: "partners", mark: `(?:SA\*|"|1200\*|GE\*1\*|PO\*)(A17|5)\b`}, // the order's and the group's number
		{test: "invoice", location: "invoices", outputs: "to-globex/*", mark: `(9001)`, rows: []output{
			{"record", "4155550100 9001"}, {"answers", "4155550100 9001 accepted"},
		}},
	}, rowQueries: map[string]string{
		"record":  `SELECT control, concat_ws(' ', partner, invoice), sent_at FROM invoices`,
		"answers": `SELECT control, concat_ws(' ', partner, invoice, answer), sent_at FROM invoices WHERE answer IS NOT NULL`,
	}},
	{name: "uploads-to-folder"},
	{name: "x12-850-810", spoil: truncate, counterKey: "ACME", samples: []sample{
		{location: "orders", mark: `(A17)`},
		{test: "invoices", location: "invoices", input: "9001.json", outputs: "partners/ACME-*1.edi", mark: `(A17)`},
	}},
	{name: "xsd", samples: []sample{{mark: `"(17)"`}}, spoil: truncate},
	{name: "xslt", samples: []sample{{mark: `"(17)"`}}, spoil: truncate},
}

func truncate(it *item)        { it.content = it.content[:len(it.content)/2] }
func replaceWithText(it *item) { it.content = "The export has failed.\n" }
func misname(it *item)         { it.name = "notes.txt" }
func oversize(it *item)        { it.content += strings.Repeat(rand.Text()+"\n", 80_000) }
func unknownToServer(it *item) { it.content = strings.ReplaceAll(it.content, it.tag(), unknownTag) }
func unknownCustomer(it *item) {
	it.content = strings.Replace(it.content, `"customer": 7`, `"customer": 8`, 1)
}

// introductions are the pages whose examples a new user copies first.
var introductions = []string{"README.md", "docs/concepts.md", "docs/how-to/try-a-failover.md"}

// pageExample matches a YAML block, or a command that deploys a file of the repository.
var pageExample = regexp.MustCompile("(?s)```yaml\n(.*?)```|fairlead deploy (configs/\\S+)")

// pageExamples returns the deployments of the introductions, by page and number, such as readme-1.
func pageExamples(t *testing.T) map[string]string {
	root := testcluster.Root(t)
	examples := map[string]string{}
	for _, page := range introductions {
		name := strings.ToLower(strings.TrimSuffix(filepath.Base(page), ".md"))
		for i, match := range pageExample.FindAllStringSubmatch(readFile(t, root, page), -1) {
			text := match[1]
			if file := match[2]; file != "" {
				text = readFile(t, root, file)
			}
			examples[fmt.Sprint(name, "-", i+1)] = text
		}
	}
	return examples
}

// create writes the flow's application to a directory, as a user would get it.
func (f flow) create(t *testing.T, dir string) {
	must(t, os.MkdirAll(dir, 0o755))
	if text, ok := pageExamples(t)[f.name]; ok {
		must(t, os.WriteFile(filepath.Join(dir, "app.yaml"), []byte(text), 0o644))
		return
	}
	_, err := scaffold.Create(dir, f.name)
	must(t, err)
}

func TestEveryPublishedFlowIsCovered(t *testing.T) {
	published := slices.Collect(maps.Keys(pageExamples(t)))
	for _, r := range scaffold.Recipes() {
		published = append(published, r.Name)
	}
	for _, name := range published {
		if !isFlow(name) {
			t.Errorf("%s is published but not tested; add it to flows", name)
		}
	}
	for _, f := range flows {
		dir := t.TempDir()
		f.create(t, dir)
		readDeployment(t, dir)
		for _, s := range f.samples {
			s.fill(t, dir, &item{}) // fails if the sample has changed
		}
	}
}

func isFlow(name string) bool {
	return slices.ContainsFunc(flows, func(f flow) bool { return f.name == name })
}
