package feed

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// skipSuffix ends a position whose reader accepts the loss of the next missing entries.
const skipSuffix = ":skip"

func format(p journal.Position) string { return fmt.Sprintf("%s:%d", p.Cluster, p.Index) }

func parse(text string) (p journal.Position, skip bool, _ error) {
	position, skip := strings.CutSuffix(text, skipSuffix)
	cluster, number, _ := strings.Cut(position, ":")
	index, err := strconv.ParseUint(number, 10, 64)
	if err != nil || cluster == "" {
		return p, false, apitypes.BadRequest("invalid position %q: use the value of next from an earlier page", text)
	}
	return journal.Position{Cluster: cluster, Index: index}, skip, nil
}
