package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/sdk"
)

const rightsStep = "check the rights"

// examinedSource adds live validation to a source, which may split the emails of box.
type examinedSource struct {
	sdk.PolledSource
	box *source
}

// Examine implements [sdk.Examiner].
func (e examinedSource) Examine(ctx context.Context, x *sdk.Examination) error {
	items, err := e.List(ctx)
	if err != nil {
		return err
	}
	x.Step("list", fmt.Sprintf("%d items", len(items)))
	for _, item := range items {
		x.Take(item.Key, item.Size, time.Time{})
	}
	return e.box.examineRights(ctx, x)
}

// examineRights checks the rights that SELECT does not reveal (RFC 4314).
func (s *source) examineRights(ctx context.Context, x *sdk.Examination) error {
	p := s.props
	if p.AfterDelivery == afterDelete || p.AfterDelivery == afterMove {
		for _, mailbox := range p.mailboxes() {
			if err := s.examineRight(ctx, x, mailbox, "e", "expunge"); err != nil {
				return err
			}
		}
	}
	target := p.CopyTo
	if p.AfterDelivery == afterMove {
		target = p.MoveTo
	}
	if target == "" {
		return nil
	}
	return s.examineRight(ctx, x, target, "i", "insert")
}

func (s *source) examineRight(ctx context.Context, x *sdk.Examination, mailbox, right, action string) error {
	switch rights, err := s.rights(ctx, mailbox); {
	case err != nil:
		x.Step(rightsStep, fmt.Sprintf("the right to %s emails in %s was not checked: %v", action, mailbox, err))
	case hasRight(rights, right):
		x.Step(rightsStep, fmt.Sprintf("may %s emails in %s", action, mailbox))
	default:
		return fmt.Errorf("%s may not %s emails in %s; grant the IMAP right %s", s.props.User, action, mailbox, right)
	}
	return nil
}

func (s *source) rights(ctx context.Context, mailbox string) (rights string, err error) {
	if err := s.acquire(ctx); err != nil {
		return "", err
	}
	defer s.free()
	err = s.attempt(ctx, func(se *session) error {
		if !se.client.Caps().Has(imap.CapACL) {
			return refusal("the server does not report rights")
		}
		data, err := se.client.MyRights(mailbox).Wait()
		if err == nil {
			rights = string(data.Rights)
		}
		return err
	})
	return rights, err
}

// hasRight allows for older servers (RFC 2086), which have d instead of t and e.
func hasRight(rights, right string) bool {
	if !strings.ContainsAny(rights, "te") {
		rights = strings.ReplaceAll(rights, "d", "te")
	}
	return strings.Contains(rights, right)
}
