package apitypes

// NotifyResult is the outcome of a test notification on one channel.
type NotifyResult struct {
	// Node is the node that sent the notification.
	Node string `json:"node"`
	// Channel is mail or http.
	Channel string `json:"channel"`
	// Error is empty if the server accepted the notification.
	Error string `json:"error,omitempty"`
}
