package items

// Sample is what an offer shows of its content before it is read. A location remembers the sample of
// each message, to notice other content under the same key. The zero value is unknown.
type Sample struct {
	known bool
	exact bool
	size  int64
	hash  uint64 // 0 unless the content came with the offer
}

// Sample returns the sample of a broker's message or a request.
func (c Candidate) Sample() Sample {
	offered := c.Kind == Pushed && !c.Recalled || c.Kind == Awaited
	stored := c.Kind == Accepted && c.Item.GetSize() > 0 // an item that only needs its cleanup has no size
	if !offered && !stored || c.Item.GetSize() < 0 {
		return Sample{}
	}
	return Sample{known: true, exact: c.Item.GetExactSize(), size: c.Item.GetSize(), hash: ContentHash(c.Content.GetParts())}
}

// Matches reports whether two offers are known to have the same content.
func (s Sample) Matches(other Sample) bool { return s.hash != 0 && s.hash == other.hash }

// Differs reports whether two offers appear to have different content.
func (s Sample) Differs(other Sample) bool {
	if s.hash != 0 && other.hash != 0 {
		return s.hash != other.hash
	}
	return s.known && other.known && s.size != other.size
}

// DiffersInExactSize reports whether the source itself has declared two offers to be different.
func (s Sample) DiffersInExactSize(other Sample) bool {
	return s.exact && other.exact && s.size != other.size
}

// emptyFingerprint is the start of the SHA-256 of nothing. Every release of the SDK sends it for a
// request without a fingerprint.
const emptyFingerprint = 0xe3b0c44298fc1c14

// IsDoubtfulRepeat reports whether only its key makes a request a repeat of the first one.
func (c Candidate) IsDoubtfulRepeat(first Sample) bool {
	request := c.Item.GetRequest()
	if request.GetKeyOnly() {
		return !c.Sample().Matches(first)
	}
	return request.GetFingerprint() == emptyFingerprint && c.Sample().Differs(first)
}
