package pipeline

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/filename"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// maxContextBytes limits the properties that all steps together add to one message.
const maxContextBytes = 128 << 10

// accept handles the step's next result, which belongs to the first queued input.
func (s *stage) accept(r *adapterpb.StepResult) error {
	if err := s.copySkipped(); err != nil {
		return err
	}
	if len(s.queue) == 0 {
		return s.step.failure("the step returned more results than it had inputs")
	}
	q := &s.queue[0]
	r.Position, r.Reason = mask.Text(r.GetPosition()), mask.Text(r.GetReason())
	if properties := q.input.GetContext(); r.GetReason() != "" {
		r.Reason = credential.Hide(r.GetReason(), credential.Echoable(properties, credential.Declared().Properties(properties))...)
	}
	if err := s.check(q, r); err != nil {
		return err
	}
	if kind := r.GetKind(); kind == adapterpb.StepResult_PART || kind == adapterpb.StepResult_BAD_PART {
		return s.acceptPart(q, r)
	}
	s.queue = s.queue[1:]
	s.counts.add(r, q.parts-q.bad)
	switch r.GetKind() {
	case adapterpb.StepResult_PASSED:
		if r.GetContent() != nil {
			s.removeContent(q.entry)
			if s.digest == nil {
				s.rewrittenBy = s.step.number
			}
		}
		return s.add(derive(q.entry, r))
	case adapterpb.StepResult_SPLIT:
		s.removeContent(q.entry)
		return nil
	case adapterpb.StepResult_DROPPED:
		return s.add(&entry{Kind: r.GetKind(), Content: q.entry.GetContent(), Context: q.entry.GetContext(), Name: s.step.label(), Reason: r.GetReason()})
	case adapterpb.StepResult_RETRY:
		return fmt.Errorf("%s: %s", s.step.label(), r.GetReason())
	}
	if q.saved != nil {
		if err := s.rollBack(q.saved); err != nil {
			return err
		}
	} else if q.parts > 0 { // the parts so far cannot be trusted, so the whole message fails
		s.culprit = q.entry
		return s.step.failure(r.GetReason()).At(positionOf(q.entry), r.GetPosition())
	}
	failed, err := s.failed(q.entry, r.GetPosition(), r.GetReason())
	if err != nil {
		return err
	}
	return s.add(failed)
}

// check verifies that a result follows the protocol and stays within the limits.
func (s *stage) check(q *queued, r *adapterpb.StepResult) error {
	content, valid := r.GetContent(), false
	switch r.GetKind() {
	case adapterpb.StepResult_PASSED, adapterpb.StepResult_DROPPED:
		valid = q.parts == 0
	case adapterpb.StepResult_PART, adapterpb.StepResult_BAD_PART:
		valid = content != nil
	case adapterpb.StepResult_SPLIT:
		valid = q.parts > 0
	case adapterpb.StepResult_FAILED, adapterpb.StepResult_RETRY:
		valid = true
	}
	s.written += content.GetSize()
	if !valid {
		return s.step.failure(fmt.Sprintf("the step returned an invalid result of kind %v after %d parts", r.GetKind(), q.parts))
	}
	if content != nil {
		if err := s.checkContent(q, content); err != nil {
			return err
		}
	}
	for name := range r.GetContext() {
		if strings.HasPrefix(name, "fairlead.") {
			return s.step.failure(fmt.Sprintf("a step cannot set the property %q", name))
		}
	}
	return nil
}

func (s *stage) checkContent(q *queued, content *adapterpb.Part) error {
	size := int64(len(content.GetInline()))
	switch file := content.GetSpooled(); {
	case file == "":
	case file == q.entry.GetContent().GetSpooled(): // it would be removed as replaced content
		return s.step.failure("the step returned its input's file as new content")
	case filepath.Dir(file) != filepath.Clean(s.Dir):
		return s.step.failure("the step returned a file outside its spool directory")
	default:
		info, err := os.Stat(file)
		if err != nil {
			return fmt.Errorf("%s: read the spool: %w", s.step.label(), err)
		}
		size = info.Size()
		s.spooled += size
	}
	if len(content.GetSha256()) != sha256.Size || content.GetGrowing() || size != content.GetSize() {
		return s.step.failure("the step returned content without a correct size and checksum")
	}
	return nil
}

func (s *stage) acceptPart(q *queued, r *adapterpb.StepResult) error {
	if n := len(s.root.GetParts()); n > 1 {
		return s.step.failure(fmt.Sprintf("cannot split a message with %d attachments, because they would be lost; have the receive location deliver each attachment as its own message", n-1))
	}
	if q.parts++; q.parts == 1 {
		q.saved = s.save()
	}
	s.noteSplit(q.index, r.GetContent())
	if r.GetName() == "" {
		r.Name = numbered(itemcontext.FileName(q.input.GetContext(), q.entry.GetContent().GetName()), s.root.GetId(), q.parts)
	}
	part := derive(q.entry, r)
	part.Context[itemcontext.Position] = within(q.entry, cmp.Or(r.GetPosition(), fmt.Sprintf("part %d", q.parts)))
	if r.GetKind() == adapterpb.StepResult_BAD_PART {
		q.bad++
		var err error
		if part, err = s.failed(part, "", r.GetReason()); err != nil {
			return err
		}
	}
	return s.add(part)
}

func (s *stage) add(e *entry) error {
	size := 0
	for name, value := range e.GetContext() {
		size += len(name) + len(value)
	}
	switch {
	case size > maxContextBytes:
		return s.step.failure(fmt.Sprintf("the steps have set %d bytes of properties; the limit is %d", size, maxContextBytes)).At(positionOf(e), "")
	case s.out.count >= MaxParts:
		return s.step.failure(fmt.Sprintf("the message has more than %d parts", MaxParts))
	case max(s.written, s.out.bytes) > s.MaxBytes:
		return s.step.failure(fmt.Sprintf("the output does not fit in the node's spool (%d bytes)", s.MaxBytes))
	}
	return s.out.add(e)
}

// failed returns the entry for a part that has failed, or a *Failure if the whole message fails.
func (s *stage) failed(e *entry, position, reason string) (*entry, error) {
	if s.digest == nil || !s.SkipBadParts {
		s.culprit = e
		return nil, s.step.failure(reason).At(positionOf(e), position)
	}
	s.counts.FailedParts++
	s.unexamined = s.unexamined || s.missesProperties(e)
	return &entry{Kind: adapterpb.StepResult_FAILED, Content: e.GetContent(), Context: e.GetContext(), Name: s.step.label(), Position: position, Reason: reason}, nil
}

// removeContent deletes the file of an entry that has been replaced, if a step wrote it.
func (s *stage) removeContent(e *entry) {
	if file := e.GetContent().GetSpooled(); file != "" && file != s.root.GetParts()[0].GetSpooled() {
		_ = os.Remove(file) // the caller of Run removes the whole directory later
		s.spooled -= e.GetContent().GetSize()
	}
}

// derive returns the entry that results from applying r to from.
func derive(from *entry, r *adapterpb.StepResult) *entry {
	e := &entry{Kind: adapterpb.StepResult_PASSED, Content: from.GetContent(), Context: make(map[string]string, len(from.GetContext())+len(r.GetContext())+2)}
	maps.Copy(e.Context, from.GetContext())
	maps.Copy(e.Context, r.GetContext())
	if content := r.GetContent(); content != nil {
		content.Name, content.ContentType = from.GetContent().GetName(), cmp.Or(content.GetContentType(), from.GetContent().GetContentType())
		content.Format = r.GetFormat() // the old format does not describe new content
		e.Content = content
	} else if r.GetFormat() != nil {
		e.Content = copyPart(e.GetContent())
		e.Content.Format = r.GetFormat()
	}
	if name := r.GetName(); name != "" {
		e.Context[itemcontext.Filename] = name
		e.Content = copyPart(e.GetContent())
		e.Content.Name = name
	}
	return e
}

// copyPart returns a shallow copy, because a part may belong to the caller's message.
func copyPart(p *adapterpb.Part) *adapterpb.Part {
	return &adapterpb.Part{Name: p.GetName(), ContentType: p.GetContentType(), Size: p.GetSize(), Sha256: p.GetSha256(), Content: p.GetContent(), Format: p.GetFormat()}
}

// positionOf returns the position of a part, or "" for a whole message.
func positionOf(e *entry) string { return e.GetContext()[itemcontext.Position] }

// within prefixes a position with that of the part it is in.
func within(e *entry, position string) string {
	if outer := positionOf(e); outer != "" {
		return outer + ", " + position
	}
	return position
}

// numbered returns the default name of a part, such as orders-000001.csv.
func numbered(name, id string, number int) string {
	name = cmp.Or(name, id)
	extension := filename.Ext(name)
	return fmt.Sprintf("%s-%06d%s", strings.TrimSuffix(name, extension), number, extension)
}
