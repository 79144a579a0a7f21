package main

import (
	"os/exec"
	"testing"
)

func TestATestBinaryLeadsItsSessionAndGetsSignals(t *testing.T) {
	// The sixth field of stat is the session.
	const script = `set -- $(cat /proc/$$/stat); [ "$6" = $$ ] || exit 1
trap 'exit 0' TERM
kill -TERM $PPID
for i in $(seq 600); do sleep 0.1; done
exit 2`
	must(t, runInSession(exec.Command("sh", "-c", script)))
}
