package handler

import (
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/contract/answers"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// maskMessage masks resolved secrets in the text that an adapter reports, before the text reaches
// the ledger, the history or another node. Keys, receipts and message properties stay as they are,
// because delivery depends on them.
func maskMessage(m *adapterpb.FromAdapter) {
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Ready:
		maskReady(k.Ready)
	case *adapterpb.FromAdapter_Pong:
		for _, metric := range k.Pong.GetMetrics() {
			metric.Name = mask.Data(metric.GetName()) // a masked name is invalid, so it is never published
		}
	case *adapterpb.FromAdapter_Opened:
		maskReady(k.Opened.GetReady())
	case *adapterpb.FromAdapter_EndpointState:
		maskError(k.EndpointState.GetError())
	case *adapterpb.FromAdapter_Offer:
		maskDropped(k.Offer.GetContent().GetDropped())
	case *adapterpb.FromAdapter_Content:
		maskDropped(k.Content.GetDropped())
	case *adapterpb.FromAdapter_ReadFailed:
		maskError(k.ReadFailed.GetError())
	case *adapterpb.FromAdapter_Settled:
		maskError(k.Settled.GetError())
	case *adapterpb.FromAdapter_Recalled:
		maskError(k.Recalled.GetError())
	case *adapterpb.FromAdapter_PositionSet:
		maskError(k.PositionSet.GetError())
	case *adapterpb.FromAdapter_Checkpoint:
		k.Checkpoint.Position = mask.Data(k.Checkpoint.GetPosition())
	case *adapterpb.FromAdapter_Acknowledged:
		k.Acknowledged.Receipt = maskAnswer(k.Acknowledged.GetReceipt())
	case *adapterpb.FromAdapter_Refused:
		k.Refused.Key = maskAnswer(k.Refused.GetKey())
		k.Refused.Reason = maskAnswer(k.Refused.GetReason())
	case *adapterpb.FromAdapter_Probed:
		maskError(k.Probed.GetError())
		k.Probed.Written = mask.Text(k.Probed.GetWritten())
		k.Probed.Address, k.Probed.Answer = maskAnswer(k.Probed.GetAddress()), maskAnswer(k.Probed.GetAnswer())
	case *adapterpb.FromAdapter_Sent:
		maskError(k.Sent.GetError())
		maskDropped(k.Sent.GetDropped())
		k.Sent.Replaced = mask.Text(k.Sent.GetReplaced())
		k.Sent.Written = mask.Text(k.Sent.GetWritten())
		k.Sent.Address, k.Sent.Answer = maskAnswer(k.Sent.GetAddress()), maskAnswer(k.Sent.GetAnswer())
		if r := k.Sent.GetResponse(); r != nil {
			r.Lost = mask.Text(r.GetLost())
		}
	case *adapterpb.FromAdapter_Resolved:
		maskError(k.Resolved.GetError())
		k.Resolved.Replaced = mask.Text(k.Resolved.GetReplaced())
		k.Resolved.Written = mask.Text(k.Resolved.GetWritten())
		k.Resolved.Address, k.Resolved.Answer = maskAnswer(k.Resolved.GetAddress()), maskAnswer(k.Resolved.GetAnswer())
	case *adapterpb.FromAdapter_LeftOut:
		for _, g := range k.LeftOut.GetGroups() {
			g.Reason = mask.Text(g.GetReason())
			g.Code = mask.Data(g.GetCode())
			maskEach(g.GetNames(), mask.Data)
			maskEach(g.GetAllNames(), mask.Data)
		}
	}
}

// maskAnswer also enforces the limit, because an adapter need not use an SDK.
func maskAnswer(text string) string { return answers.Limit(mask.Text(text)) }

func maskReady(r *adapterpb.Ready) {
	maskEach(r.GetInterfaces(), mask.Data)
	for _, state := range r.GetRejected() {
		maskError(state.GetError())
	}
}

func maskDropped(all []*adapterpb.Dropped) {
	for _, d := range all {
		d.Name, d.Reason = mask.Data(d.GetName()), mask.Text(d.GetReason())
	}
}

func maskError(e *adapterpb.Error) {
	if e != nil {
		e.Text = mask.Text(e.GetText())
		e.Code = mask.Data(e.GetCode())
	}
}

// maskStatus masks the text of a gRPC error, and keeps its code.
func maskStatus(err error) error {
	if s, ok := status.FromError(err); ok && mask.Text(s.Message()) != s.Message() {
		return status.Error(s.Code(), mask.Text(s.Message()))
	}
	return err
}

func maskExamination(e *adapterpb.Examination) {
	for _, s := range e.GetSteps() {
		s.Name, s.Detail, s.Problem = mask.Text(s.GetName()), mask.Text(s.GetDetail()), mask.Text(s.GetProblem())
	}
	maskEach(e.GetWarnings(), mask.Text)
	for _, item := range e.GetItems() {
		item.Name = mask.Data(item.GetName())
	}
	for _, r := range e.GetRejected() {
		r.Reason = mask.Text(r.GetReason())
		maskEach(r.GetNames(), mask.Data)
	}
}

func maskEach(texts []string, masked func(string) string) {
	for i, text := range texts {
		texts[i] = masked(text)
	}
}
