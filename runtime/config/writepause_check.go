package config

import "time"

// defaultWritePause is the max_write_pause of the defaults line, which the file adapter skips for closed files.
const defaultWritePause = 30 * time.Second

// checkWritePauses warns about a max_write_pause that the file adapter would mistake for the default.
// It must precede applyDefaults, after which the two look the same.
func (c *deploymentCheck) checkWritePauses() {
	for _, name := range c.names("receive_locations") {
		endpoint, _ := c.section("receive_locations", name)["endpoint"].(map[string]any)
		if c.text("receive_locations", name, "adapter") != "file" || endpoint["stable_for"] != nil {
			continue
		}
		written, _ := endpoint["max_write_pause"].(string)
		if pause, _ := time.ParseDuration(written); pause == defaultWritePause {
			at := keyPath{"receive_locations", name, "endpoint", "max_write_pause"}
			c.warnf(at, "use another value, such as 31s, to make every file wait",
				"30s counts as the default, so a closed file is picked up after 2s even if its writer reopens it later")
		}
	}
}
