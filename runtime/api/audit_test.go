package api

import (
	"strings"
	"testing"
)

// TestEveryCommandIsRecorded in package node does the same for POST routes.
func TestEveryDownloadIsRecorded(t *testing.T) {
	const byBackend, noContent = "the backend records content-read", "it has no content of messages"
	exempt := map[string]string{
		"getMessageContent": byBackend, "getMessageTestCase": byBackend, "peekQueue": byBackend, "getQueueMessage": byBackend,
		"getDeploymentFile": noContent, "previewRelease": noContent, "planRelease": noContent,
		"listEvents": noContent, "getMetrics": noContent, "getOpenAPI": noContent,
	}
	for _, route := range allRoutes() {
		mayHaveContent := route.Role != RoleViewer || len(route.Media) > 0
		if strings.HasPrefix(route.Pattern, "GET ") && mayHaveContent && eventOf(route.Route) == "" && exempt[route.ID] == "" {
			t.Errorf("%s leaves no event: set its Event, or give a reason here", route.Pattern)
		}
	}
}
