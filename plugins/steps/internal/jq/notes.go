package jq

import "fmt"

// Topic is a kind of doubtful operation that does not fail the record.
type Topic int

// The first two topics are errors in a strict program. The others need [Options.Review].
const (
	MissingValue Topic = iota
	MisreadTime
	TextOrder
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

// refuseIfStrict fails the record in a strict program. Any other keeps its result and gets a note.
func (p *Program) refuseIfStrict(topic Topic, problem error) error {
	if p.options.Strict {
		return p.refuse(problem)
	}
	p.notef(topic, "%v", problem)
	return nil
}
