package manual

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

const (
	// A word of a heading or of the page's title counts as several of the text.
	headingWeight, titleWeight = 4, 3
	// codeWeight is low, because examples repeat the same keys everywhere.
	codeWeight = 0.25
	// backgroundWeight lowers pages that mention every feature, or that only developers read.
	backgroundWeight = 0.65

	maxResults    = 20
	excerptLength = 240
)

var backgroundTopics = []string{
	Home, "changelog", "contributing", "architecture", "protocol", "vulnerabilities", "writing-an-adapter",
	"reference/api", "reference/cli", "reference/tested", "reference/biztalk-adapters",
}

// Result is the best section of a page.
type Result struct {
	// Target is the topic with the section's anchor.
	Target string
	Title  string
	// Heading is empty for a page's introduction.
	Heading, Excerpt string
}

// index ranks sections, and also whole pages, so that a page about a subject beats a passing mention.
type index struct {
	pages []*Page
	// entries has the sections of all pages, by their number in bySection.
	entries           []entry
	byPage, bySection corpus
}

type entry struct {
	page    int
	section *section
}

func newIndex(pages []*Page) *index {
	x := &index{pages: pages}
	known := stemmer{}
	keywords := readKeywords()
	for number, page := range pages {
		var whole bag
		title := known.stems(page.Title)
		whole.add(title, titleWeight)
		for i := range page.sections {
			s := &page.sections[i]
			var own bag
			own.add(title, titleWeight)
			add := func(stems []string, weight float64) {
				own.add(stems, weight)
				whole.add(stems, weight)
			}
			for _, phrase := range append([]string{s.heading}, keywords[page.target(s)]...) {
				stems := known.stems(phrase)
				add(stems, headingWeight)
				add(pairs(stems), headingWeight)
			}
			text := strings.Join(s.lines, "\n")
			add(known.stems(s.code), codeWeight)
			add(known.stems(text), 1)
			add(flagPattern.FindAllString(text+"\n"+s.code, -1), 1)
			x.bySection.add(own)
			x.entries = append(x.entries, entry{number, s})
		}
		x.byPage.add(whole)
	}
	return x
}

// Search returns the pages that best match some words or a question, best first.
func (m *Manual) Search(query string) []Result {
	x := m.index()
	known := stemmer{}
	terms := x.byPage.correct(known.terms(query))
	scores := x.scores(terms)
	bestFirst := func(a, b int) int { return cmp.Or(cmp.Compare(scores[b], scores[a]), cmp.Compare(a, b)) }
	var results []Result
	listed := map[int]bool{}
	for _, i := range slices.SortedFunc(maps.Keys(scores), bestFirst) {
		e := x.entries[i]
		if listed[e.page] || len(results) == maxResults {
			continue
		}
		listed[e.page] = true
		page := x.pages[e.page]
		r := Result{Target: page.target(e.section), Title: page.Title, Excerpt: x.excerpt(x.firstWithText(i), terms, known)}
		if e.section.level > 1 {
			r.Heading = e.section.heading
		}
		results = append(results, r)
	}
	return results
}

// scores returns the score of each entry that has one of the terms.
func (x *index) scores(terms map[string]float64) map[int]float64 {
	scores := x.bySection.scores(terms)
	ofPages := x.byPage.scores(terms)
	for i, own := range scores {
		page := x.entries[i].page
		scores[i] = (own + ofPages[page]) * x.pages[page].weight()
	}
	return scores
}

// target returns the topic, with the section's anchor unless it is the introduction.
func (p *Page) target(s *section) string {
	if s.level == 1 {
		return p.Topic
	}
	return p.Topic + "#" + s.anchor
}

func (p *Page) weight() float64 {
	folder, _, _ := strings.Cut(p.Topic, "/")
	if slices.Contains(backgroundTopics, p.Topic) || slices.Contains(backgroundTopics, folder) {
		return backgroundWeight
	}
	return 1
}

// firstWithText skips a heading that only introduces subsections or an example.
func (x *index) firstWithText(i int) *section {
	for len(x.entries[i].section.lines) == 0 && i+1 < len(x.entries) && x.entries[i+1].page == x.entries[i].page {
		i++
	}
	return x.entries[i].section
}

// excerpt returns the start of the line that has the rarest of the terms.
func (x *index) excerpt(s *section, terms map[string]float64, known stemmer) string {
	best, bestScore := "", -1.0
	for _, line := range s.lines {
		score := 0.0
		for _, stem := range slices.Compact(slices.Sorted(slices.Values(known.stems(line)))) {
			score += terms[stem] * x.bySection.rarity(stem)
		}
		for _, flag := range flagPattern.FindAllString(line, -1) {
			score += terms[flag] * x.bySection.rarity(flag)
		}
		if score > bestScore {
			best, bestScore = line, score
		}
	}
	runes := []rune(best)
	if len(runes) > excerptLength {
		return string(runes[:excerptLength]) + "…"
	}
	return best
}
