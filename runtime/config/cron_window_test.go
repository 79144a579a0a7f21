package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestACronOutsideItsWindowIsRefused(t *testing.T) {
	parse := func(cron string) error {
		_, err := ParseDeployment("a.yaml", fmt.Appendf(nil, `
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: /in}, to: [out], schedule: {cron: %q, window: "06:00-22:00"}}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: /out}}
`, cron), Facts{})
		return err
	}
	if err := parse("0 23 * * *"); err == nil || !strings.Contains(err.Error(), "never be polled") {
		t.Errorf("outside: %v", err)
	}
	if err := parse("0 21,23 * * *"); err != nil {
		t.Errorf("partly inside: %v", err)
	}
}
