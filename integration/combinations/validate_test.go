//go:build linux

package combinations

import (
	"crypto/sha256"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// validatedSeeds is how many seeds of each range are validated without FAIRLEAD_SEEDS.
const validatedSeeds = 20

// TestDeploymentsAreValid needs no nodes, so it covers many more seeds than TestSeeds.
func TestDeploymentsAreValid(t *testing.T) {
	bin := optionsFromEnv(t).bin
	for _, r := range seedRanges {
		t.Run(r.name, func(t *testing.T) {
			scenarios := map[string]scenario{}
			for i := range min(number(t, "FAIRLEAD_SEEDS", validatedSeeds), r.size()) {
				scenarios[fmt.Sprint(r.first+i)] = generate(r.first + i)
			}
			validate(t, bin, scenarios)
		})
	}
	t.Run("testdata", func(t *testing.T) {
		files, err := filepath.Glob(filepath.Join("testdata", "*.yaml"))
		must(t, err)
		scenarios := map[string]scenario{}
		for _, file := range files {
			scenarios[strings.TrimSuffix(filepath.Base(file), ".yaml")], err = loadScenario(file)
			must(t, err)
		}
		validate(t, bin, scenarios)
	})
}

// validate runs fairlead validate on the scenarios' deployments, except those that may be refused.
func validate(t *testing.T, bin string, scenarios map[string]scenario) {
	t.Helper()
	adapters, custom := filepath.Join(bin, "adapters"), t.TempDir()
	must(t, installFragile(custom, fragileBroker))
	fileAdapter, err := os.ReadFile(filepath.Join(adapters, adapterPrefix+"file"))
	must(t, err)
	values := symbols(time.Now(), fmt.Sprintf("%x", sha256.Sum256(fileAdapter)))

	cli := testcluster.NewCLI(t, t.TempDir())
	args := []string{"validate", "--adapters", custom, "--adapters", adapters}
	seen := map[string]bool{}
	for _, name := range keys(scenarios) {
		for i, d := range deploymentsOf(scenarios[name]) {
			source, err := yaml.Marshal(render(d, unusedAddress, values))
			must(t, err)
			if seen[string(source)] || mustBeRefused(d) || sharesClaims(d) {
				continue
			}
			seen[string(source)] = true
			file := fmt.Sprintf("%s.%d.yaml", name, i)
			must(t, os.WriteFile(filepath.Join(cli.Dir, file), source, 0o600))
			args = append(args, file)
		}
	}
	files, err := stepFiles([]byte(keyFile))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(cli.Dir, keyFile), files[keyFile], 0o600))

	if out, err := cli.Command(args...).CombinedOutput(); err != nil {
		t.Errorf("fairlead validate: %v", err)
		for line := range strings.Lines(string(out)) {
			if !strings.Contains(line, "warning: ") && !strings.Contains(line, ": ok (") {
				t.Log(strings.TrimSpace(line))
			}
		}
	}
}

// deploymentsOf returns the first deployment of a scenario, and the one after each change.
func deploymentsOf(s scenario) []tree {
	all := []tree{s.Deployment}
	for _, e := range s.Events {
		switch {
		case e.Do == "deploy":
			all = append(all, edited(all[len(all)-1], e.Set))
		case e.Do == "rollback" && len(all) > 1:
			all = append(all, all[len(all)-2])
		}
	}
	return all
}

// unusedAddress gives each place a directory and a port of its own. Validation opens neither.
func unusedAddress(place string) tree {
	base := baseOf(place)
	port := 1024 + crc32.ChecksumIEEE([]byte(base))%60000
	return addressOf(place, filepath.Join("/places", base, dataDir), fmt.Sprint("127.0.0.1:", port))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
