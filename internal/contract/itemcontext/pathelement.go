package itemcontext

// PathElement turns an untrusted file name into a single path element.
func PathElement(name string) string {
	if name == "." || name == ".." {
		return "_"
	}
	// Not strings.Map, which would also replace bytes that are not valid UTF-8.
	safe := []byte(name)
	for i, b := range safe {
		if b < ' ' || b == 0x7f || b == '/' || b == '\\' {
			safe[i] = '_'
		}
	}
	return string(safe)
}
