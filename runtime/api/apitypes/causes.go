package apitypes

import (
	"cmp"
	"slices"
	"time"
)

// CauseList groups suspended messages by their cause.
type CauseList struct {
	// Causes has the cause with the most messages first.
	Causes []Cause `json:"causes"`
	// Truncated is true if more than 10000 messages match. The oldest 10000 are then counted.
	Truncated bool `json:"truncated"`
}

// Cause describes the suspended messages that have the same Message.Cause.
type Cause struct {
	// ID selects the messages, as MessageFilter.Cause.
	ID string `json:"id"`
	// Code and Subject are the messages' ReasonCode and ReasonSubject.
	Code     string `json:"code"`
	Subject  string `json:"subject,omitempty"`
	Messages int    `json:"messages"`
	// Resumable omits the messages whose location is no longer deployed.
	Resumable int `json:"resumable"`
	// Overtaken is the number of messages that may overwrite a newer version of their record.
	Overtaken int      `json:"overtaken,omitempty"`
	Locations []string `json:"locations"`
	// Reason is that of the latest message.
	Reason string `json:"reason"`
	// DistinctReasons is the number of different error texts, and Reasons has the five most frequent.
	DistinctReasons int           `json:"distinct_reasons"`
	Reasons         []ReasonCount `json:"reasons"`
	// First and Last are the times of the oldest and the latest suspension.
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// ReasonCount is the number of a cause's messages that have one error text.
type ReasonCount struct {
	Reason   string `json:"reason"`
	Messages int    `json:"messages"`
}

const maxReasons = 5

// CausesOf groups a list of suspended messages that has the oldest first. It omits parts, because
// commands apply to their items.
func CausesOf(list *MessageList) *CauseList {
	causes := []Cause{}
	index := map[string]int{}
	texts := map[string]map[string]int{} // by cause
	for i := range list.Messages {
		m := &list.Messages[i]
		if m.Cause == "" || m.OpenPart {
			continue
		}
		if _, known := index[m.Cause]; !known {
			index[m.Cause] = len(causes)
			causes = append(causes, Cause{ID: m.Cause, Code: m.ReasonCode, Subject: m.ReasonSubject, First: m.Since})
			texts[m.Cause] = map[string]int{}
		}
		causes[index[m.Cause]].add(m)
		texts[m.Cause][m.Reason]++
	}
	for i := range causes {
		causes[i].setReasons(texts[causes[i].ID])
	}
	slices.SortFunc(causes, func(a, b Cause) int { return cmp.Or(cmp.Compare(b.Messages, a.Messages), cmp.Compare(a.ID, b.ID)) })
	return &CauseList{Causes: causes, Truncated: list.Truncated}
}

func (c *Cause) add(m *Message) {
	c.Messages++
	if !m.Former {
		c.Resumable++
	}
	if m.Overtaken {
		c.Overtaken++
	}
	if i, known := slices.BinarySearch(c.Locations, m.Location); !known {
		c.Locations = slices.Insert(c.Locations, i, m.Location)
	}
	c.Reason = m.Reason
	c.Last = m.Since
}

func (c *Cause) setReasons(texts map[string]int) {
	for text, messages := range texts {
		c.Reasons = append(c.Reasons, ReasonCount{text, messages})
	}
	slices.SortFunc(c.Reasons, func(a, b ReasonCount) int {
		return cmp.Or(cmp.Compare(b.Messages, a.Messages), cmp.Compare(a.Reason, b.Reason))
	})
	c.DistinctReasons = len(texts)
	c.Reasons = c.Reasons[:min(len(texts), maxReasons)]
}

// Unlisted returns the number of messages whose error is not in Reasons.
func (c *Cause) Unlisted() int {
	n := c.Messages
	for _, r := range c.Reasons {
		n -= r.Messages
	}
	return n
}
