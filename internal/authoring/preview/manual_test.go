package preview

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestManualSelectsTheChangesThatApply(t *testing.T) {
	const (
		folder   = "adapter: file, endpoint: {directory: /in}"
		read     = "{step: convert, with: {from: hl7, to: json}}"
		edit     = folder + ", steps: [" + read + ", {step: transform, with: {program: .}}, {step: convert, with: {from: json, to: hl7}}]"
		csv      = folder + ", steps: [{step: convert, with: {from: csv, to: json, fields: [{name: id}]}}]"
		versions = "Versions of a record"
	)
	fifth, sixth := Release{0, 5}, Release{0, 6}
	for _, c := range []struct {
		from     Release
		location string
		want     []string
	}{
		{fifth, folder, []string{versions}},
		{fifth, folder + ", ordered: false, delivery: exactly-once", []string{versions}},
		{fifth, folder + ", ordered: true", nil},
		{fifth, folder + ", delivery: at-least-once", []string{"`delivery: at-least-once`", versions}},
		{fifth, folder + ", delivery: at-least-once, max_in_flight: 4", []string{versions}},
		{fifth, `adapter: queue, endpoint: {broker: "embedded:", queue: a}`, []string{"Versions in a queue", "JetStream locations", "Backlogs", "Suspended broker messages"}},
		{fifth, `adapter: queue, endpoint: {broker: "kafka://a", topic: a}`, []string{"Replays", "AMQP and Kafka locations", "Backlogs", "Suspended broker messages", versions}},
		{fifth, csv, []string{versions}},
		{fifth, edit, []string{"Mappings", "Reading EDI and HL7", versions}},
		{sixth, folder, nil},
		{sixth, csv, []string{"Empty CSV files"}},
		{sixth, edit, []string{"Mappings", "Writing X12 and HL7", "Overwritten EDI and HL7 values"}},
		{sixth, folder + ", steps: [" + read + "]", nil},
	} {
		file := fmt.Sprintf("receive_locations: {in: {%s, to: [out]}}\nsend_ports: {out: {adapter: file, endpoint: {directory: /out}}}", c.location)
		d, err := config.ParseDeployment("app.yaml", []byte(file), config.Facts{})
		if err != nil {
			t.Fatal(err)
		}
		changes, err := Changes(fairlead.BehaviorChanges, d, nil, c.from)
		var got []string
		for _, change := range changes {
			got = append(got, change.Subject)
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("from %s with %s: got %q, %v, want %q", c.from, c.location, got, err, c.want)
		}
	}
}

var (
	// advice matches a sentence that recommends a setting, or says that one brings back a behavior.
	advice = regexp.MustCompile("(?i)\\b(set|setting|add|use)( [a-z']+){0,2} `|`[a-z ]* (restores|keeps|prevents|turns)\\b|" +
		`\bto (keep|restore)\b|\b(old|earlier|previous) (result|behavior|value|default)`)
	settingName = regexp.MustCompile("`([a-z_.]+)(?:: [^`]+)?`")
	sentenceEnd = regexp.MustCompile(`\. |\||\n`)
)

// unversionedAdvice returns the sentences that recommend a setting that the table of defaults lacks.
func unversionedAdvice(t *testing.T, text string) (sentences []string) {
	t.Helper()
	table, err := os.ReadFile("../../../docs/reference/defaults.md")
	if err != nil {
		t.Fatal(err)
	}
	isUnversioned := func(match []string) bool {
		inSecondColumn := regexp.MustCompile("(?m)^\\|[^|]+\\| `" + regexp.QuoteMeta(match[1]) + "` ")
		return match[1] != "defaults" && !inSecondColumn.Match(table)
	}
	for _, sentence := range sentenceEnd.Split(link.ReplaceAllString(text, "$1"), -1) {
		if advice.MatchString(sentence) && slices.ContainsFunc(settingName.FindAllStringSubmatch(sentence, -1), isUnversioned) {
			sentences = append(sentences, sentence)
		}
	}
	return sentences
}

func TestNewChangesNeedNoSettingOutsideTheDefaults(t *testing.T) {
	newer, _, found := strings.Cut(fairlead.BehaviorChanges, "\n## 0.6.0")
	if !found {
		t.Fatal("compatibility.md has no section for 0.6.0, the last release before this rule")
	}
	for _, sentence := range unversionedAdvice(t, newer) {
		t.Errorf("compatibility.md says %q; keep the old result, and change that setting in the next version of the defaults", sentence)
	}
}

func TestAdviceToKeepAResultIsRecognized(t *testing.T) {
	for text, want := range map[string]int{
		"It is higher. Set `max_in_flight: 16` to keep the old value.":             1,
		"If the receiver expects UTF-8, set [`output_encoding: utf-8`](steps.md).": 1,
		"If it is rewritten often, set a shorter `stable_for`.":                    1,
		"`record_order: ignore` turns this off.":                                   1,
		"For the old result, write `on_empty: keep`.":                              1,
		"`settle_after: call` restores the earlier behavior.":                      0,
		"A port with `in_doubt: suspend` raises an alert.":                         0,
	} {
		if got := unversionedAdvice(t, text); len(got) != want {
			t.Errorf("%s: got %q, want %d sentences", text, got, want)
		}
	}
}
