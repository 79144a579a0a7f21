package manual

import (
	"slices"
	"strings"
	"unicode"

	"github.com/kljensen/snowball/english"
)

const (
	maxQueryWords = 32
	// A word of the question counts as 1.
	fillerWeight, synonymWeight = 0.2, 0.6
)

var (
	// telling words are stop words in ordinary English, but not in "node down", "back up" and "exactly once".
	telling = strings.Fields("down up once")
	// fillers are common in questions and rare in the manual, so they would outweigh the subject.
	fillers = strings.Fields("get go goes happen happens put want need make find see way best possible support " +
		"everything something anything someone somebody tell know set setup use using work works could would really")
	// synonyms has the manual's words for those that users bring.
	synonyms = map[string]string{
		"server": "node", "machine": "node", "computer": "node", "crash": "failover fail", "dies": "failover fail", "down": "failover outage",
		"password": "secret", "credentials": "secret", "duplicate": "twice guarantee", "lose": "guarantee", "lost": "guarantee",
		"big": "largest limit", "maximum": "limit", "biggest": "largest", "fast": "performance throughput", "slow": "performance",
		"undo": "roll rollback", "revert": "roll rollback", "config": "deployment", "stuck": "suspended troubleshoot", "why": "troubleshoot",
		"break": "alert fail", "notify": "alert notification", "job": "schedule", "night": "schedule", "prod": "production", "staging": "production",
		"replay": "resend", "reprocess": "resend resume", "pause": "stop", "disable": "stop", "docker": "container", "ssl": "tls",
		"sso": "openid", "user": "access", "permission": "access role", "cron": "schedule", "database": "sql", "mapping": "transform",
	}
)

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

// terms returns the stems to search for, with their weights.
func (s stemmer) terms(question string) map[string]float64 {
	terms := map[string]float64{}
	add := func(text string, weight float64) {
		for _, stem := range s.stems(text) {
			terms[stem] = max(terms[stem], weight)
		}
	}
	all := words(question)
	for _, word := range all[:min(len(all), maxQueryWords)] {
		if slices.Contains(fillers, word) {
			add(word, fillerWeight)
		} else {
			add(word, 1)
		}
		add(synonyms[word]+" "+synonyms[strings.TrimSuffix(word, "s")], synonymWeight)
	}
	return terms
}
