//go:build node

package peer_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"google.golang.org/grpc/credentials"

	"aergo/internal/test/must"
)

// These tests need the packages of testdata/node/package.json in NODE_PATH; see make interop SUITE=fabric.

// startNodeChaincode starts the chaincode in JavaScript, and returns its address.
func startNodeChaincode(t *testing.T, name string) string {
	address := "unix:" + filepath.Join(t.TempDir(), "s")
	node := exec.CommandContext(t.Context(), "node", "--no-deprecation", "testdata/node/chaincode.js", name, address)
	node.Env = append(os.Environ(), "CORE_CHAINCODE_LOGGING_LEVEL=CRITICAL")
	node.Stderr = os.Stderr
	out, err := node.StdoutPipe()
	must.Do(t, err)
	must.Do(t, node.Start())
	t.Cleanup(func() { node.Wait() })

	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == "listening" {
			go io.Copy(io.Discard, out)
			return address
		}
	}
	t.Fatal("the chaincode has ended")
	return ""
}

func TestNodeChaincode(t *testing.T) {
	first := startNodeChaincode(t, "first")
	runSuite(t, first, startNodeChaincode(t, "second"))
	t.Run("beside Go", func(t *testing.T) { testTwoEndorsers(t, newLedger(t, first), startChaincode(t, "second")) })
}

// TestNodeApplication runs Fabric's client library against two peers with TLS.
func TestNodeApplication(t *testing.T) {
	l := newLedger(t, startNodeChaincode(t, "first"))
	l.configure("2", "ada", "bob")
	server, user := newIdentity(t, "peer", nil), newIdentity(t, "eve", &l.authority)
	roots := x509.NewCertPool()
	roots.AddCert(server.certificate)

	second := l.config("bob")
	second.Chaincode["assets"] = startChaincode(t, "second")
	certificate := tls.Certificate{Certificate: [][]byte{server.certificate.Raw}, PrivateKey: server.key}
	second.ServerTLS = credentials.NewServerTLSFromCert(&certificate)
	first := l.config("ada", startPeer(t, second))
	first.ServerTLS = second.ServerTLS
	first.EndorserTLS = credentials.NewClientTLSFromCert(roots, "peer")

	key, err := x509.MarshalPKCS8PrivateKey(user.key)
	must.Do(t, err)
	node := exec.CommandContext(t.Context(), "node", "testdata/node/application.js", startPeer(t, first))
	node.Env = append(os.Environ(), "CERTIFICATE="+string(user.pem()), "TLS_CERTIFICATE="+string(server.pem()),
		"KEY="+string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	if out, err := node.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	l.wantValue("b", `"1"`)
}
