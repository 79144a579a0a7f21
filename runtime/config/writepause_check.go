package config

import "time"

// defaultWritePause is the only max_write_pause that closed files skip with the defaults of 0.7.
const defaultWritePause = 30 * time.Second

// checkWritePauses warns about a max_write_pause that the file adapter skips for closed files.
// It must precede applyDefaults, after which a written value looks like a default.
func (c *deploymentCheck) checkWritePauses() {
	if c.hasDefaultsOf("0.8") {
		return
	}
	for _, name := range c.names("receive_locations") {
		endpoint, _ := c.section("receive_locations", name)["endpoint"].(map[string]any)
		if c.text("receive_locations", name, "adapter") != "file" || endpoint["stable_for"] != nil || endpoint["closed_skips_pause"] != nil {
			continue
		}
		written, _ := endpoint["max_write_pause"].(string)
		pause, _ := time.ParseDuration(written)
		at := keyPath{"receive_locations", name, "endpoint", "max_write_pause"}
		const remedy = `use defaults: "0.8" to make every file wait`
		switch {
		case pause == defaultWritePause:
			c.warnf(at, remedy, "30s counts as the default, so a closed file is picked up after 2s even if its writer reopens it later")
		case pause > 0 && !c.hasDefaultsOf("0.7"):
			c.warnf(at, remedy, "with these defaults, a closed file is picked up after 2s even if its writer reopens it later")
		}
	}
}
