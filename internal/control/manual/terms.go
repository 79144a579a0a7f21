package manual

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/kljensen/snowball/english"
)

const (
	maxQueryWords = 32
	// A word of the question counts as 1.
	fillerWeight, synonymWeight, pairWeight, flagWeight = 0.2, 0.6, 0.7, 3
)

var (
	// telling words are stop words in ordinary English, but not in "node down", "back up" and "exactly once".
	telling = strings.Fields("down up once")
	// fillers are common in questions and rare in the manual, so they would outweigh the subject.
	fillers = strings.Fields("get go goes happen happens put want need make find see way best possible support " +
		"everything something anything someone somebody tell know set setup use using work works could would really")
	// synonyms has the manual's words for those that users bring to many pages. See also keywords.txt.
	synonyms = map[string]string{
		"server": "node", "machine": "node", "computer": "node", "password": "secret", "credential": "secret",
		"config": "deployment", "pause": "stop", "disable": "stop", "ssl": "tls", "database": "sql",
	}
)

// flagPattern matches a command's flag, which is a term of its own: --cause is rare, and "cause" is not.
var flagPattern = regexp.MustCompile(`--[a-z][a-z0-9-]+`)

//go:embed keywords.txt
var keywordsText string

// readKeywords returns the phrases of keywords.txt by their page or section.
func readKeywords() map[string][]string {
	all := map[string][]string{}
	for line := range strings.Lines(keywordsText) {
		if target, phrases, ok := strings.Cut(line, ": "); ok {
			all[target] = strings.Split(phrases, ",")
		}
	}
	return all
}

// stemmer remembers the stems of words, because a few thousand make up the whole manual.
type stemmer map[string]string

// words splits a text in lowercase. A name such as max_in_flight is several words.
func words(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// stems returns the stem of each word that has a meaning.
func (s stemmer) stems(text string) []string {
	var stems []string
	for _, word := range words(text) {
		if english.IsStopWord(word) && !slices.Contains(telling, word) {
			continue
		}
		if s[word] == "" {
			s[word] = english.Stem(word, true)
		}
		stems = append(stems, s[word])
	}
	return stems
}

// pairs returns each two adjacent stems as one, so that "service window" differs from "Windows service".
func pairs(stems []string) []string {
	var all []string
	for i := 1; i < len(stems); i++ {
		all = append(all, stems[i-1]+" "+stems[i])
	}
	return all
}

// terms returns the stems to search for, with their weights.
func (s stemmer) terms(question string) map[string]float64 {
	terms := map[string]float64{}
	add := func(text string, weight float64) {
		for _, stem := range s.stems(text) {
			terms[stem] = max(terms[stem], weight)
		}
	}
	all := words(question)
	all = all[:min(len(all), maxQueryWords)]
	for _, pair := range pairs(s.stems(strings.Join(all, " "))) {
		terms[pair] = pairWeight
	}
	for _, flag := range flagPattern.FindAllString(question, maxQueryWords) {
		terms[flag] = flagWeight
	}
	for _, word := range all {
		if slices.Contains(fillers, word) {
			add(word, fillerWeight)
		} else {
			add(word, 1)
		}
		add(synonyms[strings.TrimSuffix(word, "s")], synonymWeight)
	}
	return terms
}
