package protocol

import (
	"errors"
	"math"
	"regexp"
)

// Limits for the metrics in a Pong.
const (
	MaxEndpointMetrics = 32
	MaxProcessMetrics  = 4096
)

var metricName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,63}$`)

// CheckMetric returns the reason why the runtime would ignore a metric, or nil.
func CheckMetric(name string, counter bool, value float64) error {
	switch {
	case !metricName.MatchString(name):
		return errors.New("the name must have up to 64 lowercase letters, digits and underscores, and start with a letter")
	case math.IsNaN(value) || math.IsInf(value, 0):
		return errors.New("the value must be finite")
	case counter && value < 0:
		return errors.New("a counter cannot decrease")
	}
	return nil
}
