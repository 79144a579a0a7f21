package main

import (
	"bytes"
	"context"
	"fmt"
	netmail "net/mail"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/sdk"
)

// datesMax is the maximum number of dates fetched per listing.
const datesMax = 300

// expire clears Kept on emails that are past their retention. Such an item is settled, and
// therefore deleted, once it has been delivered.
func (s *source) expire(ctx context.Context, items []sdk.Item) {
	if n := s.props.KeepLatest; n > 0 {
		for i := range items[:max(0, len(items)-n)] {
			items[i].Kept = false
		}
	}
	if s.props.KeepDays == 0 {
		return
	}
	s.learnDates(ctx, items)
	oldest := time.Now().AddDate(0, 0, -s.props.KeepDays)
	for i, item := range items {
		if came, known := s.dates[item.Key]; known && !came.IsZero() && came.Before(oldest) {
			items[i].Kept = false
		}
	}
}

// learnDates fetches the headers of up to datesMax emails whose date is unknown. POP3 has no
// other way to find out when an email arrived.
func (s *source) learnDates(ctx context.Context, items []sdk.Item) {
	dates, asked := make(map[string]time.Time, len(items)), 0
	defer func() { s.dates = dates }()
	for _, item := range items {
		came, known := s.dates[item.Key]
		if !known && asked < datesMax && s.session != nil {
			asked++
			var err error
			if came, err = s.session.date(ctx, item.Key); err != nil {
				s.log.Warn("keeping email because its age is unknown", "mail", item.Key, "error", err)
				if !isRefusal(err) {
					s.drop()
					continue
				}
			}
			known = true
		}
		if known {
			dates[item.Key] = came
		}
	}
}

// date returns an email's arrival time according to its header, or the zero time if the header
// has none.
func (se *session) date(ctx context.Context, uidl string) (time.Time, error) {
	defer se.bind(ctx)()
	if _, err := se.command(fmt.Sprintf("TOP %d 0", se.numbers[uidl])); err != nil {
		return time.Time{}, err
	}
	var head bytes.Buffer
	err := readLines(se.r, func(line string) error {
		if head.Len() < parts.HeadMax {
			head.WriteString(line + "\r\n")
		}
		return nil
	})
	if err != nil {
		return time.Time{}, err
	}
	header := parts.ParseHeader(head.Bytes())
	received := header.Get("Received") // the first one was added by the last server
	if _, date, found := strings.Cut(received, ";"); found {
		if came, err := netmail.ParseDate(strings.TrimSpace(date)); err == nil {
			return came, nil
		}
	}
	came, err := netmail.ParseDate(header.Get("Date"))
	if err != nil {
		return time.Time{}, nil //nolint:nilerr // an email without a date is kept
	}
	return came, nil
}
