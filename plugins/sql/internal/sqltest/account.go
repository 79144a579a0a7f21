package sqltest

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/guide"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// Restricted is like Properties, for a new account with only the grants that the guide lists for the
// tasks. SQLite has no accounts, and none is created on a user's server.
func (db *Database) Restricted(t testing.TB, more map[string]any, tasks ...string) map[string]any {
	t.Helper()
	properties := db.Properties(more)
	if db.Server == nil {
		return properties
	}
	user := newName()
	password := " PASSWORD 'secret'"
	if db.Driver == database.MySQL {
		password = " IDENTIFIED BY 'secret'"
	}
	db.Run(t, "CREATE USER "+user+password)
	for _, task := range tasks {
		for _, grant := range guide.Row(t, "sql", task) {
			db.Run(t, strings.Replace(grant, "TO fairlead", "TO "+user, 1))
		}
	}
	maps.Copy(properties, map[string]any{"user": user, "password": "secret"})
	return properties
}

// Examine returns the first problem that `validate --live` would report.
func Examine(t testing.TB, a sdk.Adapter, receive bool, properties map[string]any) error {
	t.Helper()
	for _, step := range adaptertest.Examine(t, a, receive, properties).GetSteps() {
		if step.GetProblem() != "" {
			return errors.New(step.GetProblem())
		}
	}
	return nil
}
