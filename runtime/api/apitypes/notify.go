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

// NotifyFailure is a channel through which an application cannot be notified.
type NotifyFailure struct {
	Application string `json:"application"`
	// Channel is mail or http.
	Channel string `json:"channel"`
	// Error describes the failure.
	Error string `json:"error"`
	// NoMailServer is true if the application has email recipients, but notify.smtp is not set.
	NoMailServer bool `json:"no_mail_server,omitempty"`
}
