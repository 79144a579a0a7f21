package jq

import (
	"sync"

	"github.com/itchyny/gojq"
)

// snippet runs an expression with gojq's own operators and functions, which it does not export.
type snippet func(input, a, b any) (any, error)

// compileSnippet takes an expression that has one result, and may use $a and $b.
func compileSnippet(source string) snippet {
	compile := sync.OnceValues(func() (*gojq.Code, error) {
		query, err := gojq.Parse(source)
		if err != nil {
			return nil, err
		}
		return gojq.Compile(query, gojq.WithVariables([]string{"$a", "$b"}))
	})
	return func(input, a, b any) (any, error) {
		code, err := compile()
		if err != nil {
			return nil, err
		}
		result, _ := code.Run(input, a, b).Next()
		err, _ = result.(error)
		return result, err
	}
}
