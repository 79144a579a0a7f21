package web

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

type adaptersView struct {
	Versions []apitypes.AdapterVersion
	Alerts   []alert
}

func adaptersPage(r *request) (string, any, error) {
	versions, err := required(r, api.AdapterVersionLister.AdapterVersions)
	if err != nil {
		return "", nil, err
	}
	missing := slices.DeleteFunc(slices.Clone(r.status.Attention), func(a api.Attention) bool { return a.Type != "adapter-missing" })
	return "Adapters", adaptersView{Versions: versions, Alerts: r.alerts(missing)}, nil
}
