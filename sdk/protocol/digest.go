package protocol

// DigestScheme selects the bits of a content digest that identify how it was computed.
const DigestScheme uint64 = 0xFFFF << 48

// DigestsDiffer reports whether two digests prove that an item has changed.
func DigestsDiffer(a, b uint64) bool {
	if a == 0 || b == 0 {
		return false // an unknown digest proves nothing
	}
	sameScheme := a&DigestScheme == b&DigestScheme
	return sameScheme && a != b
}
