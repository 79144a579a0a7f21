package servers

import (
	"archive/zip"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// CompleteEInvoice adds the schemas, the rules and Saxon to an application from the e-invoice recipe, as
// its user would. It skips the test if they are not installed.
func CompleteEInvoice(t testing.TB, application string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	standards, err := zip.OpenReader(Path("e-invoice/validator.jar"))
	if err != nil {
		t.Skipf("run integration/servers/install xml e-invoice: %v", err)
	}
	defer standards.Close()
	for from, to := range map[string]string{"schema/UBL_21": "ubl", "xslt/en16931schematron": "rules"} {
		files, err := fs.Sub(standards, from)
		must(err)
		must(os.CopyFS(filepath.Join(application, to), files))
	}
	must(os.CopyFS(filepath.Join(application, "commands", "saxon-lib"), os.DirFS(Path("e-invoice/saxon-lib"))))
}
