package files

import "testing"

func TestWindowsNames(t *testing.T) {
	for name, want := range map[string]string{
		"12:30.csv": "12_30.csv", `<a>"|?*`: "_a_____", "a.": "a_", "a ": "a_", "nul": "_nul", "COM1 .tar.gz": "_COM1 .tar.gz",
		"console.txt": "console.txt", "COM10": "COM10", " größe.a.b": " größe.a.b",
	} {
		if got := windowsName(name); got != want || CheckWindowsName(got) != nil {
			t.Errorf("windowsName(%q) = %q, want %q", name, got, want)
		}
		if err := CheckWindowsName(name); (err == nil) != (name == want) {
			t.Errorf("CheckWindowsName(%q) = %v", name, err)
		}
	}
}
