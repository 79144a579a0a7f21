package poll

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxRecords limits the records of one poll.
const maxRecords = 100_000

var errTooMany = fmt.Errorf("the server lists more than %d records; use paging with resume: true, or remove records and split the document with a step", maxRecords)

// record is an element of a page's array.
type record struct {
	// key is short, because positions list thousands. name has the same values in readable form.
	key, name string
	// version ends the item key of a collection's record; see baseline.
	version string
	body    section
	// time is the value of since.field, or zero if that is null or empty.
	time time.Time
	// problem is the reason why the record has no key of its own, or "".
	problem string
}

func (r record) item(prefix string) sdk.Item {
	return sdk.Item{
		Key: prefix + r.key + r.version, Record: identityOf(r.key), Handle: r.key + r.version, Size: r.body.size, SizeIs: sdk.Estimated, // a later poll may replace the content
		Context: map[string]string{nameProperty: r.name + ".json", keyProperty: r.name},
	}
}

func (r record) open() (*sdk.Content, error) {
	switch {
	case r.body.buffer == nil:
		return nil, sdk.Gone(errors.New("the server no longer lists the record"))
	case r.problem != "":
		return nil, sdk.Permanent(errors.New(r.problem))
	}
	return r.body.content("application/json"), nil
}

// keyPrefix keeps the keys of one server's collections apart.
func keyPrefix(url string) string {
	_, rest, _ := strings.Cut(url, "://")
	rest, _, _ = strings.Cut(rest, "?")
	_, path, _ := strings.Cut(rest, "/")
	return digest(strings.TrimSuffix(path, "/"))[:8] + ":"
}

// digest returns a 96-bit hash.
func digest(values ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%+q", values))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

func checksum(s section) (string, error) {
	h := sha256.New()
	_, err := io.Copy(h, s.reader())
	return fmt.Sprintf("%x", h.Sum(nil)), err
}

func pathOf(expression string) jsonscan.Path {
	path, _ := jsonscan.ParsePath(expression) // Validate has checked it
	return path
}

// splitter finds the elements of an array in a stream of tokens.
type splitter struct {
	array         jsonscan.Matcher
	at            section // starts at the current token
	found, inside bool
	values        int
	records       []record
}

func (s *splitter) add(scanner *jsonscan.Scanner, t *jsonscan.Token) error {
	start, depth := s.at, len(s.array.Path)
	s.at.offset += int64(len(t.Raw))
	if t.Kind == jsonscan.Value {
		s.values++
		switch isArray, err := s.array.Match(scanner); {
		case err != nil:
			return err
		case isArray && t.Raw[0] != '[' && t.Raw[0] != 'n':
			return fmt.Errorf("records selects %s instead of an array; correct the path", t.TypeName())
		case isArray:
			s.found, s.inside = true, true
		case s.inside && t.Depth == depth+1:
			if s.records = append(s.records, record{body: start}); len(s.records) > maxRecords {
				return errTooMany
			}
		}
	}
	if s.inside && t.Last {
		if s.inside = t.Depth > depth; t.Depth == depth+1 {
			body := &s.records[len(s.records)-1].body
			body.size = s.at.offset - body.offset
		}
	}
	return nil
}

// scan finds the records and the paging values in the page's body.
func (p *page) scan(props *properties) error {
	const bom = "\ufeff"
	paging, split := props.Paging, splitter{array: jsonscan.Matcher{Path: pathOf(props.Records)}, at: p.body}
	start, _ := io.ReadAll(io.LimitReader(p.body.reader(), int64(len(bom)))) // scanning reports errors
	if string(start) == bom {
		split.at.offset += int64(len(bom))
	}
	nextPath, deltaPath := paging.linkPaths()
	next := inspect.NewField(pathOf(nextPath))
	delta := inspect.NewField(pathOf(deltaPath))
	more := inspect.NewField(pathOf(paging.More))
	switch err := inspect.ScanJSON(p.body.reader(), split.add, next.Add, delta.Add, more.Add); {
	case err != nil:
		return err
	case split.at.offset != p.body.offset+p.body.size:
		return errors.New("the JSON is not encoded in UTF-8")
	case !split.found && len(props.Expect.JSON) == 0 && (split.values > 1 || start[0] != '{'):
		return fmt.Errorf("the response has no %s; correct records, or set expect.json if the server omits empty arrays", props.Records)
	case paging.Next != "" && next.TooLong:
		return errors.New("the value of paging.next is too long; correct the path")
	}
	p.records = split.records
	if paging.More != "" {
		p.more, p.last = more.Text() == "true", more.Text() == "false"
	}
	if paging.Next != "" && next.Text() != "false" {
		p.next = paging.cursorOf(next)
	}
	if ends := p.next == "" || p.last; ends && deltaPath != "" {
		unchanged := delta.Found && len(p.records) == 0 // a null cursor leaves the stored one valid
		if delta.Text() != "" {
			p.next = paging.cursorOf(delta)
			p.last = true
			p.delta = true
		} else if paging.Delta != "" && !unchanged {
			return fmt.Errorf("the last page has no %s; correct paging.delta and paging.next", deltaPath)
		}
	}
	if paging.FromRecord != "" && len(p.records) > 0 {
		cursor := inspect.NewField(pathOf(paging.FromRecord))
		if err := inspect.ScanJSON(p.records[len(p.records)-1].body.reader(), cursor.Add); err != nil {
			return err
		}
		if p.next = paging.cursorOf(cursor); p.next == "" {
			return fmt.Errorf("the last record has no %s; correct paging.from_record", paging.FromRecord)
		}
	}
	return p.identify(props)
}

var plainKey = regexp.MustCompile(`^[\w.-]{1,20}$`)

// identify sets the records' keys. A record without a usable key is listed under a hash of its
// content, so that it is suspended and the others continue.
func (p *page) identify(props *properties) error {
	zone := props.Since.zone()
	earlier := map[string]section{}
	for i := range p.records {
		r := &p.records[i]
		values, err := keyValues(r.body, props.Key)
		if r.name, r.key = strings.Join(values, "-"), "#"+digest(values...); len(values) == 1 && plainKey.MatchString(r.name) {
			r.key = r.name
		} else if len(r.name) > 200 {
			r.name = r.key[1:]
		}
		if err := r.addVersion(props, values, zone); err != nil {
			return err
		}
		other, repeated := earlier[r.key]
		if err == nil && !repeated {
			earlier[r.key] = r.body
			continue
		}
		sum, unreadable := checksum(r.body)
		if unreadable != nil {
			return unreadable
		}
		if err == nil {
			if otherSum, _ := checksum(other); otherSum == sum {
				continue
			}
			err = fmt.Errorf("another record on its page has the key %q", r.name)
		}
		r.key, r.name, r.problem = "!"+digest(sum), digest(sum), err.Error()+"; set key to fields that identify every record"
	}
	return nil
}

// addVersion gives the key the form IDENTITY@VERSION if the location delivers every change of a record.
// values are those of the key's paths.
func (r *record) addVersion(p *properties, values []string, zone *time.Location) (err error) {
	var version string
	switch {
	case p.Paging.Delta != "":
		version, err = checksum(r.body)
	case p.Since.isSet():
		field := inspect.NewField(pathOf(p.Since.Field))
		err = inspect.ScanJSON(r.body.reader(), field.Add)
		var valid bool
		isEmpty := field.Found && field.Text() == "" // as for a record that was never edited
		if r.time, valid = parseTime(field.Text(), zone); !valid && !isEmpty {
			return fmt.Errorf("record %q has no ISO 8601 or Unix time in %s; correct since.field, or exclude such records in the request", r.name, p.Since.Field)
		}
		version = r.time.Format(time.RFC3339Nano)
		if i := slices.Index(p.Key, p.Since.Field); i >= 0 && len(values) > 1 {
			r.key = digest(slices.Delete(values, i, i+1)...)
		}
	default:
		return nil
	}
	const identityBytes, versionBytes = 10, 7 // 60 and 42 bits
	if len(r.key) > identityBytes {
		r.key = digest(r.key)[:identityBytes]
	}
	r.key += "@" + digest(version)[:versionBytes]
	return err
}

// identityOf returns the part of a key that all versions of a record share.
func identityOf(key string) string {
	identity, _, _ := strings.Cut(key, "@")
	return identity
}

func keyValues(body section, paths []string) (values []string, _ error) {
	for _, path := range paths {
		field := inspect.NewField(pathOf(path))
		switch err := inspect.ScanJSON(body.reader(), field.Add); {
		case err != nil:
			return nil, err
		case !field.Found:
			return nil, fmt.Errorf("the record has no %s", path)
		case field.TooLong:
			return nil, fmt.Errorf("the record's %s is too long for a key", path)
		}
		values = append(values, field.Text())
	}
	if strings.Join(values, "") == "" {
		return nil, errors.New("the record's key is empty")
	}
	return values, nil
}
