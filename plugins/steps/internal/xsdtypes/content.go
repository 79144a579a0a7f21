package xsdtypes

import "encoding/xml"

// Content lists the children that an element may have.
type Content struct {
	// Children has each name once, in the schema's order.
	Children []Child
	// Alternates means that other children can occur between two of the same name.
	Alternates bool

	indexes map[xml.Name]int
}

// Child is an element inside another.
type Child struct {
	Name    xml.Name
	Type    *Type
	Repeats bool

	declaration *node
}

// IsWildcard reports whether the child stands for elements of any name.
func (c Child) IsWildcard() bool { return c.Name == anyName }

func contentOf(name xml.Name, declaration *node) Content {
	return Content{Children: []Child{{Name: name, declaration: declaration}}}
}

// merge adds content that follows c, or that is an alternative to it.
func (c *Content) merge(other Content, follows bool) {
	if c.indexes == nil {
		c.indexes = map[xml.Name]int{}
	}
	recurs := false
	for _, child := range other.Children {
		i, known := c.indexes[child.Name]
		switch {
		case !known:
			c.indexes[child.Name] = len(c.Children)
			c.Children = append(c.Children, child)
		case follows:
			c.Children[i].Repeats = true
			recurs = true
		case child.Repeats:
			c.Children[i].Repeats = true
		}
	}
	if other.Alternates || recurs && len(c.Children) > 1 {
		c.Alternates = true
	}
}
