// Package celvars defines the variables in the expressions of steps.
package celvars

import (
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/steps/expression"
	"github.com/fairlead-io/fairlead/sdk"
)

var language = expression.NewLanguage("location", "filename")

// Expression is the compiled value of a setting. Safe for concurrent use.
type Expression[T bool | string] struct {
	setting string
	program *expression.Program[T]
}

// Compile compiles the value of a setting. The error is a [*sdk.PropertyError].
func Compile[T bool | string](setting, text string) (*Expression[T], error) {
	program, err := expression.Compile[T](language, text)
	if err != nil {
		return nil, &sdk.PropertyError{Property: setting, Problem: err.Error()}
	}
	return &Expression[T]{setting, program}, nil
}

// Eval evaluates the expression for a message. Unlike in a route, a missing property is an error.
func (e *Expression[T]) Eval(in *sdk.StepInput) (T, error) {
	result, err := e.program.Eval(map[string]any{"location": appname.Local(in.Context["fairlead.location"]), "filename": in.Name, "context": in.Context})
	switch {
	case errors.Is(err, expression.ErrMissing):
		return result, fmt.Errorf(`%s: %w; if the property is optional, test for it first with "NAME" in context`, e.setting, err)
	case err != nil:
		return result, fmt.Errorf("%s: the expression failed: %w", e.setting, err)
	}
	return result, nil
}
