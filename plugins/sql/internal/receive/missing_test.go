package receive

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestRowThatItsKeyDoesNotSelectIsSuspended(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		for column, value := range map[string]string{"bit(1)": "1", "float": "0.1"} {
			db.Run(t, "CREATE TABLE items (id int, k "+column+")")
			db.Run(t, "INSERT INTO items VALUES (1, "+value+"), (2, "+value+")")
			for _, mode := range []props{
				{"key": []string{"id", "k"}, "after": "DELETE FROM items WHERE id = :id AND k = :k"},
				{"cursor": []string{"id", "k"}, "consumer": "test", "commit_delay": "1ms"},
			} {
				h := startEvery(t, db, with(mode, props{"query": "SELECT * FROM items"}), clockTick)
				for _, it := range h.WaitItems("in", 2) {
					if _, err := h.Take("in", it.Key); !sdk.IsPermanent(err) {
						t.Errorf("%s, %v: got %v, want a permanent error", column, mode, err)
					}
				}
				h.Kill()
			}
			db.Run(t, "DROP TABLE items")
		}
	}, database.MySQL)
}

func TestDeletedRowsAreGoneWhateverTheirKeyType(t *testing.T) {
	db := sqltest.New(t, database.SQLite)
	db.Run(t, "CREATE TABLE items (top real)")
	db.Run(t, "INSERT INTO items VALUES (0.5), (1.5)")
	src := open(t, db, props{"query": "SELECT top FROM items", "key": []string{"top"}, "after": "DELETE FROM items WHERE top = :top"})
	for _, it := range list(t, src) {
		db.Run(t, "DELETE FROM items WHERE top = (SELECT min(top) FROM items)")
		if _, err := src.Open(t.Context(), it); !sdk.IsGone(err) {
			t.Errorf("%s: got %v, want it gone", it.Key, err)
		}
	}
}
