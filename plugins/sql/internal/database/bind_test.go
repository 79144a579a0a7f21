package database

import (
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// Each parameter is named for its usage.
var usageCases = map[string]Driver{
	"INSERT INTO t (a, value) VALUES (:stored, -:computed), (COALESCE(:stored, 0), round(:computed))":       SQLite,
	"UPDATE t SET a = CASE WHEN b THEN :stored ELSE :stored END, value = (:stored), c = 'x' || :stored":     SQLite,
	"UPDATE t SET (a, b) = (:stored, :stored) WHERE c + d = :computed AND abs(e) IN (:computed)":            SQLite,
	"INSERT INTO t SELECT :stored, COALESCE(:stored, 0) FROM (SELECT :selected) WHERE 1 < (:computed)":      SQLite,
	"INSERT INTO t VALUES (:stored) ON DUPLICATE KEY UPDATE a = :stored, b = GREATEST(b, :computed)":        MySQL,
	"INSERT INTO t VALUES (1) ON DUPLICATE KEY UPDATE a = VALUES(a), b = GREATEST(b, :computed)":            MySQL,
	"DELETE FROM t WHERE t.`a` = :matched OR :matched <> t.b OR c NOT IN (:matched, 1) LIMIT :stored":       MySQL,
	"DELETE FROM t WHERE (a, b) = (:matched, :matched) OR (a, b) < (:computed, :computed)":                  MySQL,
	"CALL pay(:stored, :computed * 2, CONCAT('a', :stored))":                                                MySQL,
	"EXEC dbo.pay :stored, @b = :stored; EXEC pay @a = :stored; UPDATE t SET a += :computed":                SQLServer,
	"MERGE t USING (VALUES (:selected)) s (a) ON t.a >= :computed WHEN MATCHED THEN UPDATE SET a = :stored": SQLServer,
}

func TestUsageOfParameters(t *testing.T) {
	names := map[outline.Usage]string{outline.Stored: "stored", outline.Matched: "matched", outline.Selected: "selected", outline.Computed: "computed"}
	for text, d := range usageCases {
		s, err := Parse(d, text)
		if err != nil {
			t.Fatal(err)
		}
		for i, p := range s.placeholders {
			if names[p.Usage] != s.Names[i] {
				t.Errorf("%s: parameter %d is %s", text, i+1, names[p.Usage])
			}
		}
	}
}

func TestNumberBeyondTheServersPrecision(t *testing.T) {
	s, _ := Parse(SQLServer, "SELECT 1 + :n")
	for text, want := range map[string]any{"1e300": 1e300, "1." + strings.Repeat("0", 50): "1", strings.Repeat("7", 39): nil, "1e999999999": nil} {
		_, args, err := s.Bind(func(string) (Value, error) { return Value{Decimal, text}, nil })
		if (err != nil) != (want == nil) || err == nil && args[0] != want {
			t.Errorf("%s: got %v, %v; want %v", text, args, err, want)
		}
	}
}

func FuzzBind(f *testing.F) {
	for text := range usageCases {
		f.Add(text, "-012.50e-3")
	}
	f.Add("SELECT :a + :b * :c, :d < :e) END (CASE (:f", ".5E+3")
	f.Fuzz(func(t *testing.T, text, number string) {
		if d, ok := parseDecimal(number); ok {
			got, _ := new(big.Rat).SetString(d.String())
			if want, ok := new(big.Rat).SetString(number); !ok || got.Cmp(want) != 0 {
				t.Fatalf("%q became %s", number, d)
			}
		}
		for d := range dialects {
			if s, err := Parse(d, text); err == nil {
				s.Bind(func(string) (Value, error) { return Value{Decimal, number}, nil })
			}
		}
	})
}

func TestBindAcceptsAnyTokenSequence(t *testing.T) {
	tokens := strings.Fields("SELECT VALUES SET WHERE CASE THEN END IN NOT COALESCE EXEC ( ( ) ) , . = < + * :: :a :b :a @p1 $ 1 x ɐ 'y'")
	random := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		text := "SELECT "
		for range random.IntN(14) {
			text += tokens[random.IntN(len(tokens))] + " "[:min(random.IntN(4), 1)]
		}
		for d := range dialects {
			if s, err := Parse(d, text); err == nil {
				if _, _, err := s.Bind(func(string) (Value, error) { return Value{Decimal, "1.5"}, nil }); err != nil {
					t.Fatalf("%s: %q: %v", d, text, err)
				}
			}
		}
	}
}
