package placement

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
)

// Refusal returns why the node cannot get the group, or "". The text continues a sentence
// that begins with the node's name: "is drained", "adapter ftp is missing". Refusal ignores
// the other groups on the node.
func Refusal(n Node, g Group) string {
	if why := unavailable(n); why != "" {
		return why
	}
	return ineligible(n, g)
}

// unavailable returns why the node accepts no groups at all, or "".
func unavailable(n Node) string {
	switch {
	case n.Witness:
		return "is a witness"
	case n.Draining:
		return "is drained"
	case n.Paused:
		return "is paused"
	case n.Leaving:
		return "is stopping"
	case n.Quarantined != "":
		return "is quarantined: " + n.Quarantined
	}
	return ""
}

// ineligible returns why the node must neither get nor keep the group, or "".
func ineligible(n Node, g Group) string {
	switch {
	case n.Witness:
		return "is a witness"
	case len(g.Possible) > 0 && !slices.Contains(g.Possible, n.Name):
		return "is not a possible owner"
	case g.HasAddress && n.AddressRefusal != "":
		return n.AddressRefusal
	case g.Unmet[n.Name] != "":
		return g.Unmet[n.Name]
	}
	return missingAdapter(n, g.Adapters)
}

// missingAdapter returns which needed adapter the node lacks, the first by name, or "". If a
// node has several versions of an adapter, one with an allowed checksum is enough.
func missingAdapter(n Node, needs []Need) (why string) {
	first := ""
	for _, need := range needs {
		if why != "" && need.Name >= first {
			continue
		}
		if w := need.lackedBy(n); w != "" {
			why, first = w, need.Name
		}
	}
	return why
}

func (need Need) lackedBy(n Node) string {
	var have []Adapter
	for _, a := range n.Adapters {
		unpinned := a.NeedsPin && len(need.SHA256) == 0
		if a.Name != need.Name || unpinned {
			continue
		}
		if need.System != "" && need.System != string(localpath.ForOS(a.OS)) {
			return fmt.Sprintf("cannot use the %s paths of the %s endpoints", need.System, need.Name)
		}
		if len(need.SHA256) == 0 || slices.ContainsFunc(need.SHA256, func(sum string) bool { return strings.EqualFold(sum, a.SHA256) }) {
			return ""
		}
		have = append(have, a)
	}
	if len(have) == 0 {
		return fmt.Sprintf("adapter %s is missing", need.Name)
	}
	sums := make([]string, len(need.SHA256))
	for i, sum := range need.SHA256 {
		sums[i] = short(sum)
	}
	slices.Sort(sums)
	if len(have) > 1 {
		return fmt.Sprintf("adapter %s has no version with the required checksum %s", need.Name, strings.Join(sums, " or "))
	}
	a := have[0]
	name := strings.TrimSpace(a.Name + " " + a.Version)
	if a.SHA256 == "" {
		return fmt.Sprintf("adapter %s has no checksum, but the deployment requires %s", name, strings.Join(sums, " or "))
	}
	return fmt.Sprintf("adapter %s has checksum %s, but the deployment requires %s", name, short(a.SHA256), strings.Join(sums, " or "))
}

// short returns the first digits of a checksum, enough to distinguish two.
func short(sum string) string { return strings.ToLower(sum[:min(len(sum), 8)]) }
