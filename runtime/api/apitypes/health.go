package apitypes

// Health is the response of GET /healthz and GET /readyz.
type Health struct {
	// Status is "ok" or "ready", respectively.
	Status string `json:"status"`
}
