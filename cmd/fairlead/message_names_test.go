package main

import (
	"net/http"
	"testing"
)

func TestResendAllAsksToUpgradeAnOlderNode(t *testing.T) {
	run := twoApplications(t, `[]`, http.StatusMethodNotAllowed)
	run("message resend --all --yes").expect(t, exitFailed, "upgrade the cluster first")
}
