package mq

import (
	"regexp"
	"slices"
	"strings"
)

// compoundAddress matches the syntax with which one address names further destinations on ActiveMQ.
var compoundAddress = regexp.MustCompile(`[,?*>#]|::`)

// patterns are the addresses that the user lets a message choose. In each, * matches any text.
type patterns []string

func (ps patterns) match(text string) bool {
	return slices.ContainsFunc(ps, func(pattern string) bool { return matches(pattern, text) })
}

// allow is like match, but a compound address must be listed in full.
func (ps patterns) allow(address string) bool {
	if compoundAddress.MatchString(address) {
		return slices.Contains(ps, address) && !strings.Contains(address, "*")
	}
	return ps.match(address)
}

// allowExchange requires a pattern of the form EXCHANGE/KEY. Otherwise amq.*, which is meant for
// temporary queues, would open the exchange amq.topic to every requester.
func (ps patterns) allowExchange(exchange, key string) bool {
	return slices.ContainsFunc(ps, func(pattern string) bool {
		exchanges, keys, ok := strings.Cut(pattern, "/")
		return pattern == "*" || ok && matches(exchanges, exchange) && matches(keys, key)
	})
}

func matches(pattern, text string) bool {
	literals := strings.Split(pattern, "*")
	last := len(literals) - 1
	if last == 0 {
		return pattern == text
	}
	rest, ok := strings.CutPrefix(text, literals[0])
	for i := 1; ok && i < last; i++ {
		_, rest, ok = strings.Cut(rest, literals[i])
	}
	return ok && strings.HasSuffix(rest, literals[last]) && !strings.Contains(text, "\n")
}
