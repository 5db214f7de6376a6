package peer

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aergo/cmd/aergo-fabric/wire"
)

// maxClockSkew bounds the difference between a proposal's time, which chaincode sees, and the peer's clock.
const maxClockSkew = 15 * time.Minute

// proposal is a Fabric client's signed request to run chaincode, after its creator has been authenticated.
type proposal struct {
	signed    wire.SignedMessage
	header    wire.Header
	chaincode string
	input     wire.Input
	creator   string
	time      time.Time
}

// readProposal decodes and authenticates a proposal.
func (p *Peer) readProposal(signed wire.SignedMessage) (*proposal, error) {
	var message wire.Proposal
	if err := decode(signed.Message, &message); err != nil {
		return nil, err
	}
	creator, err := p.checkHeader(message.Header, signed)
	if err != nil {
		return nil, err
	}

	channel := message.Header.Channel
	prop := &proposal{
		signed: signed, header: message.Header, chaincode: channel.Extension.Chaincode.Name, input: message.Payload.Invocation.Spec.Input,
		creator: creator, time: time.Unix(channel.Time.Seconds, int64(channel.Time.Nanos)).UTC(),
	}
	switch {
	case time.Since(prop.time).Abs() > maxClockSkew:
		return nil, status.Errorf(codes.InvalidArgument, "the proposal's time is more than %v from the peer's clock", maxClockSkew)
	case len(prop.input.Args) == 0:
		return nil, status.Error(codes.InvalidArgument, "the proposal names no function")
	case prop.input.IsInit:
		return nil, status.Error(codes.Unimplemented, "Init is not supported; initialize the chaincode with an ordinary transaction")
	}
	return prop, nil
}

// checkHeader authenticates the creator of a proposal or transaction, and returns their name.
func (p *Peer) checkHeader(header wire.Header, signed wire.SignedMessage) (string, error) {
	if header.Channel.Type != wire.EndorserTransaction {
		return "", status.Error(codes.InvalidArgument, "only transactions of chaincode are supported")
	}
	// The id depends on the creator, so a client cannot use up the id of another client's transaction.
	id := sha256.Sum256(slices.Concat(header.Signature.Nonce, header.Signature.Creator))
	if header.Channel.TxID != hex.EncodeToString(id[:]) {
		return "", status.Error(codes.InvalidArgument, "the transaction's id is not the hash of its nonce and creator")
	}
	return p.authenticate(header.Signature.Creator, signed)
}

// authenticate checks that an encoded identity has a certificate from its MSP, and has signed a message. It
// returns the MSP's id and the certificate's common name, such as Org1MSP/ada.
func (p *Peer) authenticate(encoded []byte, signed wire.SignedMessage) (string, error) {
	var identity wire.Identity
	if err := decode(encoded, &identity); err != nil {
		return "", err
	}
	roots := p.config.Authorities[identity.MSP]
	if roots == nil {
		return "", status.Errorf(codes.PermissionDenied, "access denied: unknown MSP %.80q", identity.MSP)
	}

	// Chaincode parses the PEM again, and must not find another certificate in it.
	block, _ := pem.Decode(identity.Certificate)
	if block == nil || strings.Count(string(identity.Certificate), "-----") != 4 {
		return "", status.Error(codes.PermissionDenied, "access denied: the identity must be one certificate in PEM")
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err == nil {
		_, err = certificate.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	}
	if err != nil {
		return "", status.Errorf(codes.PermissionDenied, "access denied: %v", err)
	}

	if !hasSigned(certificate, signed) {
		return "", status.Error(codes.PermissionDenied, "access denied: the signature is not valid")
	}
	return identity.MSP + "/" + certificate.Subject.CommonName, nil
}

func hasSigned(certificate *x509.Certificate, signed wire.SignedMessage) bool {
	switch public := certificate.PublicKey.(type) {
	case *ecdsa.PublicKey:
		hash := sha256.Sum256(signed.Message)
		return ecdsa.VerifyASN1(public, hash[:], signed.Signature)
	case ed25519.PublicKey:
		return ed25519.Verify(public, signed.Message, signed.Signature)
	}
	return false
}
