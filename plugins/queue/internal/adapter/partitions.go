package adapter

import (
	"encoding/json"
	"slices"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/sdk"
)

// allPartitions is the keyword that selects every partition.
const allPartitions = "all"

// partitions lists the partitions that a location reads without joining its consumer group.
type partitions struct {
	all     bool
	numbers []int32
	// invalid is set if the value is neither a list nor "all". Validate reports it.
	invalid bool
}

// IsZero reports whether the location joins its group.
func (p partitions) IsZero() bool { return !p.all && !p.invalid && len(p.numbers) == 0 }

// JSONSchema accepts any value, because the validation error for a oneOf schema would be unhelpful.
func (partitions) JSONSchema() *jsonschema.Schema { return &jsonschema.Schema{} }

func (p partitions) check() error {
	if p.invalid {
		return sdk.PropertyErrorf("partitions", "must be all or a list of non-negative numbers, such as [0, 3]")
	}
	return nil
}

// MarshalJSON implements json.Marshaler.
func (p partitions) MarshalJSON() ([]byte, error) {
	if p.all {
		return json.Marshal(allPartitions)
	}
	return json.Marshal(p.numbers)
}

// UnmarshalJSON implements json.Unmarshaler.
func (p *partitions) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) == nil && text == allPartitions {
		p.all = true
		return nil
	}
	err := json.Unmarshal(data, &p.numbers)
	p.invalid = err != nil || len(p.numbers) == 0 || slices.Min(p.numbers) < 0
	slices.Sort(p.numbers)
	p.numbers = slices.Compact(p.numbers)
	return nil
}
