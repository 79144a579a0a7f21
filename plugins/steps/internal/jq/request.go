package jq

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

// request has the variables of a response step. Each is set only if the program uses it.
type request struct {
	usesValue, usesText bool
	value, text         any
}

// requestUsedBy finds out which of the variables a query uses. It may also have its own of the same name.
func (p *Program) requestUsedBy(source string, query *gojq.Query) request {
	if !strings.Contains(source, "$request") {
		return request{}
	}
	_, withoutValue := p.compile(query, "$request_text")
	_, withoutText := p.compile(query, "$request")
	return request{usesValue: withoutValue != nil, usesText: withoutText != nil}
}

// UsesRequest reports whether the program needs SetRequest.
func (p *Program) UsesRequest() bool { return p.request.usesValue || p.request.usesText }

// SetRequest sets the content of the message that a response answers.
func (p *Program) SetRequest(content []byte) (err error) {
	if p.request.usesText {
		if !utf8.Valid(content) {
			return errors.New("$request_text: the request is not UTF-8; convert it in the location's steps")
		}
		p.request.text = string(content)
	}
	if p.request.usesValue {
		if p.request.value, err = p.readRequest(content); err != nil {
			return fmt.Errorf("$request: the request is not one JSON document (%v); use $request_text, or convert it in the location's steps", err)
		}
	}
	return nil
}

func (p *Program) readRequest(content []byte) (any, error) {
	s, err := jsonscan.New(bytes.NewReader(content), nil)
	if err != nil {
		return nil, err
	}
	t, err := s.NextSignificant()
	if err != nil {
		return nil, err
	}
	value, err := p.Read(s, t)
	if err != nil {
		return nil, err
	}
	p.order.pinRecordOrder()
	return value, ExpectEnd(s)
}
