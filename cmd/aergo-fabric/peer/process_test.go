package peer_test

import (
	"bufio"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"aergo/internal/test/must"
)

// goProgram is this test program, which serves the test chaincode if its first argument says so.
var goProgram = program{os.Args[0], "chaincode"}

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == "chaincode" {
		log.Fatal(serveChaincode(os.Args[2], os.Args[3]))
	}
	os.Exit(m.Run())
}

// program is a command that serves the test chaincode. Its further arguments are a name and an address.
type program []string

// start runs the program until the test ends, and returns its address once it listens.
func (p program) start(t *testing.T, name, address string) string {
	process := exec.CommandContext(t.Context(), p[0], slices.Concat(p[1:], []string{name, address})...)
	process.Env = append(os.Environ(), "CORE_CHAINCODE_LOGGING_LEVEL=CRITICAL")
	process.Stderr = os.Stderr
	out, err := process.StdoutPipe()
	must.Do(t, err)
	must.Do(t, process.Start())
	t.Cleanup(func() { process.Wait() })

	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == "listening" {
			go io.Copy(io.Discard, out)
			return address
		}
	}
	t.Fatal("the chaincode has ended")
	return ""
}

// newSocket returns an unused address. A path in t.TempDir can be too long for a socket.
func newSocket(t *testing.T) string {
	folder, err := os.MkdirTemp("", "chaincode") //nolint:usetesting // see above
	must.Do(t, err)
	t.Cleanup(func() { os.RemoveAll(folder) })
	return "unix:" + filepath.Join(folder, "s")
}
