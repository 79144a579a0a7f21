package ledger

import (
	"net"
	"slices"
	"strconv"
	"strings"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A source's identity names its account and its servers: sql://shop@a:5432,b:5432. The servers in
// one list are replicas, so adding or removing one changes the identity, but not the items. The
// location must then inherit its old record, or it would deliver those items again.

// versionOfServerLists is the first version in which a location inherits its record when servers
// are added to or removed from its list.
const versionOfServerLists = 6

// perServer splits sql://shop@a:5432,b:5432 into sql://shop@a:5432 and sql://shop@b:5432. It
// returns nil unless the identity ends with a list of one or more servers.
func perServer(identity string) (all []string) {
	_, rest, ok := strings.Cut(identity, "://")
	if !ok {
		return nil
	}
	at := strings.LastIndex(rest, "@")
	servers := rest[at+1:]
	for server := range strings.SplitSeq(servers, ",") {
		_, port, _ := net.SplitHostPort(server)
		_, err := strconv.Atoi(port)
		hasPort := err == nil
		// A ${...} reference counts as a server only after "account@". Elsewhere it could be anything.
		isReference := at >= 0 && strings.Contains(server, "${")
		if !hasPort && !isReference {
			return nil
		}
		all = append(all, strings.TrimSuffix(identity, servers)+server)
	}
	return all
}

// matchByServer finds records for the locations that have none yet. A record matches if it has the
// location's account and folder, the two lists of servers differ but share a server, and eligible
// accepts the pair.
func (f *recordMatcher) matchByServer(eligible func(location string, r *pb.Record) bool) {
	if f.s.GetVersion() < versionOfServerLists {
		return
	}
	free := map[endpoint][]string{} // the records that no location has inherited, by server and folder
	for _, key := range f.keys {
		if f.taken[key] {
			continue
		}
		r := f.s.Records[key]
		for _, server := range perServer(r.Source) {
			of := endpoint{source: server, folder: r.Folder}
			free[of] = append(free[of], key)
		}
	}
	found := map[string][]string{} // the matching records, by location
	claims := map[string]int{}     // the number of matching locations, by record
	for location, source := range f.sources {
		if f.inherited[location] != "" {
			continue
		}
		for _, server := range perServer(source.GetIdentity()) {
			for _, key := range free[endpoint{source: server, folder: source.GetFolder()}] {
				r := f.s.Records[key]
				sameList := r.Source == source.GetIdentity()
				if sameList || !eligible(location, r) {
					continue
				}
				if !slices.Contains(found[location], key) { // the lists may have several servers in common
					found[location] = append(found[location], key)
					claims[key]++
				}
			}
		}
	}
	// Accept only one-to-one matches: the wrong record could make new items look delivered.
	for location, keys := range found {
		if len(keys) == 1 && claims[keys[0]] == 1 {
			f.take(location, keys[0])
		}
	}
}
