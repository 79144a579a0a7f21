package config

import (
	"slices"
	"strings"
)

const addressKeys = "address url broker listen"

// synonyms maps the names that other tools use, in their plain form, to keys in order of preference.
var synonyms = []struct{ names, keys string }{
	{"include includes mask filemask filter glob match wildcard filepattern", "pattern"},
	{"ignore skip", "exclude"},
	{"host hostname server servers uri url address bootstrapservers", addressKeys},
	{"username login userid", "user"},
	{"pass passwd pwd", "password"},
	{"path folder dir remotepath remotedir prefix", "directory"},
	{"folder", "mailbox"},
	{"filename", "name pattern"},
	{"ssl usessl usetls starttls", "tls"},
	{"verify tlsverify sslverify verifyssl verifytls tlsca", "ca_file"},
	{"db dbname", "database"},
	{"type protocol transport", "adapter"},
	{"interval", "every"},
	{"destination destinations target recipients", "to"},
}

// firstKnown returns the first of the space-separated keys that is known, or "".
func firstKnown(keys string, known []string) string {
	for key := range strings.FieldsSeq(keys) {
		if slices.Contains(known, key) {
			return key
		}
	}
	return ""
}

// meantKey returns the known key that was probably meant, or "".
func (d *document) meantKey(name string, known []string) string {
	word := plain(name)
	if i := slices.IndexFunc(known, func(key string) bool { return plain(key) == word }); i >= 0 {
		return known[i]
	}
	for _, s := range synonyms {
		if key := firstKnown(s.keys, known); key != "" && slices.Contains(strings.Fields(s.names), word) {
			return key
		}
	}
	key := d.didYouMean(name, known)
	const shortWord = 4
	if len(word) == shortWord && len(key) == shortWord && word[1:] == key[1:] {
		return "" // another word rather than a typo, as with port and sort
	}
	return key
}

// unknownRemedy returns the remedy for an unknown key of the section at p, and the missing key that it
// stands for, if any.
func (d *document) unknownRemedy(section map[string]any, p keyPath, name string) (remedy, meant string) {
	known := properties(section)
	if len(known) == 0 || len(d.findings) > maxSuggestions {
		return "remove it", ""
	}
	if key := firstKnown(addressKeys, known); name == "port" && key != "" {
		return "remove it, and put the port after the host in " + key + ", as in host:port", ""
	}
	switch key := d.meantKey(name, known); {
	case key == "":
	case d.root != nil && d.root.descend(p.with(key)) != nil:
		return "did you mean " + key + "? That key is already set, so remove one of them", ""
	default:
		return "did you mean " + key + "?", key
	}
	for _, k := range known {
		if slices.Contains(properties(subschema(section, k)), name) {
			return "it belongs under " + k, ""
		}
	}
	remedy = "known keys: " + strings.Join(known, ", ")
	switch {
	case slices.Contains(known, "endpoint"):
		remedy += "; the adapter's own properties belong under endpoint"
	case slices.Contains(known, "step") && slices.Contains(known, "with"):
		remedy += "; the step's own settings belong under with"
	}
	return remedy, ""
}
