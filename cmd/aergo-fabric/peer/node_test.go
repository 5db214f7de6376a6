//go:build linux && node

package peer_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"os/exec"
	"testing"

	"google.golang.org/grpc/credentials"

	"aergo/internal/test/must"
)

// These tests need the packages of testdata/node/package.json in NODE_PATH; see make interop SUITE=fabric.

var nodeProgram = program{"node", "--no-deprecation", "testdata/node/chaincode.js"}

func TestNodeChaincodePassesChaincodeSuite(t *testing.T) {
	runSuite(t, nodeProgram)
}

func TestNodeBesideGo(t *testing.T) {
	testTwoEndorsers(t, newLedger(t, nodeProgram.start(t, "first", newSocket(t))), startChaincode(t, "second"))
}

func TestNodeWithoutNetwork(t *testing.T) {
	testWithoutNetwork(t, nodeProgram)
}

// TestNodeApplicationCommitsThroughTwoPeersWithTLS runs Fabric's client library against two peers with TLS.
func TestNodeApplicationCommitsThroughTwoPeersWithTLS(t *testing.T) {
	l := newLedger(t, nodeProgram.start(t, "first", newSocket(t)))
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
