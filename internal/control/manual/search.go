package manual

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"

	"github.com/kljensen/snowball/english"
)

// Sections are ranked with BM25. A word of the heading or of the page's title counts as several of the text.
const (
	saturation, lengthEffect   = 1.2, 0.6
	headingWeight, titleWeight = 4, 3
	// codeWeight is low, because examples repeat the same keys everywhere.
	codeWeight = 0.25
	// backgroundWeight lowers pages that mention every feature, or that only contributors read.
	backgroundWeight = 0.6

	maxQueryWords = 32
	maxResults    = 20
	excerptLength = 240
)

var backgroundTopics = []string{Home, "changelog", "contributing", "architecture", "protocol", "reference/api", "reference/cli", "reference/tested"}

// Result is the best section of a page.
type Result struct {
	// Target is the topic with the section's anchor.
	Target string
	Title  string
	// Heading is empty for a page's introduction.
	Heading, Excerpt string
}

type index struct {
	entries []entry
	// postings has the entries that contain a stem.
	postings   map[string][]posting
	meanLength float64
}

type entry struct {
	page    *Page
	section *section
	length  float64
}

type posting struct {
	entry int
	count float64
}

// stemmer remembers the stems of words, because a few thousand make up the whole manual.
type stemmer map[string]string

// stems returns the stem of each word that has a meaning. A name such as max_in_flight is several words.
func (s stemmer) stems(text string) []string {
	var stems []string
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for word := range strings.FieldsFuncSeq(strings.ToLower(text), isSeparator) {
		if english.IsStopWord(word) {
			continue
		}
		if s[word] == "" {
			s[word] = english.Stem(word, true)
		}
		stems = append(stems, s[word])
	}
	return stems
}

func newIndex(pages []*Page) *index {
	x := &index{postings: map[string][]posting{}}
	known := stemmer{}
	for _, page := range pages {
		for i := range page.sections {
			s := &page.sections[i]
			counts := map[string]float64{}
			count := func(text string, weight float64) float64 {
				stems := known.stems(text)
				for _, stem := range stems {
					counts[stem] += weight
				}
				return float64(len(stems))
			}
			count(page.Title, titleWeight)
			count(s.heading, headingWeight)
			count(s.code, codeWeight)
			length := count(strings.Join(s.lines, "\n"), 1)
			for stem, n := range counts {
				x.postings[stem] = append(x.postings[stem], posting{len(x.entries), n})
			}
			x.entries = append(x.entries, entry{page, s, length})
			x.meanLength += length
		}
	}
	x.meanLength /= float64(len(x.entries))
	return x
}

// Search returns the pages that best match some words or a question, best first.
func (m *Manual) Search(query string) []Result {
	x := m.index()
	known := stemmer{}
	stems := known.stems(query)
	stems = slices.Compact(slices.Sorted(slices.Values(stems[:min(len(stems), maxQueryWords)])))
	scores := x.score(stems)
	bestFirst := func(a, b int) int { return cmp.Or(cmp.Compare(scores[b], scores[a]), cmp.Compare(a, b)) }
	var results []Result
	listed := map[*Page]bool{}
	for _, i := range slices.SortedFunc(maps.Keys(scores), bestFirst) {
		e := x.entries[i]
		if listed[e.page] || len(results) == maxResults {
			continue
		}
		listed[e.page] = true
		r := Result{Target: e.page.Topic, Title: e.page.Title, Excerpt: x.excerpt(e.section, stems, known)}
		if e.section.level > 1 {
			r.Target += "#" + e.section.anchor
			r.Heading = e.section.heading
		}
		results = append(results, r)
	}
	return results
}

// score returns the score of each entry that has one of the stems.
func (x *index) score(stems []string) map[int]float64 {
	scores := map[int]float64{}
	for _, stem := range stems {
		rarity := x.rarity(stem)
		for _, p := range x.postings[stem] {
			e := x.entries[p.entry]
			damping := saturation * (1 - lengthEffect + lengthEffect*e.length/x.meanLength)
			scores[p.entry] += e.page.weight() * rarity * p.count / (p.count + damping)
		}
	}
	return scores
}

func (x *index) rarity(stem string) float64 {
	return math.Log(1 + float64(len(x.entries))/float64(1+len(x.postings[stem])))
}

func (p *Page) weight() float64 {
	folder, _, _ := strings.Cut(p.Topic, "/")
	if slices.Contains(backgroundTopics, p.Topic) || slices.Contains(backgroundTopics, folder) {
		return backgroundWeight
	}
	return 1
}

// excerpt returns the start of the line that has the rarest of the stems.
func (x *index) excerpt(s *section, stems []string, known stemmer) string {
	best, bestScore := "", -1.0
	for _, line := range s.lines {
		inLine := known.stems(line)
		score := 0.0
		for _, stem := range stems {
			if slices.Contains(inLine, stem) {
				score += x.rarity(stem)
			}
		}
		if score > bestScore {
			best, bestScore = line, score
		}
	}
	runes := []rune(strings.Join(strings.Fields(best), " "))
	if len(runes) > excerptLength {
		return string(runes[:excerptLength]) + "…"
	}
	return string(runes)
}
