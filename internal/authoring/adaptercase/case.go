// Package adaptercase builds sdk/adaptertest cases from a YAML file, so that adapters in any
// language can be tested. The file describes the system that the adapter connects to, how to
// create items there, and how to see what has arrived.
//
// Each check gets its own sandbox: an empty directory, a loopback port, and an instance of the
// server named in the file. All of it is cleaned up when the check ends.
//
// A [StepCase] does the same for sdk/steptest.
package adaptercase

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// Case is a case file for `fairlead adapter test`. In endpoint properties, ${DIR} expands to the
// check's directory and ${PORT} to its port. Commands are run by sh in that directory, with DIR
// and PORT in their environment.
type Case struct {
	// Server is a command that runs for the duration of a check. If it mentions PORT, it must
	// listen on that port. Ready, if set, is retried until it succeeds.
	Server string `yaml:"server"`
	Ready  string `yaml:"ready"`
	// Timeout limits each individual wait.
	Timeout duration `yaml:"timeout"`

	Receive *Source `yaml:"receive"`
	Send    *Sink   `yaml:"send"`
}

// Source describes the system that a receive location reads from. Its fields correspond to those
// of adaptertest.SourceCase and SourceFixture.
type Source struct {
	Endpoint map[string]any `yaml:"endpoint"`
	// Folder is a subdirectory of the check's directory whose files are the items. With it, the
	// commands below are optional.
	Folder string `yaml:"folder"`
	// Put atomically creates the item NAME with the content of FILE. Replace does the same for
	// an existing name. Remaining prints the names of the items at the source, one per line.
	Put       string `yaml:"put"`
	Replace   string `yaml:"replace"`
	Remaining string `yaml:"remaining"`
	// Content extracts and prints the original bytes from the delivered FILE, if the adapter
	// wraps them.
	Content string `yaml:"content"`
	// Down makes the source unreachable, and Up restores it. By default, the server is stopped
	// or the folder is moved away.
	Down string `yaml:"down"`
	Up   string `yaml:"up"`

	NameProperty   string   `yaml:"name_property"`
	Names          []string `yaml:"names"`
	Sizes          []int    `yaml:"sizes"`
	ListingSize    int      `yaml:"listing_size"`
	EstimatedSizes bool     `yaml:"estimated_sizes"`
	Kept           bool     `yaml:"kept"`
	Recalls        bool     `yaml:"recalls"`
	Stored         bool     `yaml:"stored"`
	Ordered        bool     `yaml:"ordered"`
	PollEvery      duration `yaml:"poll_every"`
	MaxInFlight    int      `yaml:"max_in_flight"`
}

// Sink describes the system that a send port writes to. Its fields correspond to those of
// adaptertest.SinkCase and SinkFixture.
type Sink struct {
	Endpoint map[string]any `yaml:"endpoint"`
	Folder   string         `yaml:"folder"`
	// Received copies each message that has arrived to a file in the directory OUT. Take removes
	// the messages, as a consumer would.
	Received string `yaml:"received"`
	Take     string `yaml:"take"`
	// Left prints the names of anything other than messages, such as temporary files.
	Left string `yaml:"left"`
	// SameName overrides endpoint properties so that all messages get the same name.
	SameName map[string]any `yaml:"same_name"`
	Down     string         `yaml:"down"`
	Up       string         `yaml:"up"`

	Deduplicates bool              `yaml:"deduplicates"`
	DeliveryIDs  bool              `yaml:"delivery_ids"`
	Probes       bool              `yaml:"probes"`
	Context      map[string]string `yaml:"context"`
	Sizes        []int             `yaml:"sizes"`
	MaxInFlight  int               `yaml:"max_in_flight"`
}

// duration uses the syntax of deployment files, such as 30s.
type duration time.Duration

// UnmarshalYAML implements yaml.Unmarshaler.
func (d *duration) UnmarshalYAML(n *yaml.Node) error {
	v, err := time.ParseDuration(n.Value)
	if err != nil || v <= 0 {
		return fmt.Errorf("line %d: %q is not a positive duration such as 30s", n.Line, n.Value)
	}
	*d = duration(v)
	return nil
}

// Load reads a case file. Errors include the path and, for syntax errors, the line number.
func Load(path string) (*Case, error) {
	c := &Case{}
	if err := decodeFile(path, c); err != nil {
		return nil, err
	}
	if err := c.problems(); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}

func decodeFile(path string, into any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	d := yaml.NewDecoder(bytes.NewReader(data))
	d.KnownFields(true)
	if err := d.Decode(into); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

const maxListingSize = 100_000

func (c *Case) problems() error {
	var all []error
	need := func(ok bool, text string) {
		if !ok {
			all = append(all, errors.New(text))
		}
	}
	need(c.Receive != nil || c.Send != nil, "the case needs `receive`, `send` or both")
	if s := c.Receive; s != nil {
		need(s.ListingSize >= 0 && s.ListingSize <= maxListingSize, fmt.Sprintf("receive: `listing_size` must be between 1 and %d", maxListingSize))
		need((s.Down == "") == (s.Up == ""), "receive: `down` and `up` must be set together")
	}
	if s := c.Send; s != nil {
		need(s.Folder != "" || s.Received != "", "send needs `folder`, or the command `received`")
		need((s.Down == "") == (s.Up == ""), "send: `down` and `up` must be set together")
	}
	return errors.Join(all...)
}

// ValidateFor returns an error if the case cannot create the items that the binary's checks need.
func (c *Case) ValidateFor(b handler.Binary) error {
	s := c.Receive
	if s == nil || b.Listens() {
		return nil
	}
	if s.Folder == "" && (s.Put == "" || s.Remaining == "") {
		return errors.New("receive needs `folder`, or the commands `put` and `remaining`")
	}
	return nil
}

// folderListingSize is the default listing size if items can be created without running a command.
// It exceeds the page size of object stores.
const folderListingSize = 1010

// listenerCheck replaces the checks of a source, which expect it to keep its items.
var listenerCheck = adaptertest.NewCheck("listens for requests", "", func(t testing.TB) {
	t.Skip("not tested: a case file cannot describe a listener's senders; call adaptertest.Listener in a Go test")
})

// Checks returns the receive and send checks that test the binary against this case.
func (c *Case) Checks(b handler.Binary) (receive, send []adaptertest.Check) {
	start := launcher(b)
	if s := c.Receive; s != nil && b.Listens() {
		receive = []adaptertest.Check{listenerCheck}
	} else if s != nil {
		sc := adaptertest.SourceCase{
			Launch: start, New: c.source, NameProperty: s.NameProperty, Names: s.Names, Sizes: s.Sizes, ListingSize: s.ListingSize,
			EstimatedSizes: s.EstimatedSizes, Kept: s.Kept, Recalls: s.Recalls, Stored: s.Stored, Ordered: s.Ordered,
			PollEvery: time.Duration(s.PollEvery), MaxInFlight: s.MaxInFlight, Timeout: time.Duration(c.Timeout),
		}
		if s.ListingSize == 0 && s.Put == "" {
			sc.ListingSize = folderListingSize
		}
		if s.Content != "" {
			sc.Content = c.content
		}
		receive = adaptertest.SourceChecks(sc)
	}
	if s := c.Send; s != nil {
		send = adaptertest.SinkChecks(adaptertest.SinkCase{
			Launch: start, New: c.sink, Deduplicates: s.Deduplicates, DeliveryIDs: s.DeliveryIDs, Probes: s.Probes, Context: s.Context,
			Sizes: s.Sizes, MaxInFlight: s.MaxInFlight, Timeout: time.Duration(c.Timeout),
		})
	}
	return receive, send
}
