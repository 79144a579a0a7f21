package files

import (
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/sdk"
)

var errNoSpace = errors.New("the server's disk is full or the user's quota is exhausted; free some space or raise the quota")

// NoSpace marks err as a refusal caused by a full disk or an exhausted quota. The endpoint pauses
// without using up attempts.
func NoSpace(err error) error {
	return Refused(sdk.Throttled(fmt.Errorf("%w: %w", err, errNoSpace), 0))
}
