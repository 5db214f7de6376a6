// Command aergo-fabric serves a branch as a Hyperledger Fabric peer: it runs chaincode as an endorser, and is
// a gateway for Fabric's applications. See docs/reference/languages.md.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/pflag"
	"google.golang.org/grpc/credentials"

	"aergo/cmd/aergo-fabric/peer"
	"aergo/internal/hint"
	"aergo/repo/local"
	"aergo/repo/ref"
)

const usage = `Serve a branch as a Hyperledger Fabric peer.

Usage:
  aergo-fabric --chaincode NAME=ADDRESS --msp ID=FILE [options]

The identity of AERGO_IDENTITY signs endorsements and submits transactions.

Options:
`

type options struct {
	folder, branch, listen  string
	chaincode, authorities  map[string]string
	endorsers               []string
	tlsCert, tlsKey         string
	endorserCA, chaincodeCA string
	trace                   bool
}

func main() {
	o, err := parseOptions(os.Args[1:], os.Stdout)
	if errors.Is(err, pflag.ErrHelp) {
		return
	}
	if err != nil {
		exit(2, err)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err = o.serve(ctx)
	stop()
	if err != nil {
		exit(1, err)
	}
}

func exit(code int, err error) {
	advice := "aergo-fabric --help lists the options"
	var hinted interface{ Hint() string }
	if errors.As(err, &hinted) && hinted.Hint() != "" {
		advice = hinted.Hint()
	}
	fmt.Fprintf(os.Stderr, "error: %v\nhint: %s\n", err, advice)
	os.Exit(code)
}

func parseOptions(args []string, help io.Writer) (options, error) {
	var o options
	f := pflag.NewFlagSet("aergo-fabric", pflag.ContinueOnError)
	f.SortFlags = false
	f.Usage = func() { fmt.Fprint(help, usage, f.FlagUsages()) }
	f.StringToStringVar(&o.chaincode, "chaincode", nil, "run a contract's chaincode at a local service, `NAME=ADDRESS` (repeatable)")
	f.StringToStringVar(&o.authorities, "msp", nil, "accept the clients of a certificate authority, `ID=FILE` (repeatable)")
	f.StringVar(&o.listen, "listen", "127.0.0.1:7051", "listen on `ADDRESS`")
	f.StringVar(&o.tlsCert, "tls-cert", "", "serve TLS with the certificate in `FILE`")
	f.StringVar(&o.tlsKey, "tls-key", "", "read that certificate's key from `FILE`")
	f.StringArrayVar(&o.endorsers, "endorser", nil, "ask the aergo-fabric at `ADDRESS` for endorsements (repeatable)")
	f.StringVar(&o.endorserCA, "endorser-ca", "", "reach endorsers over TLS, and trust the authorities in `FILE`")
	f.StringVar(&o.chaincodeCA, "chaincode-ca", "", "reach chaincode over TLS, and trust the authorities in `FILE`")
	f.BoolVar(&o.trace, "trace", false, "print each start, invocation and stop of chaincode to standard error")
	f.StringVarP(&o.folder, "directory", "C", ".", "serve the repository in `DIR`")
	f.StringVar(&o.branch, "branch", "", "serve `BRANCH` instead of the current branch")
	if err := f.Parse(args); err != nil {
		return o, err
	}

	switch {
	case f.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q", f.Arg(0))
	case len(o.chaincode) == 0 || len(o.authorities) == 0:
		return o, errors.New("--chaincode and --msp are required")
	case (o.tlsCert == "") != (o.tlsKey == ""):
		return o, errors.New("--tls-cert and --tls-key must be given together")
	}
	return o, nil
}

func (o options) serve(ctx context.Context) error {
	config := peer.Config{Branch: ref.Name(o.branch), Chaincode: o.chaincode, Endorsers: o.endorsers}
	if err := o.readCertificates(&config); err != nil {
		return err
	}
	if o.trace {
		config.Trace = func(line string) { fmt.Fprintln(os.Stderr, line) }
	}

	user := local.User{
		Home: os.Getenv("AERGO_HOME"), Identity: os.Getenv("AERGO_IDENTITY"), Getenv: os.Getenv, Daemon: true,
		Note: func(line string) { fmt.Fprintln(os.Stderr, line) },
	}
	r, err := local.Open(ctx, o.folder, user)
	if err != nil {
		return err
	}
	defer r.Close()
	config.Repository = r
	if config.Key, err = user.Key(ctx); err != nil {
		return err
	}
	if config.Branch == "" {
		if _, config.Branch, err = r.Branches(ctx); err != nil {
			return err
		}
	}

	listener, err := net.Listen("tcp", o.listen)
	if err != nil {
		return hint.With(err, "choose another address with --listen")
	}
	config.Ready = func() { fmt.Printf("Serving branch %s on %s\n", config.Branch, listener.Addr()) }
	return peer.Serve(ctx, listener, config)
}

func (o options) readCertificates(config *peer.Config) (err error) {
	config.Authorities = map[string]*x509.CertPool{}
	for id, file := range o.authorities {
		if config.Authorities[id], err = readAuthorities(file); err != nil {
			return err
		}
	}

	var own []tls.Certificate
	if o.tlsCert != "" {
		certificate, err := tls.LoadX509KeyPair(o.tlsCert, o.tlsKey)
		if err != nil {
			return err
		}
		own = append(own, certificate)
		config.ServerTLS = credentials.NewServerTLSFromCert(&certificate)
	}
	if config.EndorserTLS, err = newClientTLS(o.endorserCA, nil); err != nil {
		return err
	}
	config.ChaincodeTLS, err = newClientTLS(o.chaincodeCA, own)
	return err
}

// newClientTLS returns credentials that trust the authorities in a file, and show a certificate to a server
// that asks for one. It returns nil if no file is named.
func newClientTLS(authorities string, own []tls.Certificate) (credentials.TransportCredentials, error) {
	if authorities == "" {
		return nil, nil
	}
	roots, err := readAuthorities(authorities)
	if err != nil {
		return nil, err
	}
	return credentials.NewTLS(&tls.Config{RootCAs: roots, Certificates: own}), nil
}

func readAuthorities(file string) (*x509.CertPool, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate in PEM", file)
	}
	return roots, nil
}
