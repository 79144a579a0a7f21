package manual

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/spelling"
)

// The parameters of BM25.
const saturation, lengthEffect = 1.2, 0.6

// Shorter words are too often one letter away from an unrelated one, and longer ones are not words.
const minCorrected, maxCorrected = 4, 24

// corpus ranks numbered texts with BM25.
type corpus struct {
	// postings has the texts that contain a stem.
	postings    map[string][]posting
	lengths     []float64
	totalLength float64
}

type posting struct {
	text  int
	count float64
}

// bag has a text's weighted count of each stem, and its length in words.
type bag struct {
	counts map[string]float64
	length float64
}

func (b *bag) add(stems []string, weight float64) {
	if b.counts == nil {
		b.counts = map[string]float64{}
	}
	for _, stem := range stems {
		b.counts[stem] += weight
	}
	b.length += float64(len(stems))
}

// add gives a text the next number.
func (c *corpus) add(b bag) {
	if c.postings == nil {
		c.postings = map[string][]posting{}
	}
	for stem, count := range b.counts {
		c.postings[stem] = append(c.postings[stem], posting{len(c.lengths), count})
	}
	c.lengths = append(c.lengths, b.length)
	c.totalLength += b.length
}

// scores returns the score of each text that has one of the terms.
func (c *corpus) scores(terms map[string]float64) map[int]float64 {
	scores := map[int]float64{}
	meanLength := c.totalLength / float64(len(c.lengths))
	for _, stem := range slices.Sorted(maps.Keys(terms)) { // sums in another order could swap equal texts
		weight := terms[stem] * c.rarity(stem)
		for _, p := range c.postings[stem] {
			damping := saturation * (1 - lengthEffect + lengthEffect*c.lengths[p.text]/meanLength)
			scores[p.text] += weight * p.count / (p.count + damping)
		}
	}
	return scores
}

// correct adds the likely spellings of the terms that no text has.
func (c *corpus) correct(terms map[string]float64) map[string]float64 {
	corrected := maps.Clone(terms)
	for term, weight := range terms {
		if c.postings[term] != nil || len(term) < minCorrected || len(term) > maxCorrected || strings.Contains(term, " ") {
			continue
		}
		for stem := range c.postings {
			if stem[0] == term[0] && spelling.Distance(term, stem) == 1 {
				corrected[stem] = max(corrected[stem], weight)
			}
		}
	}
	return corrected
}

func (c *corpus) rarity(stem string) float64 {
	return math.Log(1 + float64(len(c.lengths))/float64(1+len(c.postings[stem])))
}
