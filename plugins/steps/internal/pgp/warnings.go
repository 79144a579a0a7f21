package pgp

import (
	"fmt"
	"time"
)

// Warnings reports keys that are expired or revoked, or that expire soon without a replacement.
func (s *step) Warnings(now time.Time) (all []string) {
	for _, keys := range [][]*key{s.own, s.partners} {
		for _, k := range keys {
			if w := s.warning(k, keys, now); w != "" {
				all = append(all, w)
			}
		}
	}
	return all
}

func (s *step) warning(k *key, keys []*key, now time.Time) string {
	subject, remedy := "public "+k.String(), "ask the partner for a new or extended key and update "+k.source.property
	if k.source.private {
		subject, remedy = "private "+k.String(), "extend or replace it, update private_keys, and send the partner the new public key"
	}
	selected, valid := k.selectAt(now, s.config)
	if valid {
		soon := now.Add(s.settings.ExpiryWarning.D())
		if k.validAt(soon, s.config) || k.replacedAt(soon, keys, s.config) {
			return ""
		}
		when := "before " + soon.UTC().Format(time.DateOnly)
		if end := expiry(selected); !end.IsZero() {
			when = "on " + formatTime(end)
		}
		return fmt.Sprintf("%s expires %s; %s", subject, when, remedy)
	}
	if k.replacedAt(now, keys, s.config) {
		if k.source.private && k.encrypts && k.validAt(time.Time{}, s.config) {
			return "" // an expired key is kept to decrypt older messages
		}
		remedy = "another key has replaced it, so remove it from " + k.source.property
	}
	return fmt.Sprintf("%s %s; %s", subject, k.invalidity(now, s.config), remedy)
}
