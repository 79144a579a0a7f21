package database

import "testing"

func TestSQLServerMergeIsTerminated(t *testing.T) {
	const merge = "merge t USING s ON t.id = s.id WHEN MATCHED THEN DELETE"
	for text, want := range map[string]string{
		merge + ";":                              merge + ";",
		merge + " -- no terminator":              merge + ";",
		"WITH s AS (SELECT 1 id) " + merge + ";": "WITH s AS (SELECT 1 id) " + merge + ";",
		"EXEC a; " + merge + ";":                 declare1 + "EXEC @fairlead_status1 = a; " + merge + ";" + check1,
		"SELECT 'MERGE';":                        "SELECT 'MERGE'",
	} {
		if s, err := Parse(SQLServer, text); err != nil || s.SQL != want {
			t.Errorf("%q: got %+v, %v; want %q", text, s, err, want)
		}
	}
}
