package processes

// Debug selects an adapter whose processes a debugger may stop. The zero value selects none.
type Debug struct {
	Adapter string
	// Started, if not nil, is called with each process that runs the adapter's endpoints or steps.
	// Calls may be concurrent.
	Started func(Debuggee)
}

// Debuggee is a process that a debugger can attach to.
type Debuggee struct {
	PID int
	// Path is the adapter's file.
	Path string
	Host string
	// Runs is "endpoints" or "steps".
	Runs string
}

func (d Debug) covers(adapter string) bool { return d.Adapter != "" && d.Adapter == adapter }

func (d Debug) announce(adapter string, process Debuggee) {
	if d.covers(adapter) && d.Started != nil {
		d.Started(process)
	}
}
