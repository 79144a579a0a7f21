package delivery

import (
	"testing"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestASourceCannotSetTheFormat(t *testing.T) {
	r := reader{recorder: &recorder{id: "m", to: &Observers{}}}
	m := r.message(&adapterpb.Content{Parts: []*adapterpb.Part{{Format: &adapterpb.Format{Delimiter: ",", SkipLines: 9}}}})
	if f := m.GetParts()[0].GetFormat(); f != nil {
		t.Errorf("the message has the format %v", f)
	}
}
