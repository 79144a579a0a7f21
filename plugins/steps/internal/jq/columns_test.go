package jq

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

func TestSortedHeaderNeedsSortedValues(t *testing.T) {
	const rows = `[{"z":1,"a":2,"m":3},{"z":4,"a":5,"m":6}]`
	for _, source := range []string{
		`(.[0] | keys), (.[] | [.[]]) | @csv`, `(.[0] | keys | join(",")), (.[] | join(","))`, `(.[0] | keys), map(map(.))[]`,
		`map([.[]]) as $rows | (.[0] | keys), $rows[]`, `(map(keys) | add | unique) as $names | $names, (.[] | [.[]?])`,
		`[.[0] | keys[] | ascii_upcase], (.[] | flatten)`, `(.[0] | keys - ["m"]), (.[] | del(.m) | [.[]])`,
		`def names: keys; def row: map(tostring); (.[0] | names), (.[] | row)`, `(.[0] | keys), (map([.[]]) | sort_by(.[0])[])`,
		`{a: "A"} as $labels | .[0] | [keys[] as $k | $labels[$k]], [.[]]`, `.[0] | keys, (map("\(.);") | add)`,
		`.[0] | keys, reduce .[] as $v ([]; . + [$v])`, `.[0] | [keys, [.[]]] | transpose`, `.[0] | keys, (try [.[]] catch 0)`,
		`.[0] | [keys[] as $k | select(.[$k] > 0) | $k], [.[]]`, `[[.[0] | keys], map([.[]])] | add`, `(.[0] | keys), [.[1][]]`,
		`.[0] | (keys | index("a")) as $i | [.[]][$i]`,
	} {
		check(t, source, rows, "error: list the names with keys_unsorted, or take the values with .[keys[]]")
		for _, got := range []string{evaluate(source, `[{"a":2,"m":3,"z":1},{"a":5,"m":6,"z":4}]`), evaluate(strings.ReplaceAll(source, "keys", "keys_unsorted"), rows)} {
			if strings.HasPrefix(got, "error") {
				t.Errorf("%s with matching orders: %s", source, got)
			}
		}
	}
	check(t, `(.[0] | keys), (.[] | [.[keys[]]])`, rows, `["a","m","z"] [2,3,1] [5,6,4]`)
	check(t, `(.[0] | keys) as $names | $names, (.[] | [.[$names[]]])`, rows, `["a","m","z"] [2,3,1] [5,6,4]`)
}

func TestOtherUsesOfKeysWork(t *testing.T) {
	for source, want := range map[string]string{
		`keys[0], if keys | index("a") then [.[]] end`:               `"a" [1,2]`,
		`(keys | length), [.[]]`:                                     `2 [1,2]`,
		`select(keys | length > 0) | join("-")`:                      `"1-2"`,
		`if keys | sort == ["a", "z"] then map(.) end`:               `[1,2]`,
		`keys - ["a", "z"], ["id", "z"] - keys, [.[]]`:               `[] ["id"] [1,2]`,
		`[keys[] as $key | .[$key]], [.[keys[]]], [.[]]`:             `[2,1] [2,1] [1,2]`,
		`keys, ([.[]] | add / length), (map(. * 2) | max), add`:      `["a","z"] 1.5 4 3`,
		`keys, reduce .[] as $n (0; . + $n), any(.[]; . > 1)`:        `["a","z"] 3 true`,
		`keys, (.[] += 1), del(.[] | select(. > 1)), map_values(-.)`: `["a","z"] {"z":2,"a":3} {"z":1} {"z":-1,"a":-2}`,
		`keys, ({z, b: 3} | [.[]])`:                                  `["a","z"] [1,3]`,
		`keys, [path(.[])], (order_keys(keys) | [.[]])`:              `["a","z"] [["z"],["a"]] [2,1]`,
	} {
		check(t, source, `{"z":1,"a":2}`, want)
	}
}

func TestHeaderAppliesToItsWholeMessage(t *testing.T) {
	p, _ := Compile("if $filename == \"header\" then keys else\n[.[]] + [$filename] end", Options{})
	run := func(filename string, number int) error {
		s, _ := jsonscan.New(strings.NewReader(`{"z":1,"a":2}`), nil)
		first, _ := s.NextSignificant()
		record, _ := p.Read(s, first)
		p.SetMessage(filename, nil)
		for _, err := range p.Run(record, number) {
			if failure, ok := errors.AsType[*Failure](err); ok {
				p.Locate(context.Background(), failure, record, number)
				return failure
			}
		}
		return nil
	}
	if err := errors.Join(run("header", 1), run("row", 1), run("header", 1)); err != nil {
		t.Errorf("a header affects another message: %v", err)
	}
	if err := run("row", 2); err == nil || !strings.Contains(err.Error(), "line 2: keys sorts") {
		t.Errorf("a later record's row: got %v", err)
	}
}
