package bindings

import (
	"cmp"
	"fmt"
	"path"
	"strings"
)

const emptyFileReason = "the file is empty, and BizTalk's FILE adapter deleted empty files"

// dropEmptyFiles adds a FILE location's first step. A message's history records the drop.
func (b *stepBuilder) dropEmptyFiles() {
	if !b.uses("FILE") {
		return
	}
	size := "file.size"
	if isShare(b.address) {
		size = "smb.size"
	}
	b.add(onlyWhen(compare(quote(size), statement{op: "==", value: "0"}), step("filter", mapping("keep", "false", "reason", emptyFileReason))))
	b.note("empty files are deleted without being sent, as in BizTalk; remove the filter step to deliver them")
}

// warnAboutPickup reports how a FILE location differs in choosing its files.
func (e *entry) warnAboutPickup(mask string) {
	e.warn("a file is picked up once it has not changed for 30 seconds, whereas BizTalk waited for its writer to close it; raise max_write_pause if writers pause for longer")
	if mask == "" || strings.HasSuffix(mask, "*") {
		e.warn("hidden files and names that end in .tmp, .part or .filepart are left in the folder; see pattern and include_hidden")
	}
}

// folderKey identifies the folder of a file endpoint, and is "" for other adapters. It must run
// before the addresses become variables.
func (e *entry) folderKey(adapter string) string {
	if !e.uses("FILE", "FTP", "SFTP") {
		return ""
	}
	directory, _ := e.settings.value("directory").(string)
	return strings.ToLower(fmt.Sprintln(adapter, e.settings.value("address"), e.settings.value("share"), path.Clean("/"+directory)))
}

// noteReader records a location whose mask, in BizTalk, also matches Fairlead's temporary files.
func (e *entry) noteReader(adapter string) {
	pattern, _ := e.settings.value("pattern").(string)
	matches, _ := path.Match(cmp.Or(strings.ToLower(pattern), "*"), ".fairlead-0.part")
	if key := e.folderKey(adapter); matches && key != "" {
		e.c.folderReaders[key] = e.of
	}
}

// checkReaders warns a port that writes to such a location's folder. Even a ready location stays
// in BizTalk for a while, because flows are switched one at a time.
func (e *entry) checkReaders(adapter string) {
	reader := e.c.folderReaders[e.folderKey(adapter)]
	if reader == "" || e.settings.value("if_exists") == "append" {
		return
	}
	remedy := "switch that location first, or narrow its file mask in BizTalk"
	if adapter != "file" {
		remedy += ", or set temporary_directory on this port"
	}
	e.warn("while " + reader + " runs in BizTalk, it takes this port's temporary .part files, which suspends their messages; " + remedy)
}
