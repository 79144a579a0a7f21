package send

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
)

func TestValidationFindsMissingGrants(t *testing.T) {
	sqltest.LocalOnly(t)
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		for _, table := range []string{"payments", "fairlead_sent"} {
			p := db.Restricted(t, settings{"statement": insertPayment}, "Send")
			if err := sqltest.Examine(t, adapter, false, p); err != nil {
				t.Fatal(err)
			}
			db.Run(t, fmt.Sprintf("REVOKE INSERT ON %s FROM %s", table, p["user"]))
			if err := sqltest.Examine(t, adapter, false, p); err == nil || !strings.Contains(err.Error(), "denied") {
				t.Errorf("without INSERT on %s: got %v, want a denial", table, err)
			}
		}
		wantPayments(t, db)
	}, database.Postgres, database.MySQL)
}

func TestValidationChecksProceduresAndSequences(t *testing.T) {
	sqltest.LocalOnly(t)
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, `CREATE TABLE "Log" (id serial, n int GENERATED ALWAYS AS IDENTITY, note text)`)
		db.Run(t, `GRANT INSERT ON "Log" TO PUBLIC`)
		db.Run(t, "CREATE PROCEDURE pay(i int) LANGUAGE sql AS 'SELECT 1'")
		db.Run(t, "REVOKE ALL ON ROUTINE pay FROM PUBLIC")
		for statement, grant := range map[string]string{
			"call Pay(:id)":                                                          "EXECUTE ON ROUTINE pay",
			`/* note */ CALL public."pay" (:id)`:                                     "EXECUTE ON ROUTINE pay",
			`INSERT INTO "Log" (note) VALUES (:id)`:                                  `USAGE ON "Log_id_seq"`,
			`INSERT INTO "Log" (id) VALUES (:id)`:                                    "",
			`INSERT INTO "Log" (id) VALUES (coalesce(:id, nextval('"Log_id_seq"')))`: "",
		} {
			p := db.Restricted(t, settings{"statement": statement}, "Send")
			if grant != "" {
				if err := sqltest.Examine(t, adapter, false, p); err == nil || !strings.Contains(err.Error(), "denied") {
					t.Errorf("%s: got %v, want a denial", statement, err)
				}
				db.Run(t, fmt.Sprintf("GRANT %s TO %s", grant, p["user"]))
			}
			if err := sqltest.Examine(t, adapter, false, p); err != nil {
				t.Errorf("%s: %v", statement, err)
			}
		}
	}, database.Postgres)
}
