package brokers

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

var (
	registryLines = regexp.MustCompile("(?s)```yaml\n(url: .*?)```")
	schemasLine   = regexp.MustCompile(`(?m)^( +)schemas: .*\n`)
	recipeTable   = regexp.MustCompile("(?s)```sql\n(.*?)```")
	idTable       = regexp.MustCompile(`-- PostgreSQL\n(CREATE TABLE fairlead_sent [^;]*)`)
)

func recipePage(t *testing.T, name string) string {
	return readFile(t, testcluster.Root(t), "docs", "recipes", name+".md")
}

// initRecipe creates a recipe's application, and connects it to the registry as its page describes.
func (r *registry) initRecipe(t *testing.T, cli testcluster.CLI, name string) testcluster.CLI {
	t.Helper()
	cli.Dir = filepath.Join(t.TempDir(), name)
	must(t, os.Mkdir(cli.Dir, 0o755))
	cli.Run("init", "--recipe", name)
	settings := registryLines.FindStringSubmatch(recipePage(t, name))[1] + "ca_file: " + r.caFile + "\n"
	source := schemasLine.ReplaceAllStringFunc(readFile(t, cli.Dir, "app.yaml"), func(line string) (indented string) {
		for setting := range strings.Lines(strings.Replace(settings, "https://schemas.example", r.url, 1)) {
			indented += schemasLine.FindStringSubmatch(line)[1] + setting
		}
		return indented
	})
	must(t, os.WriteFile(filepath.Join(cli.Dir, "app.yaml"), []byte(source), 0o644))
	return cli
}

// overrides returns the flags that set an endpoint's properties.
func overrides(endpoint string, properties map[string]any) (flags []string) {
	for key, value := range properties {
		text, _ := json.Marshal(value)
		flags = append(flags, "--set", fmt.Sprintf("%s.endpoint.%s=%s", endpoint, key, text))
	}
	return flags
}

func startShopDatabase(t *testing.T) (*sql.DB, map[string]any) {
	t.Helper()
	s := servers.Start(t, "postgres")
	t.Cleanup(func() { s.Control(t, "stop", "QUIT") }) // does not wait for open sessions
	db, err := sql.Open("pgx", fmt.Sprintf("postgres://%s:%s@%s/%s?sslmode=disable", s.Info["user"], s.Info["password"], s.Address(0), s.Info["database"]))
	must(t, err)
	t.Cleanup(func() { db.Close() })
	_, err = db.Exec(recipeTable.FindStringSubmatch(recipePage(t, "avro-to-postgres"))[1] +
		idTable.FindStringSubmatch(readFile(t, testcluster.Root(t), "plugins/sql/README.md"))[1])
	must(t, err)
	return db, map[string]any{"address": s.Address(0), "database": s.Info["database"], "user": s.Info["user"], "password": s.Info["password"], "tls": "none"}
}

// One recipe writes the topic that the other reads.
func TestRegistryRecipes(t *testing.T) {
	r := startRegistry(t)
	db, database := startShopDatabase(t)
	r.CreateTopic(t, "orders", 1, nil)
	r.register(t, "other", `{"type": "enum", "name": "Other", "symbols": ["A"]}`) // takes the ID that the recipes' tests use
	c := r.startCluster(t, 1)
	exports := t.TempDir()
	publisher, loader := r.initRecipe(t, c.CLI(t, c.Nodes[0]), "csv-to-avro"), r.initRecipe(t, c.CLI(t, c.Nodes[0]), "avro-to-postgres")
	publishing := slices.Concat([]string{"."}, overrides("send_ports.orders", r.Properties()),
		overrides("receive_locations.exports", map[string]any{"directory": exports}))
	loading := slices.Concat([]string{"."}, overrides("receive_locations.orders", r.Properties()), overrides("send_ports.table", database),
		[]string{"--set", "receive_locations.orders.track=content"})

	r.line.SetDown(true)
	publisher.Run("test")
	loader.Run("test")
	wantLiveError(t, loader, loading, "schema registry "+r.url)
	r.line.SetDown(false)
	wantLiveError(t, publisher, publishing, "/subjects/orders-value/versions/1 returned 404")
	r.register(t, "orders-value", readFile(t, publisher.Dir, "schemas/order.avsc"))
	publisher.Run(append([]string{"validate", "--live"}, publishing...)...)
	loader.Run(append([]string{"validate", "--live"}, loading...)...)

	publisher.Run(append([]string{"deploy"}, publishing...)...)
	loader.Run(append([]string{"deploy"}, loading...)...)
	rows := readFile(t, publisher.Dir, "tests/sample/input/orders.csv") + "A-2,9223372036854775807,-0.10,2027-01-05T08:00:00.001Z,Müller\n"
	must(t, testcluster.PutFile(filepath.Join(exports, "good.csv"), []byte(rows), 0o644))
	must(t, testcluster.PutFile(filepath.Join(exports, "bad.csv"), []byte(strings.Replace(rows, "-0.10", "19.999", 1)), 0o644))
	const records = "A-000042 A-000042 7 59.70 2027-01-05 08:00:00+00:00 None\nA-2 A-2 9223372036854775807 -0.10 2027-01-05 08:00:00.001000+00:00 Müller\n"
	if got := r.client(t, "print", "orders", 2); got != records {
		t.Errorf("Python reads\n%swant\n%s", got, records)
	}
	await.Success(t, testcluster.Timeout, func() error {
		const want = "A-000042 7 59.70 1799136000.000000, A-2 9223372036854775807 -0.10 1799136000.001000 Müller"
		var got sql.NullString
		err := db.QueryRow(`SELECT string_agg(concat_ws(' ', id, customer, amount, extract(epoch FROM placed_at), note), ', ' ORDER BY id) FROM orders`).Scan(&got)
		if err == nil && got.String != want {
			return fmt.Errorf("the table has %q, want %q", got.String, want)
		}
		return err
	})
	publisher.AwaitOutput("record 2: schema 2: field amount: 19.999 has more than 2 decimal places", "message", "list", "--state", "suspended", "-o", "json")
	checkWorkbenchLogsIn(t, c, "avro-to-postgres")
}

func wantLiveError(t *testing.T, cli testcluster.CLI, args []string, want string) {
	t.Helper()
	if out, err := cli.Try(append([]string{"validate", "--live"}, args...)...); err == nil || !strings.Contains(out, want) {
		t.Errorf("validate --live: got %v, want an error with %q:\n%s", err, want, out)
	}
}

// checkWorkbenchLogsIn runs a real message, whose schema only the registry has.
func checkWorkbenchLogsIn(t *testing.T, c *testcluster.Cluster, application string) {
	t.Helper()
	client, err := c.Nodes[0].Client()
	must(t, err)
	var stored *apitypes.TestCase
	await.Success(t, testcluster.Timeout, func() error {
		list, err := client.Messages(t.Context(), api.MessageFilter{Application: application, History: true})
		if err != nil || len(list.Messages) == 0 {
			return fmt.Errorf("no message is in the history: %w", err)
		}
		stored, err = client.MessageTestCase(t.Context(), list.Messages[0].ID)
		return err
	})
	run, err := client.RunWorkbench(t.Context(), apitypes.WorkbenchRunRequest{Draft: apitypes.WorkbenchDraft{Application: application}, Case: *stored})
	must(t, err)
	if run.Problem != "" || len(run.Warnings) > 0 || !strings.HasPrefix(string(run.Stages[0].Results.Messages[0].Content), `{"id":"A-`) {
		t.Errorf("the workbench has %q, %q and %+v", run.Problem, run.Warnings, run.Stages[0].Results)
	}
}
