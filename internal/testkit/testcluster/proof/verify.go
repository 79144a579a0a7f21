package proof

import (
	"context"
	"fmt"
	"reflect"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// singleViews is about how many messages each node must also show on their own.
const singleViews = 8

// Verify checks the answer of each node, which includes those that own nothing, and returns the first
// that has findings. application may be empty. Nodes write their history in the background, so repeat
// the call for a while before you report its findings.
func (t *Truth) Verify(ctx context.Context, nodes []*cluster.Node, application string) (list *apitypes.MessageList, found []Finding) {
	for _, n := range nodes {
		err := testcluster.Call(ctx, n, func(ctx context.Context, c *api.Client) (err error) {
			if list, err = c.Messages(ctx, api.MessageFilter{Application: application, History: true, Limit: api.MaxMessages}); err != nil {
				return err
			}
			if found = t.Check(list); found == nil {
				found, err = compareViews(ctx, c, list.Messages)
			}
			if found != nil || err != nil {
				return err
			}
			var rows []Row
			coverage, err := EachRow(ctx, c, apitypes.DeliveryFilter{Application: application}, func(r Row) { rows = append(rows, r) })
			if err == nil {
				found = t.CheckExport(rows, coverage, list)
			}
			return err
		})
		if err != nil {
			found = append(found, Finding{Unproven, fmt.Sprintf("ask %s: %v", n.Name, err)})
		}
		if found != nil {
			break
		}
	}
	return list, found
}

// compareViews requires a finished message to look the same on its own as in a list.
func compareViews(ctx context.Context, c *api.Client, messages []apitypes.Message) (found []Finding, _ error) {
	for i, listed := range messages {
		isSampled := i%(len(messages)/singleViews+1) == 0 || listed.Outcome != apitypes.OutcomeDelivered
		if listed.ID == "" || listed.Outcome == "" || !isSampled {
			continue
		}
		single, err := c.Message(ctx, listed.ID)
		if err != nil {
			return found, err
		}
		for i := range single.Ports {
			single.Ports[i].PickedUpAs = nil // lists do not follow queues
		}
		if single.Outcome != listed.Outcome || !reflect.DeepEqual(single.Ports, listed.Ports) {
			found = append(found, Finding{FalseOutcome, fmt.Sprintf("message %s is %s with %+v in a list, but %s with %+v on its own",
				listed.ID, listed.Outcome, listed.Ports, single.Outcome, single.Ports)})
		}
	}
	return found, nil
}
