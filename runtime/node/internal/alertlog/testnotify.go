package alertlog

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/notify"
)

// TestNotify implements api.NotifyTester. It records nothing in the ledger, so it needs no quorum.
func (w *Watch) TestNotify(ctx context.Context) ([]api.NotifyResult, error) {
	results := w.sendTest(ctx, "")
	if len(results) == 0 {
		return nil, api.Conflict("notifications are not configured on node %s: set notify.url or notify.smtp with `fairlead cluster set`, "+
			"or use --application to test an application's recipients", w.cfg.Node)
	}
	return results, nil
}

// TestApplicationNotify implements api.ApplicationNotifyTester.
func (w *Watch) TestApplicationNotify(ctx context.Context, application string) ([]api.NotifyResult, error) {
	if w.cfg.Applications == nil {
		return nil, api.Conflict("witnesses and `fairlead dev` do not notify applications; send the test through a member of the cluster")
	}
	results := w.sendTest(ctx, application)
	if len(results) == 0 {
		return nil, api.Conflict("application %q is not deployed or has no recipients: set notify.to or notify.url in its file, and deploy it", application)
	}
	return results, nil
}

func (w *Watch) sendTest(ctx context.Context, application string) (results []api.NotifyResult) {
	test := []notify.Line{{
		Kind: "node", Name: w.cfg.Node, Since: time.Now().UTC(),
		Key: "node/" + w.cfg.Node + "/test", Type: "test", Severity: alerts.Info, Title: "test notification from node " + w.cfg.Node,
		Text: "Test notification from node " + w.cfg.Node + ". No action is needed.",
	}}
	for _, d := range w.destinations() {
		if d.application != application {
			continue
		}
		result := api.NotifyResult{Node: w.cfg.Node, Channel: d.method}
		if err := w.send(ctx, d, test, nil); err != nil {
			result.Error = err.Error()
		} else {
			w.channels.clearFailure(d)
		}
		results = append(results, result)
	}
	return results
}
