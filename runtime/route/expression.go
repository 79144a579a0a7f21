package route

import (
	"errors"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/steps/expression"
)

// MaxExpression is the maximum length of an expression, in bytes.
const MaxExpression = expression.MaxBytes

// Message holds the variables that an expression can use.
type Message struct {
	Location, Adapter string
	// Context has the message's properties, such as "ftp.name".
	Context map[string]string
}

var language = expression.NewLanguage("location", "adapter")

func (m Message) variables() map[string]any {
	return map[string]any{"location": appname.Local(m.Location), "adapter": m.Adapter, "context": m.Context}
}

// Error describes an error in an expression.
type Error struct {
	// Line and Column give the 1-based position in the expression. They are 0 if the error
	// applies to the whole expression.
	Line, Column int
	Problem      string
}

func (e *Error) Error() string { return (*expression.Error)(e).Error() }

// errMissing means that the expression uses a property that the message does not have.
var errMissing = expression.ErrMissing

func compile[T bool | string](text string) (*expression.Program[T], error) {
	program, err := expression.Compile[T](language, text)
	if invalid := (*expression.Error)(nil); errors.As(err, &invalid) {
		return nil, (*Error)(invalid)
	}
	return program, err
}
