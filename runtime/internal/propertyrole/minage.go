package propertyrole

import (
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// MinAge returns how long an endpoint holds back the items that it reports as too new, or 0 if that
// is unknown.
func MinAge(endpoint map[string]any) time.Duration {
	text, _ := endpoint["min_age"].(string)
	var age sdk.Duration
	if age.UnmarshalText([]byte(text)) != nil {
		return 0
	}
	return age.D()
}
