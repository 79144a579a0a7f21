package apitypes

// Health is the response of GET /healthz, GET /readyz and GET /readyz/hosts/{name}.
type Health struct {
	// Status is "ok" for /healthz, and otherwise "ready".
	Status string `json:"status"`
}
