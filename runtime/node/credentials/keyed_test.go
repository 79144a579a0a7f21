package credentials

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/sdk"
)

// useHome makes the test a user with this home directory, or without one.
func useHome(t *testing.T, dir string) {
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
		t.Setenv(name, dir)
	}
}

func localNode(cluster config.ClusterSection) *config.Node { return &config.Node{Cluster: cluster} }

func TestWhichNodesWithoutCertificatesTrustEachOther(t *testing.T) {
	type node struct {
		home    string
		cluster config.ClusterSection
	}
	anna, bob := t.TempDir(), t.TempDir()
	plain := config.ClusterSection{Name: "try"}
	keyed := config.ClusterSection{Name: "try", GossipKey: "sixteen bytes..!"}
	single := config.ClusterSection{Name: "try", BootstrapExpect: 1}
	standalone := config.ClusterSection{Name: "try", Standalone: true}
	for name, c := range map[string]struct {
		a, b  node
		trust bool
	}{
		"one user":             {node{anna, plain}, node{anna, plain}, true},
		"a single node grows":  {node{anna, single}, node{anna, plain}, true},
		"two users":            {node{anna, plain}, node{bob, plain}, false},
		"two users with a key": {node{anna, keyed}, node{"", keyed}, true},
		"two clusters":         {node{anna, plain}, node{anna, config.ClusterSection{Name: "other"}}, false},
		"standalone":           {node{anna, standalone}, node{anna, standalone}, false},
		"no home directory":    {node{"", single}, node{"", single}, false},
	} {
		t.Run(name, func(t *testing.T) {
			open := func(n node) (sdk.Secret, *x509.Certificate, *x509.CertPool) {
				useHome(t, n.home)
				key, err := GossipKey(localNode(n.cluster))
				if err != nil {
					t.Fatal(err)
				}
				secured, err := ClusterTLS(localNode(n.cluster))
				if err != nil {
					t.Fatal(err)
				}
				return key, secured.Certificates[0].Leaf, secured.RootCAs
			}
			keyA, _, roots := open(c.a)
			keyB, leaf, _ := open(c.b)
			_, err := leaf.Verify(x509.VerifyOptions{Roots: roots})
			if (keyA == keyB) != c.trust || (err == nil) != c.trust {
				t.Errorf("same gossip key: %t, verification: %v; want trust: %t", keyA == keyB, err, c.trust)
			}
		})
	}
}

func TestNodeWithPeersNeedsAKeyWithoutAHomeDirectory(t *testing.T) {
	useHome(t, "")
	_, err := GossipKey(localNode(config.ClusterSection{BootstrapExpect: 3}))
	if err == nil || !strings.Contains(err.Error(), "set the same cluster.gossip_key") {
		t.Errorf("got %v, want an error with the remedy", err)
	}
}

func TestNodesThatStartTogetherGetOneUserKey(t *testing.T) {
	useHome(t, t.TempDir())
	keys := make([]string, 16)
	var starts sync.WaitGroup
	for i := range keys {
		starts.Go(func() { keys[i], _ = userKey() })
	}
	starts.Wait()
	for _, key := range keys {
		if key == "" || key != keys[0] {
			t.Fatalf("got keys %q, want one", keys)
		}
	}
	dir, _ := os.UserConfigDir()
	if files, err := os.ReadDir(filepath.Join(dir, "fairlead")); len(files) != 1 {
		t.Errorf("got files %v, %v; want one", files, err)
	}
}
