package migrate

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/biztalk/biztalktest"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func TestImportedMSISurvivesAFailover(t *testing.T) {
	u := newUser(t)
	live := bindingsOf("orders:Bill", "returns:Broken")
	msi := biztalktest.Export{Name: "Shop", Assemblies: []string{project.Assembly(t)},
		Bindings: strings.ReplaceAll(live, `D:\`, `D:\dev\`), Environments: map[string]string{"Live": live}}.MSI(t)
	u.run("import biztalk --environment live --culture en-GB --drive D="+u.dir+" "+msi, 0, "1 of 2 flows ready", "maps/Acme.Broken.xsl (1 flow)", "does not compile")
	u.contains(u.read("shop/app.yaml"), "culture: en-GB")
	for _, dir := range []string{"orders/in", "orders/out", "returns/out"} {
		u.write(dir+"/.keep", "")
	}
	u.write("returns/in/held.xml", batch("held"))

	c := testcluster.Start(t, 3, testcluster.Failover, testcluster.Adapters(t, "file", "steps"), func(cfg *cluster.Config) {
		cfg.Wrap = func(_ int, command []string) []string {
			return append(command, "--secrets.command-dir", filepath.Join(u.dir, "shop/commands"))
		}
	})
	cli := c.CLI(t, c.Nodes[0])
	// With any grant, a deployment needs all of them, so this shows that the report's list suffices.
	grants := regexp.MustCompile(`(?s)fairlead (grant add .*?)</pre>`).FindStringSubmatch(u.read("shop/report.html"))[1]
	cli.AwaitSuccess(strings.Fields(strings.ReplaceAll(grants, `\`, ""))...)
	cli.AwaitSuccess("deploy", filepath.Join(u.dir, "shop"), "--values", filepath.Join(u.dir, "shop/values/production.yaml"))
	owner := c.AwaitOwner(t, "shop.main", "")

	want := u.putOrders("a")
	await.Success(t, 2*time.Minute, func() error {
		if len(u.files("orders/out")) == 0 {
			return errors.New("no invoice has arrived")
		}
		return nil
	})
	if err := c.Node(owner).Kill(); err != nil {
		t.Fatal(err)
	}
	want = append(want, u.putOrders("b")...)
	await.Success(t, 3*time.Minute, func() error {
		if left := u.files("orders/in"); len(left) > 0 {
			return fmt.Errorf("%d batches are waiting", len(left))
		}
		return nil
	})
	var got []string
	for _, path := range u.files("orders/out") {
		got = append(got, regexp.MustCompile(`INV-\w+`).FindString(biztalktest.Read(t, path)))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if _, err := os.Stat(filepath.Join(u.dir, "returns/in/held.xml")); err != nil || len(u.files("returns/out")) > 0 {
		t.Errorf("the blocked flow has run: %v", err)
	}
}

// putOrders returns the numbers of the expected invoices, sorted.
func (u *user) putOrders(prefix string) (invoices []string) {
	for i := range 10 {
		id := fmt.Sprint(prefix, i)
		if err := testcluster.PutFile(filepath.Join(u.dir, "orders/in", id+".xml"), []byte(batch(id+"x", id+"y")), 0o644); err != nil {
			u.t.Fatal(err)
		}
		invoices = append(invoices, "INV-"+id+"x", "INV-"+id+"y")
	}
	return invoices
}

func (u *user) files(dir string) []string {
	paths, _ := filepath.Glob(filepath.Join(u.dir, dir, "[^.]*.xml"))
	return paths
}
