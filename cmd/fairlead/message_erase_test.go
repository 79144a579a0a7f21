package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestOnlyTheErasePreviewListsWhatRemains(t *testing.T) {
	const heading = "These are not erased"
	preview, result := &page{}, &page{}
	renderErasePreview(preview, &apitypes.ErasePreview{})
	renderErased(result, &apitypes.EraseReply{Erased: 1, Unfinished: 2})
	if !strings.Contains(preview.String(), heading) {
		t.Errorf("the preview lacks the list:\n%s", preview)
	}
	if got := result.String(); strings.Contains(got, heading) || !strings.Contains(got, "Skipped 2 unfinished messages") {
		t.Errorf("want the skipped messages without the list, got:\n%s", got)
	}
}
