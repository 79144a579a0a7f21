package amqp10_test

import (
	"os"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/leaks"
)

func TestMain(m *testing.M) { os.Exit(leaks.Run(m)) }
