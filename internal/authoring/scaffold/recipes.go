package scaffold

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead"
)

// Recipe is a deployment from the manual.
type Recipe struct {
	Name  string `json:"name"`
	Title string `json:"title"`

	deployment string
	// dir has the files of its steps, and page explains it.
	dir, page string
}

// DefaultRecipe needs no server and no other program.
const DefaultRecipe = "folder-to-folder"

var (
	yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")
	// heading matches the title of a page, or the first sentence of a file's opening comment.
	heading = regexp.MustCompile(`\A# (.*?)(\. .*)?\n`)
)

// Recipes returns all recipes, sorted by name.
func Recipes() (all []Recipe) {
	for _, pattern := range []string{"docs/recipes/*.md", "configs/recipes/*.yaml", "configs/recipes/*/app.yaml"} {
		files, _ := fs.Glob(fairlead.Recipes, pattern) // the patterns are valid
		for _, file := range files {
			if r, ok := readRecipe(file); ok {
				all = append(all, r)
			}
		}
	}
	slices.SortFunc(all, func(a, b Recipe) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

func readRecipe(file string) (r Recipe, ok bool) {
	data, _ := fairlead.Recipes.ReadFile(file) // it is embedded
	text := strings.ReplaceAll(string(data), "\r\n", "\n")
	title := heading.FindStringSubmatch(text)
	if title == nil || path.Base(file) == "README.md" {
		return r, false
	}
	r = Recipe{
		Name:  path.Base(strings.TrimSuffix(strings.TrimSuffix(file, path.Ext(file)), "/app")),
		Title: title[1], deployment: text[len(title[0]):], dir: path.Dir(file), page: path.Dir(file) + "/README.md",
	}
	if block := yamlBlock.FindStringSubmatch(text); block != nil {
		r.deployment, r.page = block[1], file
	}
	return r, true
}
