package jq

import "testing"

func TestFormatsKeepOrderAndGuardCells(t *testing.T) {
	const input, text = `{"z":1.50,"a":"=1+1"}`, `"{\"z\":1.50,\"a\":\"=1+1\"}"`
	for _, program := range []string{`@json`, `@text`, `"\(.)"`, `@json "\(.)"`, `{"\(.)": 1} | keys[0]`} {
		check(t, program, input, text)
	}
	check(t, `@json "a=\(.a)"`, input, `"a=\"=1+1\""`)
	check(t, `@uri "a=\(.a)"`, input, `"a=%3D1%2B1"`)
	check(t, `@csv "\([.z, "b"])"`, input, `"1.50,\"b\""`)
	check(t, `@csv "\([.a])"`, input, "error: would run as a formula")
}

func TestValueParameterCanBeCalledAsAFilter(t *testing.T) {
	check(t, `def f($a; g; $length): [$a, a, g, length]; f(.x; 2; 3)`, `{"x":1}`, `[1,1,2,3]`)
}
