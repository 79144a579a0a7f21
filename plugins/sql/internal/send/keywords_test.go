package send

import (
	"regexp"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

func TestValidationKnowsWhichStatementsOnlyRead(t *testing.T) {
	for _, text := range []string{
		"SELECT name, updated_at FROM customers WHERE id = :id",
		"-- the customer\n/* by key */ select name\nfrom customers;\n",
		"SELECT next_ticket()",
		"SELECT name FROM customers FOR UPDATE",
		"SELECT name INTO copy FROM customers",
		"SELECT 1; DROP TABLE customers",
		"SELECT 1 EXEC book",
		"WITH c AS (SELECT 1) SELECT * FROM c",
		"DELETE FROM customers",
	} {
		statement, err := database.Parse(database.SQLServer, text)
		if err != nil {
			t.Fatal(err)
		}
		declared := regexp.MustCompile(selectPattern).MatchString(text) && !regexp.MustCompile(mayWritePattern).MatchString(text)
		if declared != onlyReads(statement) {
			t.Errorf("%q: the schema says read-only is %v, and the port says the opposite", text, declared)
		}
	}
}
