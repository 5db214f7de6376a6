package lint

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// layers lists the layers from the top down. A package may import its own layer and the layers below it. A
// name covers a folder with everything in it, or only one package if it ends in a dot. The longest name wins.
var layers = [][]string{
	{"cmd", "testdata", "internal/test", "internal/bench"},
	{"server"},
	{"bridge"},
	{"worktree"},
	{"repo/local"},
	{"net"},
	{"repo.", "repo/shape", "repo/diagram", "repo/gather"},
	{"sql"},
	{"ops"},
	{"format"},
	{"merge"},
	{"contract"},
	{"branch"},
	{"consensus"},
	{"table"},
	{"dtt"},
	{"repo"},
	{"internal", "testdata/multicodec", "."},
}

// importers confines the large dependencies to the folders that wrap them.
var importers = map[string][]string{
	"github.com/libp2p/":              {"net/peer", "net/gossip"},
	"github.com/ncruces/go-sqlite3":   {"sql", "format/sqlite", "contract/resolver", "bridge/sqlsource"},
	"github.com/tetratelabs/wazero":   {"internal/test"},
	"github.com/ethereum/go-ethereum": {"cmd/aergo-evm"},
	"google.golang.org/grpc":          {"cmd/aergo-fabric"},
	"github.com/hyperledger/":         {"cmd/aergo-fabric"},
	"github.com/syndtr/goleveldb":     {"repo/store/derived"},
	"github.com/spf13/cobra":          {"cmd"},
}

func isIn(folder string, roots ...string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return folder == root || strings.HasPrefix(folder, root+"/") })
}

// layerOf returns the index of a package's layer, or -1 if it has none.
func layerOf(folder string) int {
	found, longest := -1, 0
	for i, names := range layers {
		for _, name := range names {
			if len(name) > longest && (folder+"." == name || isIn(folder, name)) {
				found, longest = i, len(name)
			}
		}
	}
	return found
}

// checkImport returns the reason why a package may not import a path, or "" if it may.
func checkImport(folder, path string) string {
	target, isOurs := strings.CutPrefix(path, "aergo/")
	switch {
	case isIn(folder, "internal/test"):
		return ""
	case isOurs && isIn(target, "internal/test"):
		return "only tests may import it"
	case isOurs && layerOf(target) < layerOf(folder):
		return "it is in a higher layer"
	case isOurs && isIn(folder, "merge") && isIn(target, "contract"):
		return "merges must not depend on a contract language"
	case isOurs && folder == "ops/query" && isIn(target, "format"):
		return "reading rows must not depend on a file format"
	}
	for module, allowed := range importers {
		if strings.HasPrefix(path, module) && !isIn(folder, allowed...) {
			return "only " + strings.Join(allowed, ", ") + " may import it"
		}
	}
	return ""
}

func TestImportsRunDownwards(t *testing.T) {
	for _, s := range sources(t) {
		if layerOf(s.folder()) < 0 || s.folder() == "." && s.isTest() {
			t.Errorf("%s is in no layer", s.path)
		}
		for _, spec := range s.file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value) // the parser has validated the literal
			if reason := checkImport(s.folder(), path); reason != "" && !s.isTest() {
				t.Errorf("%s imports %s: %s", s.path, path, reason)
			}
		}
	}
}

func TestLayerRulesRefuse(t *testing.T) {
	for folder, path := range map[string]string{
		"repo/store":     "aergo/repo",
		"repo":           "aergo/repo/local",
		"branch/chain":   "aergo/contract/vm",
		"merge/cellwise": "aergo/contract/rule",
		"cmd/aergo/cli":  "aergo/internal/test/must",
		"ops/query":      "aergo/format",
		"ops/remote":     "github.com/libp2p/go-libp2p",
	} {
		if checkImport(folder, path) == "" {
			t.Errorf("%s may import %s", folder, path)
		}
	}
}
