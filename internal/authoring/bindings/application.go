package bindings

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

// ReadApplication parses an application's binding files. As when BizTalk imports an MSI, its files for
// the chosen environment override those for all environments, which override the exported bindings.
func ReadApplication(all []*biztalk.BindingFile, environment string) (*Export, error) {
	var files []File
	var environments []string
	precedence, chosen := map[string]int{}, environment == ""
	for _, b := range all {
		switch {
		case b.Exported:
		case b.Environment == "":
			precedence[b.Origin] = 1
		case strings.EqualFold(b.Environment, environment):
			precedence[b.Origin], chosen = 2, true
		default:
			environments = appendDistinct(environments, []string{shortened(b.Environment)})
			continue
		}
		files = append(files, File{Name: b.Origin, Data: b.Content})
	}
	switch {
	case !chosen || len(files) == 0 && len(environments) > 0:
		return nil, fmt.Errorf("there are no bindings for environment %q; the values for --environment are: %s", environment, cmp.Or(listed(environments), "none"))
	case len(files) == 0:
		return nil, errors.New("the input has no bindings, so its ports are unknown; export them with BTSTask ExportBindings, and add that file")
	}
	slices.SortStableFunc(files, func(a, b File) int { return precedence[b.Name] - precedence[a.Name] })
	return read(files, func(first, later string) bool {
		container, _, _ := strings.Cut(first, "!")
		return precedence[first] > precedence[later] && strings.HasPrefix(later, container+"!")
	})
}
