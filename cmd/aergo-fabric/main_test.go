package main

import (
	"io"
	"strings"
	"testing"

	"aergo/cmd/aergo-fabric/peer"
)

func TestParseOptionsRejectsBadOptions(t *testing.T) {
	const required = "--chaincode a=127.0.0.1:1 --msp A=ca.pem "
	for line, want := range map[string]string{
		"--msp A=ca.pem":                 "are required",
		"--chaincode a=127.0.0.1:1":      "are required",
		"--chaincode a":                  "key=value",
		required + "more":                "unexpected argument",
		required + "--tls-cert cert.pem": "must be given together",
	} {
		if _, err := parseOptions(strings.Fields(line), io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

func TestAuthorityNeedsCertificate(t *testing.T) {
	if _, err := readAuthorities("main.go"); err == nil || !strings.Contains(err.Error(), "no certificate") {
		t.Errorf("got %v", err)
	}
	for _, o := range []options{{chaincodeCA: "main.go"}, {endorserCA: "main.go"}} {
		if err := o.readCertificates(&peer.Config{}); err == nil || !strings.Contains(err.Error(), "no certificate") {
			t.Errorf("%+v: got %v", o, err)
		}
	}
}
