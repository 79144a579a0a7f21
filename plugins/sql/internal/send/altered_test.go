package send

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

// storeCase writes the JSON value v to table t. want is the stored text, or a part of the error.
type storeCase struct{ statement, declared, v, want string }

// checkStored runs each case on a table with one row of NULLs, apart from the zero in total.
func checkStored(t *testing.T, db *sqltest.Database, options settings, cases ...storeCase) {
	t.Helper()
	for _, c := range cases {
		db.Run(t, "DELETE FROM t")
		if strings.HasPrefix(c.statement, "UPDATE") {
			db.Run(t, "INSERT INTO t (total) VALUES (0)")
		}
		more := settings{"statement": c.statement, "id_table": noIDTable, "if_no_rows": "ignore"}
		if c.declared != "" {
			more["types"] = settings{"v": c.declared}
		}
		if options != nil {
			more["options"] = options
		}
		p := startPort(t, db, "out", more)
		err := p.try(message(`{"v": ` + c.v + `}`))
		p.h.Kill()
		got := strings.Join(db.Column(t, "SELECT concat_ws('', qty, NULLIF(total, 0), due, at) FROM t"), ";")
		if err == nil && got != c.want || err != nil && (!sdk.IsPermanent(err) || !strings.Contains(err.Error(), c.want) || got != "") {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func createValues(t *testing.T, db *sqltest.Database) {
	t.Helper()
	db.Run(t, "CREATE TABLE t (gone int, qty int, total decimal(12,2), due date, at timestamp NULL)")
	db.Run(t, "ALTER TABLE t DROP COLUMN gone")
}

func TestZerosAfterThePointAreNoFraction(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createValues(t, db)
		const insert = "INSERT INTO t (qty) VALUES (:v)"
		checkStored(t, db, nil,
			storeCase{insert, "", "1250.00", "1250"},
			storeCase{insert, "", `"10.000"`, "10"},
			storeCase{insert, "", "-1.5e2", "-150"},
			storeCase{insert, "integer", "10.000", "10"},
			storeCase{insert, "integer", "10.001", "not a 64-bit integer"},
			storeCase{"UPDATE t SET qty = COALESCE(:v, 0) WHERE :v > total", "", "7.0", "7"},
		)
	})
}

func TestAmountIsNeverRoundedAway(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createValues(t, db)
		const insert, remedy = "INSERT INTO t (total) VALUES (:v)", "write ROUND(:v, 2)"
		checkStored(t, db, nil,
			storeCase{insert, "", "0.0049", remedy},
			storeCase{insert, "decimal", "3.7981", remedy},
			storeCase{insert, "", `"3.7981"`, remedy},
			storeCase{"INSERT INTO t VALUES (NULL, :v, NULL, NULL)", "", "0.0049", remedy},
			storeCase{"INSERT INTO t VALUES (:v, NULL, NULL, NULL)", "", "7.5", "use ROUND"},
			storeCase{"UPDATE t SET qty = COALESCE(:v, 0)", "", "7.5", "use ROUND"},
			storeCase{"INSERT INTO t (qty) VALUES (ROUND(:v))", "", "7.5", "8"},
			storeCase{"INSERT INTO t (total) VALUES (COALESCE(:v, 0.0))", "", "7.5", "7.50"},
			storeCase{"INSERT INTO t (total) SELECT :v", "", "0.0049", remedy},
			storeCase{"UPDATE t SET total = total + :v", "", "0.0049", remedy},
			storeCase{"UPDATE t SET total = COALESCE(:v, total)", "", "0.0049", remedy},

			storeCase{"INSERT INTO t (total) VALUES (ROUND(:v, 2))", "", "3.7981", "3.80"},
			storeCase{"INSERT INTO t (total) VALUES (ROUND(:v, 2))", "", `"3.7981"`, "3.80"},
			storeCase{"INSERT INTO t (total) VALUES (:v * 100)", "decimal", "0.0049", "0.49"},
			storeCase{"UPDATE t SET total = 1 WHERE total < :v", "", "0.0049", "1.00"},
			storeCase{insert, "", "3.8000", "3.80"},
			storeCase{insert, "", "59.699999999999996", "59.70"},
			storeCase{insert, "", "9999999999.99", "9999999999.99"},
		)
	}, database.Postgres, database.MySQL)
}

func TestDateOrderIsNeverGuessed(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createValues(t, db)
		const insert = "INSERT INTO t (due) VALUES (:v)"
		remedy := map[database.Driver]string{database.Postgres: "to_date(:v, 'DD.MM.YYYY')", database.MySQL: "STR_TO_DATE(:v, '%d.%m.%Y')"}[db.Driver]
		checkStored(t, db, nil,
			storeCase{insert, "", `"03.04.2027"`, remedy},
			storeCase{insert, "text", `"3/4/27"`, remedy},
			storeCase{"INSERT INTO t (due) VALUES (CAST(NULLIF(:v, '') AS date))", "", `"3/4/27"`, remedy},
			storeCase{"INSERT INTO t VALUES (NULL, NULL, NULL, :v)", "", `"03-04-27 10:00"`, remedy},
			storeCase{"UPDATE t SET qty = 1 WHERE due < :v", "", `"03/04/27"`, remedy},

			storeCase{"INSERT INTO t (due) VALUES (" + remedy + ")", "", `"03.04.2027"`, "2027-04-03"},
			storeCase{insert, "", `"2027/4/3"`, "2027-04-03"},
			storeCase{insert, "", `"20270403"`, "2027-04-03"},
		)
		if db.Driver == database.Postgres {
			checkStored(t, db, nil,
				storeCase{"INSERT INTO t (due) VALUES (:v::date)", "", `"03.04.2027"`, remedy},
				storeCase{insert, "", `"Apr 3, 2027"`, "2027-04-03"},
			)
			checkStored(t, db, settings{"DateStyle": "ISO, DMY"}, storeCase{insert, "", `"03.04.2027"`, "2027-04-03"})
		}
	}, database.Postgres, database.MySQL)
}

func TestPostgreSQLDropsOnlyTheOffsetOfItsSession(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createValues(t, db)
		db.Run(t, "CREATE PROCEDURE add_time(v timestamp) LANGUAGE sql AS 'INSERT INTO t (at) VALUES (v)'")
		const insert, tokyo, utc = "INSERT INTO t (at) VALUES (:v)", `"2027-01-04T18:00:00+09:00"`, `"2027-01-04T09:00:00.000Z"`
		checkStored(t, db, settings{"timezone": "UTC"},
			storeCase{insert, "", tokyo, "declare it as instant under types to convert it to UTC"},
			storeCase{insert, "", `"2027-01-04 18:00 JST"`, "CAST(:v AS timestamp)"},
			storeCase{"UPDATE t SET qty = 1 WHERE at < :v", "", tokyo, "time zone"},

			storeCase{insert, "", utc, "2027-01-04 09:00:00"},
			storeCase{insert, "", `"Mon, 04 Jan 2027 09:00:00 GMT"`, "2027-01-04 09:00:00"},
			storeCase{insert, "", `"2027-01-04 9:00 PM"`, "2027-01-04 21:00:00"},
			storeCase{insert, "instant", tokyo, "2027-01-04 09:00:00"},
			storeCase{"CALL add_time(:v)", "instant", tokyo, "2027-01-04 09:00:00"},
			storeCase{"INSERT INTO t (at) VALUES (CAST(:v AS timestamp))", "", tokyo, "2027-01-04 18:00:00"},
			storeCase{"INSERT INTO t (at) VALUES (:v::timestamp)", "", tokyo, "2027-01-04 18:00:00"},
			storeCase{"INSERT INTO t (due) VALUES (:v)", "", `"2027-01-04T00:00:00+09:00"`, "2027-01-04"},
		)
		checkStored(t, db, settings{"timezone": "Europe/Berlin"},
			storeCase{insert, "", utc, "convert it to Europe/Berlin"},
			storeCase{insert, "", `"2027-01-04T10:00:00+01:00"`, "2027-01-04 10:00:00"},
			storeCase{insert, "", `"2027-07-04T10:00:00+02:00"`, "2027-07-04 10:00:00"},
			storeCase{"CALL add_time(:v)", "instant", utc, "2027-01-04 10:00:00"},
		)
	}, database.Postgres)
}

func TestPostgreSQLDomainsAreCheckedAsTheirBaseTypes(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		db.Run(t, "CREATE DOMAIN pieces AS int; CREATE DOMAIN amount AS numeric(12,2); CREATE DOMAIN moment AS timestamp")
		db.Run(t, "CREATE TABLE t (qty pieces, total amount, due money, at moment)")
		checkStored(t, db, nil,
			storeCase{"INSERT INTO t (qty) VALUES (:v)", "", "10.000", "10"},
			storeCase{"INSERT INTO t (total) VALUES (:v)", "", "0.0049", "ROUND"},
			storeCase{"INSERT INTO t (due) VALUES (:v)", "", "0.0049", "ROUND"},
			storeCase{`INSERT INTO public."t" (at) VALUES (:v)`, "", `"03.04.2027"`, "to_date"},
		)
	}, database.Postgres)
}

func TestPostgreSQLValuesAreFollowedToTheirCasts(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createValues(t, db)
		insert := func(column, value string) string { return "INSERT INTO t (" + column + ") VALUES (" + value + ")" }
		merge := func(source, column, value string) string {
			return "MERGE INTO t USING (SELECT 1 AS k, " + source + " AS v) AS s ON t.qty = s.k WHEN NOT MATCHED THEN INSERT (" + column + ") VALUES (" + value + ")"
		}
		const day, tokyo = `"03.04.2027"`, `"2027-01-04T18:00:00+09:00"`
		checkStored(t, db, settings{"timezone": "UTC"},
			storeCase{insert("due", "NULLIF(:v, '')::date"), "", day, "to_date"},
			storeCase{insert("due", "(COALESCE(NULLIF(TRIM(:v::text), ''), '2000-01-01'))::date"), "", day, "to_date"},
			storeCase{insert("due", "CASE WHEN :v = '' THEN NULL ELSE :v END::date"), "", day, "to_date"},
			storeCase{merge(":v", "due", "s.v::date"), "", day, "to_date"},
			storeCase{insert("due", "NULLIF(:v, '')::date"), "", `""`, ""},
			storeCase{insert("due", "NULLIF(:v, '00.00.0000')::date"), "", `"00.00.0000"`, ""},
			storeCase{insert("due", "CASE WHEN :v <> '' THEN to_date(NULLIF(:v, ''), 'DD.MM.YYYY') END::date"), "", day, "2027-04-03"},

			storeCase{insert("at", "NULLIF(:v, '')::timestamp"), "", tokyo, "timestamptz to use its zone, or write CAST(:v AS text)"},
			storeCase{insert("at", "NULLIF(:v, '')::timestamp"), "instant", tokyo, "2027-01-04 09:00:00"},
			storeCase{insert("at", "NULLIF(:v, '')::timestamptz"), "", tokyo, "2027-01-04 09:00:00"},
			storeCase{insert("at", "NULLIF(:v, '')::timestamp(3) with time zone"), "", tokyo, "2027-01-04 09:00:00"},
			storeCase{insert("at", "NULLIF(CAST(:v AS text), '')::timestamp"), "", tokyo, "2027-01-04 18:00:00"},

			storeCase{insert("total", "NULLIF(:v, '')::numeric"), "", `"3.7981"`, "ROUND"},
			storeCase{insert("qty", "CAST(:v AS decimal)"), "", "7.5", "ROUND"},
			storeCase{merge(":v", "total", "s.v"), "decimal", "3.7981", "ROUND"},
			storeCase{merge("1", "total", ":v"), "", "3.7981", "ROUND"},
			storeCase{"MERGE INTO t USING (SELECT :v::numeric AS v) s ON true WHEN MATCHED THEN UPDATE SET total = s.v WHEN NOT MATCHED THEN DO NOTHING", "", "3.7981", "ROUND"},
			storeCase{merge("ROUND(:v, 2)", "total", "s.v"), "decimal", "3.7981", "3.80"},
			storeCase{merge(":v", "total", "s.v * 100"), "decimal", "3.7981", "379.81"},
			storeCase{insert("total", "ROUND(NULLIF(:v, '')::numeric, 2)"), "", `"3.7981"`, "3.80"},
			storeCase{insert("total", "NULLIF(:v, '')::numeric(12,2)"), "", `"3.7981"`, "3.80"},
		)
	}, database.Postgres)
}

func TestPostgreSQLMoneyIsAPlainNumber(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		db.Run(t, "CREATE TABLE t (qty int, total int, due money, at date)")
		const insert, optional = "INSERT INTO t (due) VALUES (:v)", "INSERT INTO t (due) VALUES (NULLIF(:v, '')::money)"
		checkStored(t, db, settings{"lc_monetary": "C"},
			storeCase{insert, "", `"12,50"`, "plain number"},
			storeCase{optional, "", `"12,50"`, "plain number"},
			storeCase{insert, "", `"12.50"`, "$12.50"},
			storeCase{insert, "decimal", "12.5", "$12.50"},
			storeCase{optional, "", `""`, ""},
			storeCase{"UPDATE t SET qty = 1 WHERE COALESCE(due, '12.50') = :v", "", "12.5", "1"},
		)
	}, database.Postgres)
}
