package ports

import (
	"context"
	"math"
	"math/rand/v2"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/counter"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/sdk"
)

// Policy configures how a send port handles failed sends.
type Policy struct {
	// Destination identifies where the port delivers.
	Destination ledger.Destination
	// Deployment is the version that has configured the port, at DeployedAt.
	Deployment uint64    `json:"-"`
	DeployedAt time.Time `json:"-"`
	// Attempts is the number of retries. Interval is the delay before the first retry. Backoff
	// multiplies the delay for each further retry, and Jitter (0 to 1) varies it by up to that
	// fraction in either direction.
	Attempts int
	Interval time.Duration
	Backoff  float64
	Jitter   float64
	// Backup is the port that receives the messages on which this port gives up. Without a
	// backup, they are suspended.
	Backup string
	// BackupAfter is how long the port may be down before messages go to Backup. If it is 0,
	// they wait.
	BackupAfter time.Duration
	// SuspendInDoubt suspends a message instead of resending it if the adapter cannot determine
	// whether it arrived.
	SuspendInDoubt bool
	// RestoreRisk returns why the port must not repeat a message that a restore has left in doubt, or "".
	// rolledBack means that the destination was restored too. RestoreRisk may be nil.
	RestoreRisk func() (harm string, rolledBack bool) `json:"-"`
	// OnlyReads reports whether the adapter declares that the port's sends have no effect. It may be nil.
	OnlyReads func() bool `json:"-"`
	// HasRate means that the port limits its sends per second.
	HasRate bool `json:"-"`
	// ClaimCheck handles messages that are too large for the port. If it is nil, the port gives
	// up on them.
	ClaimCheck *ClaimCheck
	// HoldsContent means that other ports store claim content through this port; see ClaimCheck.
	HoldsContent bool
	// Counters number every message before Steps run.
	Counters []counter.Counter `json:",omitempty"`
	// Steps, if not nil, process every message before it is sent.
	Steps Pipeline `json:"-"`
	// FailedTo is the port that gets the messages on which a step fails, and those on which this
	// port gives up if it has no Backup.
	FailedTo string `json:",omitempty"`
	// ResponseTo lists the ports that get this port's responses as new messages.
	ResponseTo []string `json:",omitempty"`
	// ResponseRoute chooses among ResponseTo, after ResponseSteps. It is set if the port has response
	// steps or routes. ResponseStepsID identifies the steps, like the StepsID of a location.
	ResponseRoute   func(properties map[string]string) ([]string, error) `json:"-"`
	ResponseSteps   Pipeline                                             `json:"-"`
	ResponseStepsID uint64                                               `json:",omitempty"`
	// Shut returns a reason if the port is stopped or outside its window, and when that ends
	// (zero if unknown). If Shut is nil, sending is always allowed.
	Shut func(now time.Time) (why string, until time.Time) `json:"-"`
}

// HasFallback reports whether another port gets the messages on which this port gives up.
func (p Policy) HasFallback() bool { return p.Backup != "" || p.FailedTo != "" }

func (p *Policy) divertsOutages() bool { return p.Backup != "" && p.BackupAfter > 0 }

// maxRetryDelay is the maximum delay between two attempts.
const maxRetryDelay = 24 * time.Hour

// Decision describes how to continue after a failed send.
type Decision struct {
	Suspend string        // the reason for giving up; empty to retry
	Wait    time.Duration // before the next attempt, in addition to the breaker's wait
}

// RetryDelay returns the wait after a failure that follows the given number of earlier ones.
func (p Policy) RetryDelay(earlier int) time.Duration {
	wait := min(float64(p.Interval)*math.Pow(max(p.Backoff, 1), float64(earlier)), float64(maxRetryDelay))
	return time.Duration(wait * (1 + p.Jitter*(2*rand.Float64()-1)))
}

// PausedAt is like Shut, which may be nil.
func (p *Policy) PausedAt(now time.Time) (why string, until time.Time) {
	if p.Shut == nil {
		return "", time.Time{}
	}
	return p.Shut(now)
}

// ClaimCheck configures what a port does with large messages.
type ClaimCheck struct {
	// Port is the port that the content goes through.
	Port string
	// Above is the largest size in bytes that is sent without a claim. If it is 0, a claim is
	// used only when the destination rejects a message as too large.
	Above int64
	// Directory and Name are the templates for the files that Port writes. Name is unique per
	// message.
	Directory, Name sdk.Template
}

// Pipeline runs the processing steps of an endpoint. See [pipeline.Chain.Run]. Values are compared
// to detect a change of steps, so they should be pointers.
type Pipeline interface {
	Run(ctx context.Context, m *Message, o pipeline.Options) (*pipeline.Result, error)
}
