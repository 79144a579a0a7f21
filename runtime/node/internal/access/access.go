// Package access isolates applications from each other's users, and audits reading content. The
// API, the web console and the metrics all read through it. It runs on the node that authenticated
// the caller: before a command is forwarded to other nodes, and after their answers are merged.
package access

import (
	"context"
	"log/slog"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/node/internal/grants"
)

// Source is the node's unfiltered backend.
type Source interface {
	api.Backend
	api.AdapterVersionLister
	api.ApplicationStore
	api.BatchManager
	api.CauseLister
	api.ConfigurationReader
	api.ConsoleRestricter
	api.ContentStore
	api.CopyChecker
	api.CounterReader
	api.CoverageReporter
	api.DeliveryCoverageReporter
	api.DeliveryExporter
	api.DeploymentStore
	api.DraftKeySource
	api.Eraser
	api.MessageExporter
	api.MuteLister
	api.OutputStore
	api.QueueManager
	api.ReleasePreviewer
	api.Replacer
	api.Resender
	api.ResendPreviewer
	journalSource
	secretSource
	api.TrafficReader
	api.Workbench
	SaveWorkbench(ctx context.Context, r apitypes.WorkbenchSaveRequest) (*apitypes.WorkbenchSaved, error)
	BatchesIn(ctx context.Context, applications api.ApplicationSet, port string) (*apitypes.BatchList, error)
	OverviewIn(ctx context.Context, applications api.ApplicationSet, f apitypes.OverviewFilter) (*apitypes.Overview, error)
	GrantedTo(applications ...string) grants.Set
}

// Filter restricts a Source to the applications of each call's principal. It must not embed the
// Source: the console of a limited user can call only the methods that are written here. Results
// are built from the fields that are known to be safe. Safe for concurrent use.
type Filter struct {
	source         Source
	audit          auditor
	configurations configurations
}

// New returns a Filter.
func New(source Source, recorder Recorder, log *slog.Logger) *Filter {
	return &Filter{source: source, audit: auditor{recorder: recorder, log: log}}
}

// IsolatesApplications implements api.IsolatingBackend.
func (*Filter) IsolatesApplications() {}

// ConsoleReadOnly implements api.ConsoleRestricter.
func (f *Filter) ConsoleReadOnly() bool { return f.source.ConsoleReadOnly() }

// DraftKey implements api.DraftKeySource.
func (f *Filter) DraftKey(user string) []byte { return f.source.DraftKey(user) }

func visible(ctx context.Context) api.ApplicationSet { return api.ApplicationsWith(ctx, appname.View) }

// only returns a new list, which is never nil.
func only[T any](all []T, keep func(T) bool) []T {
	kept := []T{}
	for _, item := range all {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

// owned returns the entries whose keys are names in the applications.
func owned[T any](all map[string]T, own api.ApplicationSet) map[string]T {
	kept := map[string]T{}
	for name, value := range all {
		if own.Owns(name) {
			kept[name] = value
		}
	}
	return kept
}
