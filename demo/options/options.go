// Package options defines the demo's flags, which `fairlead demo` shares with the program that
// it runs. The demo is a separate program so that its servers are not linked into the daemon.
package options

import "github.com/spf13/pflag"

// Program is the name of the demo's program.
const Program = "fairlead-demo"

// Options are the values of the flags.
type Options struct {
	// Adapters is the directory of the adapter binaries.
	Adapters string
	Nodes    int
	// Items is the number of files. The demo adds one email for every five files.
	Items int
	// Size is the size of the largest file, in bytes.
	Size int
	// Rate is the number of files created per second.
	Rate int
	// Cause is the fault to inject: kill, stop or move.
	Cause string
	// Keep leaves the cluster and its traffic running at the end, until the demo is interrupted.
	Keep bool
	// JSON prints one object at the end instead of a report.
	JSON bool
}

// Flags registers the flags on f.
func (o *Options) Flags(f *pflag.FlagSet) {
	f.IntVar(&o.Nodes, "nodes", 3, "number of nodes")
	f.IntVar(&o.Items, "items", 500, "number of files to send; one email is added for every five files")
	f.IntVar(&o.Size, "size", 8<<20, "size of the largest file in bytes")
	f.IntVar(&o.Rate, "rate", 40, "number of files created per second")
	f.StringVar(&o.Cause, "cause", "kill", "fault to inject into the owner: kill, stop or move")
	f.BoolVar(&o.Keep, "keep", false, "keep the cluster and its traffic running after the demo, and print the console's address")
	f.BoolVar(&o.JSON, "json", false, "print only the result, as a JSON object")
	f.StringVar(&o.Adapters, "adapters", "", "directory of the adapters (default: next to this binary)")
}
