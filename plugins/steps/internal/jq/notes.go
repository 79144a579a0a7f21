package jq

import "fmt"

// Topic is a kind of doubtful operation that does not fail the record.
type Topic int

// The topics of [Notes].
const (
	TextOrder Topic = iota
	TextArithmetic
	MixedEquality
	TextCondition
	NullValue
	// Topics is the number of topics.
	Topics
)

// Notes describes the first doubtful operation of each topic.
type Notes [Topics]string

// Notes returns those of the last call to Run.
func (p *Program) Notes() Notes { return p.notes }

func (p *Program) notef(topic Topic, format string, args ...any) {
	if p.notes[topic] == "" {
		p.notes[topic] = fmt.Sprintf(format, args...)
	}
}

// refuse fails the current record, even if the program catches the returned error.
func (p *Program) refuse(problem error) error {
	if p.refusal == nil {
		p.refusal = problem
	}
	return problem
}
