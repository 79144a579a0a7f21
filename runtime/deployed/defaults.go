package deployed

import (
	"bytes"
	"maps"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// adapterDefaults caches the latest result of [Version.WithAdapterDefaults].
type adapterDefaults struct {
	mu       sync.Mutex
	adapters map[string]config.AdapterFacts
	result   *config.Deployment
}

// WithAdapterDefaults returns [config.Deployment.WithAdapterDefaults], which all groups share, because
// it reads the whole deployment. Neither the argument nor the result may be modified afterwards.
func (v *Version) WithAdapterDefaults(adapters map[string]config.AdapterFacts) *config.Deployment {
	c := &v.adapterDefaults
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.result == nil || !maps.EqualFunc(c.adapters, adapters, sameSchemas) {
		c.adapters = adapters
		c.result = v.Deployment.WithAdapterDefaults(adapters)
	}
	return c.result
}

func sameSchemas(a, b config.AdapterFacts) bool {
	return bytes.Equal(a.ReceiveSchema, b.ReceiveSchema) && bytes.Equal(a.SendSchema, b.SendSchema)
}
