package datadir

// onDifferentDisks reports whether two directories are known to be on different volumes, judging
// by their sizes.
func onDifferentDisks(a, b string) bool {
	_, first, _ := Space(a)
	_, second, known := Space(b)
	return known && first != second
}
