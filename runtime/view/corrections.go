package view

import (
	"cmp"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// linkCorrection links a replaced message and its replacement. The history has the links once the
// ledger has forgotten the fate, which is then nil.
func linkCorrection(m *api.Message, fate *pb.Fate) {
	m.Replaces = cmp.Or(fate.GetCorrection().GetReplaces(), m.Context[apitypes.ReplacesProperty])
	m.ReplacedBy = fate.GetCorrection().GetReplacedBy()
	for _, step := range m.History {
		if step.Kind == apitypes.StepReplaced {
			m.ReplacedBy = strings.TrimPrefix(step.Text, apitypes.ReplacedByPrefix)
		}
	}
}
