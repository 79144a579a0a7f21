package health

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

const day = 24 * time.Hour

// OfSilence describes a last message that is nil or older than a day, and otherwise returns the zero value.
// Silence is not a warning, because only an expect rule defines when messages are due.
func OfSilence(last *time.Time) Health {
	switch {
	case last == nil:
		return Health{Off, "no message yet"}
	case time.Since(*last) >= day:
		return Health{Off, "silent for " + humanize.Plural(int(time.Since(*last)/day), "day")}
	}
	return Health{}
}
