package ledgerpb

// GetSeeds returns the seeds of the message's delivery IDs, or nil if the fate predates them.
func (x *Fate) GetSeeds() (s *DeliverySeeds) {
	for b := range x.detail(seedsNumber) {
		s = decodeDetail(b, &DeliverySeeds{})
	}
	return s
}

// Of returns a port's seed, or "" if the port uses the message ID.
func (x *DeliverySeeds) Of(port string) string {
	if x == nil {
		return ""
	}
	for _, o := range x.Overrides {
		if o.Port == port {
			return o.Seed
		}
	}
	return port
}

// Set overrides a port's seed.
func (x *DeliverySeeds) Set(port, seed string) {
	for _, o := range x.Overrides {
		if o.Port == port {
			o.Seed = seed
			return
		}
	}
	x.Overrides = append(x.Overrides, &DeliverySeeds_Override{Port: port, Seed: seed})
}
