package steptrial

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
)

// rewordings restore the wording of steps' errors that tests recorded up to 0.7.0. Add a row when you
// reword an error of those releases.
var rewordings = []struct {
	current  *regexp.Regexp
	released string
}{
	{regexp.MustCompile(`^the program failed on lines? \d+( to \d+)?:`), "the program failed:"},
	{regexp.MustCompile(`has an unknown signer \(.*\);`), "has an unknown signer, or several;"},
	{regexp.MustCompile(`the signature is invalid; the message may have been changed in transit`), "$0, or use an unsupported algorithm such as RSA-PSS"},
}

var limitExceeded = regexp.MustCompile(`^the program (ran for more than|exceeded the memory limit)`)

// ReleasedReason returns Reason as versions up to 0.6.0 wrote it, because users' tests expect that text.
func (o *Output) ReleasedReason() string {
	if o.failure == nil || o.Reason != o.failure.Error() { // a port may have refused the message since
		return o.Reason
	}
	released := &pipeline.Failure{Step: o.failure.Step, Position: o.failure.Position, Reason: o.failure.Reason}
	for _, r := range rewordings {
		released.Reason = r.current.ReplaceAllString(released.Reason, r.released)
	}
	if o.mapping != nil {
		released = released.At(o.failure.Part, o.mapping.releasedPosition(o.failure.Within, released.Reason))
	}
	return released.Error()
}

// releasedPosition returns the current position if it has not changed, or the old one cannot be found.
func (f *mappingFailure) releasedPosition(current, reason string) string {
	isSyntaxError := strings.HasPrefix(current, "line ")
	if isSyntaxError || f.layout != inputDocument && f.record == 0 {
		return current
	}
	if limitExceeded.MatchString(reason) {
		return cmp.Or(current, "record 1")
	}
	if position, err := f.start(); err == nil {
		return position
	}
	return current
}
