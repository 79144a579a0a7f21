package files

import "testing"

func TestHiddenNamesAreSkippedUnlessRequested(t *testing.T) {
	for name, pattern := range map[string]string{".a": ".*", "~$a.xlsx": "~$*", "Thumbs.db": "Thumbs.db", "Desktop.INI": "Desktop.INI"} {
		for _, c := range []struct {
			Selection
			skipped bool
		}{{Selection{Pattern: "*"}, true}, {Selection{Pattern: pattern}, false}, {Selection{Pattern: "*", IncludeHidden: true}, false}} {
			f, err := c.Filter()
			if err != nil {
				t.Fatal(err)
			}
			if why := f.RejectsName(name); (why != "") != c.skipped {
				t.Errorf("%s with pattern %q and include_hidden %v: got %q, want skipped: %v", name, c.Pattern, c.IncludeHidden, why, c.skipped)
			}
		}
	}
}
