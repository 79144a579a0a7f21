package steptrial

import (
	"fmt"
	"maps"

	"github.com/fairlead-io/fairlead/internal/control/counter"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Sequences stands in for the cluster's counters. It has the last number of each counter and key.
// With a nil Sequences, every message gets the first number.
type Sequences map[[2]string]int64

// Numbers has the numbers of one message, by counter.
type Numbers map[string]int64

// number returns m with a number of each counter. It adds those that the message lacks to drawn.
func (s Sequences) number(m *adapterpb.Message, counters []counter.Counter, drawn Numbers) (*adapterpb.Message, *pipeline.Failure) {
	numbered := &adapterpb.Message{Id: m.GetId(), Context: maps.Clone(m.GetContext()), Parts: m.GetParts()}
	for _, c := range counters {
		if _, inherited := drawn[c.Name]; !inherited {
			n, err := s.next(m, c)
			if err != nil {
				return nil, pipeline.CounterFailure(c.Name, err)
			}
			drawn[c.Name] = n
		}
		numbered.Context[c.Property()] = c.Format(drawn[c.Name])
	}
	return numbered, nil
}

func (s Sequences) next(m *adapterpb.Message, c counter.Counter) (int64, error) {
	key, err := c.KeyOf(m)
	if err != nil || s == nil {
		return c.First(), err
	}
	id := [2]string{c.Name, key}
	switch last := s[id]; {
	case last == 0:
		s[id] = c.First()
	case last < c.Last():
		s[id]++
	case c.Wrap:
		s[id] = 1
	default:
		return 0, fmt.Errorf("the largest number, %d, is used; a node would suspend the message", last)
	}
	return s[id], nil
}
