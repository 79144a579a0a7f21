package delivery

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestMain(m *testing.M) {
	race.SerializeTimers()
	m.Run()
}
