package receive

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestUnsafePropertiesAreRefused(t *testing.T) {
	server := props{"driver": "postgres", "address": "db.example", "database": "d", "user": "u"}
	for want, p := range map[string]props{
		"exactly one of":          {},
		"only reads":              with(pending, props{"query": "WITH d AS (DELETE FROM orders RETURNING *) SELECT * FROM d"}),
		"must be a single SELECT": with(pending, props{"query": "UPDATE orders SET done = 1 RETURNING *"}),
		"must not contain LIMIT":  with(pending, props{"query": "SELECT * FROM orders LIMIT 10"}),
		"does not use :id":        with(pending, props{"after": "UPDATE orders SET done = 1"}),
		"not a key column":        with(pending, props{"after": "DELETE FROM orders WHERE id = :id AND note = :note"}),
		"commit out of order":     with(byID, props{"commit_delay": "0s"}),
		"needs a unique column":   with(byTransaction, props{"cursor": []string{"tx"}}),
		"consumer: is required":   with(byID, props{"consumer": ""}),
		"requires procedure":      with(pending, props{"message": "result"}),
		"not delivered twice":     {"procedure": "CALL take()"},
		"not a URL":               with(pending, props{"address": "postgres://u:4711@db/d"}),
		"the property password":   with(pending, props{"options": props{"Password": "4711"}}),
	} {
		data, _ := json.Marshal(with(server, p))
		if _, err := sdk.DecodeProperties[Properties](data); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(err.Error(), "4711") {
			t.Errorf("%v: got %v, want %q", p, err, want)
		}
	}
}

func TestTopIsAColumnExceptOnSQLServer(t *testing.T) {
	for driver, valid := range map[string]bool{"postgres": true, "sqlserver": false} {
		var errs problems
		p := Properties{Query: "SELECT id, top FROM shelves"}
		p.Driver = database.Driver(driver)
		p.checkQuery(&errs)
		if (len(errs) == 0) != valid {
			t.Errorf("%s: got %v", driver, errs)
		}
	}
}
