package config

import "testing"

func TestBatchesStayInOrderUnlessEveryFeederIgnoresRecords(t *testing.T) {
	for second, want := range map[string]bool{"keep": false, "ignore": true} {
		d, err := ParseDeployment("app.yaml", []byte(`
receive_locations:
  a: {adapter: file, endpoint: {directory: /a}, to: [out], record_order: ignore}
  b: {adapter: file, endpoint: {directory: /b}, to: [out], record_order: `+second+`}
send_ports:
  out: {adapter: file, endpoint: {directory: /out}, batch: {format: lines, max_age: 1m}}
`), Facts{})
		if err != nil {
			t.Fatal(err)
		}
		if got := d.ReceiveLocations["out-batches"].IgnoresRecords(); got != want {
			t.Errorf("with %s, the batches ignore records: %v, want %v", second, got, want)
		}
	}
}
