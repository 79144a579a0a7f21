package sqltest

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

// Client runs statements in psql or mariadb, and returns the output.
func (db *Database) Client(t testing.TB, statements string) (string, error) {
	t.Helper()
	LocalOnly(t)
	c := db.Connection
	host, port, _ := net.SplitHostPort(db.Server.Address(0))
	program, args := "usr/lib/postgresql/15/bin/psql", []string{"-XqAt", "-h", host, "-p", port, "-U", c.User, "-c", statements, c.Database}
	if db.Driver == database.MySQL {
		program, args = "usr/bin/mariadb", []string{"--no-defaults", "-NB", "-h", host, "-P", port, "-u", c.User, "-e", statements, c.Database}
	}
	if _, err := os.Stat(servers.Path(program)); err != nil {
		t.Skip("needs integration/servers/install pgtools mariadb-client")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, servers.Path(program), args...)
	cmd.Env = []string{"PGPASSWORD=" + c.Password.Reveal(), "MYSQL_PWD=" + c.Password.Reveal()}
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return strings.TrimSpace(string(out)), nil
}
