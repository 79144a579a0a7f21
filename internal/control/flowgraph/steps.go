package flowgraph

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/runtime/config"
)

const (
	// maxStepLines is the number of lines that a box has for steps.
	maxStepLines   = 4
	stepLineHeight = 15
)

// keyword matches a setting's value that is short enough for a box, and is not redacted.
var keyword = regexp.MustCompile(`^[\w.-]{1,16}$`)

// describeSteps returns a few words about each step, such as "2. split xml".
func describeSteps(steps []config.Step) (lines []string) {
	for i, s := range steps {
		line := fmt.Sprintf("%d. %s", i+1, s.Step)
		add := func(prefix string, value any) {
			if text, _ := value.(string); keyword.MatchString(text) {
				line += prefix + text
			}
		}
		add(" ", s.With["action"])
		add(" ", s.With["format"])
		add(" ", s.With["from"])
		add(" to ", s.With["to"])
		if command, _ := s.With["run"].([]any); len(command) > 0 {
			add(" ", command[0])
		}
		if s.When != "" {
			line += " (when)"
		}
		lines = append(lines, line)
	}
	return lines
}

// stepLines returns the lines about steps that fit into the node's box.
func (n *Node) stepLines() []string {
	if len(n.Steps) <= maxStepLines {
		return n.Steps
	}
	return append(slices.Clone(n.Steps[:maxStepLines-1]), fmt.Sprintf("and %d more steps", len(n.Steps)-maxStepLines+1))
}

// stepsHeight returns the height that the steps add to the node's box.
func (n *Node) stepsHeight() float64 {
	if len(n.Steps) == 0 {
		return 0
	}
	return float64(stepLineHeight*len(n.stepLines()) + 10)
}

func (b *box) writeSteps(out *strings.Builder, indent float64, border string) {
	if len(b.Steps) == 0 {
		return
	}
	fmt.Fprintf(out, `<path class="rule" d="M0 %dh%.0f" stroke="%s"/>`, boxHeight, b.w, border)
	for i, line := range b.stepLines() {
		fmt.Fprintf(out, `<text class="detail" x="%.0f" y="%d" fill="%s" font-size="11">%s</text>`,
			indent, boxHeight+1+stepLineHeight*(i+1), dimColor, escape(plaintext.Fit(line, 26)))
	}
}
