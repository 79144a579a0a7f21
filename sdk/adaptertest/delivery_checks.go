package adaptertest

// separatesDeliveries sends one message through two processes. The contents differ, as they do when
// one port has steps.
func (c *sinkCheck) separatesDeliveries() {
	first := c.start()
	if c.f.SameName != nil {
		c.f.Properties = c.f.SameName
	}
	second := c.start()
	a, b := c.twoDeliveries()
	if first.Stages(port) && second.Stages(port) {
		receiptA := c.stage(first, a)
		receiptB := c.stage(second, b)
		c.publish(first, a, receiptA, false)
		c.release(first, receiptA)
		c.publish(second, b, receiptB, false)
		c.release(second, receiptB)
		c.arrived(a, b)
		if c.f.Take == nil {
			c.t.Log(notTested + "sends without staging, because the fixture has no Take")
			return
		}
		c.f.Take(c.t) // frees the name
		a, b = c.twoDeliveries()
	}
	c.send(first, a)
	if c.Probes {
		c.probe(first, "for the first delivery", a, true)
		c.probe(second, "for the second delivery, before its send", b, false)
	}
	c.send(second, b)
	c.arrived(a, b)
}

// twoDeliveries returns two deliveries of a new message. The second is marked as attempted, so that
// the adapter looks for leftovers to remove.
func (c *sinkCheck) twoDeliveries() (a, b Message) {
	m := c.newMessage(0)
	newDelivery := func(size int) Message {
		d := c.newMessage(size)
		d.DeliveryID = d.ID
		d.ID = m.ID
		d.Context = m.Context
		return d
	}
	a = newDelivery(1000)
	b = newDelivery(1001)
	b.Attempted = true
	return a, b
}
