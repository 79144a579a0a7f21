package web

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// contentView describes content that was received, sent or responded.
type contentView struct {
	apitypes.Checksum

	Label, Show string
	// URL is empty unless the user may read the content.
	URL string
	// Unchanged means that a port was sent what was received.
	Unchanged bool
}

// deliveryView is what became of a message at one port.
type deliveryView struct {
	health.AtPort

	Sent []receiptView
}

type receiptView struct {
	apitypes.DeliveryReceipt

	DeploymentPage string
	// Proof is Evidence in plain words.
	Proof    string
	Contents []contentView
}

var proofs = map[string]string{
	apitypes.EvidenceAnswered: "The destination confirmed the send.",
	apitypes.EvidenceProbed:   "The send was interrupted. A later check at the destination found or completed it.",
	apitypes.EvidenceInferred: "Inferred: the message was not seen at the destination, but a marker shows that a consumer took it.",
}

// contentsOf describes a body and its attachments. query selects them in the API, and is nil if the user
// may not read them.
func contentsOf(id string, parts []apitypes.Checksum, showBody string, query url.Values) (all []contentView) {
	for i, sum := range parts {
		v := contentView{Checksum: sum, Label: "Size", Show: showBody}
		if i > 0 {
			v.Label = fmt.Sprintf("Part %d", i)
			v.Show = fmt.Sprintf("Show part %d", i)
		}
		if query != nil {
			query.Set("part", strconv.Itoa(i))
			v.URL = apiPath("getMessageContent", id) + "?" + query.Encode()
		}
		all = append(all, v)
	}
	return all
}

func inputsOf(m *api.Message, readable bool) []contentView {
	parts := m.Parts
	if len(parts) == 0 {
		parts = []apitypes.Checksum{{Size: m.Size}}
	}
	var query url.Values
	if readable {
		query = url.Values{}
	}
	return contentsOf(m.ID, parts, "Show content", query)
}

func deliveriesOf(m *api.Message, readable bool) (all []deliveryView) {
	for _, p := range health.OfPorts(m) {
		d := deliveryView{AtPort: p}
		for i, receipt := range p.Receipts {
			var query url.Values
			if readable {
				query = url.Values{"port": {p.Port}, "receipt": {strconv.Itoa(i + 1)}}
			}
			d.Sent = append(d.Sent, receiptView{
				DeliveryReceipt: receipt, Proof: proofs[receipt.Evidence], Contents: outputsOf(m, &receipt, query),
				DeploymentPage: fmt.Sprintf("/deployments?application=%s&of=%d#v%[2]d", url.QueryEscape(appname.Of(p.Port)), receipt.Deployment),
			})
		}
		all = append(all, d)
	}
	return all
}

func outputsOf(m *api.Message, receipt *apitypes.DeliveryReceipt, query url.Values) []contentView {
	all := contentsOf(m.ID, receipt.Parts, "Show what was sent", query)
	for i := range all {
		all[i].Unchanged = all[i].SHA256 != "" && slices.Contains(m.Parts, all[i].Checksum)
	}
	if receipt.Response == nil {
		return all
	}
	if query != nil {
		query.Set("response", "true")
	}
	response := contentsOf(m.ID, []apitypes.Checksum{*receipt.Response}, "Show the response", query)[0]
	response.Label = "Response"
	return append(all, response)
}
