package steptest

import (
	"cmp"
	"io"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const defaultTimeout = time.Minute

// Case describes a step and its inputs for [Conformance]. It needs Samples, and either Step, or
// Launch and Name.
type Case struct {
	Step sdk.StepType
	// Launch starts a plugin process to test instead of Step, and Name selects one of its steps.
	// The process must write its log to log. `fairlead step check` uses them to test steps written
	// in any language.
	Launch func(t testing.TB, log io.Writer) Process
	Name   string

	Config Config
	// Samples are inputs that the step accepts. Two or more that differ find more bugs than one.
	Samples []Input
	// Invalid are inputs that must fail or have a bad part.
	Invalid []Input
	// Slow is an input on which the step works until it is stopped, or at least for several seconds.
	// It is optional, and tests that the step stops in the middle of its work.
	Slow *Input
	// Secrets lists secret text other than the values of secret settings, such as a key in a file.
	Secrets []string
	// Varies declares that the step's result differs between runs, as with encryption. The content,
	// name and property values of a message that is not split are then not compared.
	Varies bool
	// SometimesSplits declares that the step splits the samples, but not with all settings and inputs.
	SometimesSplits bool
	// Timeout limits each call to the step. The default is one minute.
	Timeout time.Duration
}

// Conformance runs each check as a subtest.
func Conformance(t *testing.T, c Case) {
	t.Helper()
	for _, check := range Checks(c) {
		check.Run(t)
	}
}

// Checks returns the checks that [Conformance] runs. Each starts its own process.
func Checks(c Case) (all []adaptertest.Check) {
	c.Name = cmp.Or(c.Name, c.Step.Info().Name)
	c.Timeout = cmp.Or(c.Timeout, defaultTimeout)
	c.Config.MaxBytes = cmp.Or(c.Config.MaxBytes, defaultMaxBytes)
	for _, check := range checks {
		all = append(all, adaptertest.NewCheck(check.name, check.duty, func(t testing.TB) {
			if len(c.Samples) == 0 {
				t.Fatal("the case has no samples; add at least one input that the step accepts")
			}
			check.run(start(t, c))
		}))
	}
	return all
}

var checks = []struct {
	name string
	run  func(*driver)
	duty string
}{
	{"describes itself", describesItself,
		"Users see the summary and the schema, and deployments are validated against them."},
	{"rejects unknown settings", rejectsUnknownSettings,
		"A misspelled setting must fail the deployment instead of being ignored."},
	{"accepts the samples and fails invalid input", judgesInputs,
		"Bad input must fail with a reason. If the step asks for a retry instead, the message is retried forever."},
	{"sets only declared properties", setsDeclaredProperties,
		"Routes and file names are validated against the declared properties, so list every property that the step sets."},
	{"declares splitting", declaresSplitting,
		"A send port cannot split messages. The declaration lets validation refuse the step there."},
	{"repeats its result in a second run", repeatsInSecondRun, repeatDuty},
	{"repeats its result in a new process", repeatsInNewProcess, repeatDuty},
	{"treats inline and spooled content alike", ignoresSpooling,
		"Small content is passed inline and large content in a file. The result must be the same."},
	{"handles concurrent calls", handlesConcurrentCalls,
		"One step processes many messages at the same time. Shared buffers mix up their content."},
	{"keeps no state between messages", isStateless,
		"A message's result must not depend on earlier messages, because another node would not have seen them."},
	{"survives empty, truncated and random input", survivesMalformedInput,
		"Partners send anything. The step must accept or fail such input without crashing, hanging or asking for a retry."},
	{"stops at its timeout", stopsAtTimeout,
		"Stop when a read or write fails, and check for cancellation in long loops. Otherwise the runtime kills the process, which delays other messages."},
	{"stops when canceled", stopsWhenCanceled,
		"Calls are canceled when a location stops or a deployment changes. The step must stop, and then serve other messages."},
	{"enforces the output limit", enforcesOutputLimit,
		"The limit keeps one message from filling the node's disk. Stop when a write fails."},
	{"leaves the input file unchanged", leavesInputUnchanged,
		"Other ports read the same file, and a failed message is suspended with its original content."},
	{"reopens and closes", reopensAndCloses,
		"The runtime repeats OpenStep without settings to refresh the warnings, and may close a step that is not open."},
	{"keeps secrets out of errors, logs and properties", hidesSecrets,
		"Errors, logs and properties are visible to users who may not read secrets."},
}

const repeatDuty = "After a failover, the step runs again and parts that were delivered are skipped by number. " +
	"Different parts would be lost or duplicated, so do not depend on time, chance, map order or the process."
