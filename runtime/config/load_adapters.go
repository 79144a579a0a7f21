package config

import "github.com/fairlead-io/fairlead/internal/contract/builtin"

// loadUsedAdapters loads the adapters that the file names, and those that may provide its steps.
func (c *deploymentCheck) loadUsedAdapters() error {
	named := map[string]bool{}
	hasSteps := false
	for _, name := range c.names("adapters") {
		named[name] = true
	}
	for _, section := range []string{"receive_locations", "send_ports"} {
		for _, endpoint := range c.names(section) {
			named[c.text(section, endpoint, "adapter")] = true
			for _, key := range stepKeys {
				hasSteps = hasSteps || c.lookup(keyPath{section, endpoint, key}) != nil
			}
		}
	}
	delete(named, "") // the schema reports it
	err := c.loadAdapters(func(name, path string) bool {
		return named[name] || hasSteps && builtin.MayHaveSteps(name, path)
	})
	if err != nil || c.facts.Partial {
		return err
	}
	for name := range named {
		if _, found := c.facts.Adapters[name]; !found {
			return c.loadAllAdapters() // the error lists them
		}
	}
	return nil
}

func (c *deploymentCheck) loadAllAdapters() error {
	err := c.loadAdapters(func(string, string) bool { return true })
	c.facts.Load = nil // nothing is left to load
	return err
}

func (c *deploymentCheck) loadAdapters(wanted func(name, path string) bool) error {
	if c.facts.Load == nil {
		return nil
	}
	loaded, err := c.facts.Load(wanted)
	if err != nil {
		return err
	}
	c.facts.Adapters = loaded
	c.providers = nil
	return nil
}

// reportFailure adds an error and returns true if an adapter is installed, but does not start.
func (c *deploymentCheck) reportFailure(p keyPath, adapter string) bool {
	err := c.facts.Failures[adapter]
	if err != nil {
		c.errorf(p, "fix that, and restart the node if it is running", "adapter %s is installed, but does not start: %v", quoted(adapter), err)
	}
	return err != nil
}
