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

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// maxClockSkew bounds the difference between a proposal's time, which chaincode sees, and the peer's clock.
const maxClockSkew = 15 * time.Minute

// header identifies a proposal or transaction, after its creator has been authenticated.
type header struct {
	id, channel, chaincode string
	creator                string
	time                   time.Time
}

// proposal is a Fabric client's signed request to run chaincode.
type proposal struct {
	header
	signed        *pb.SignedProposal
	encodedHeader *common.Header // as the transaction repeats it
	args          [][]byte       // the function's name and its arguments
}

// readProposal decodes and authenticates a proposal.
func (p *Peer) readProposal(signed *pb.SignedProposal) (*proposal, error) {
	var message pb.Proposal
	if err := decode(signed.GetProposalBytes(), &message); err != nil {
		return nil, err
	}
	var encodedHeader common.Header
	if err := decode(message.Header, &encodedHeader); err != nil {
		return nil, err
	}
	var payload pb.ChaincodeProposalPayload
	if err := decode(message.Payload, &payload); err != nil {
		return nil, err
	}
	var invocation pb.ChaincodeInvocationSpec
	if err := decode(payload.Input, &invocation); err != nil {
		return nil, err
	}
	h, err := p.readHeader(&encodedHeader, signed.GetProposalBytes(), signed.GetSignature())
	if err != nil {
		return nil, err
	}

	input := invocation.GetChaincodeSpec().GetInput()
	switch {
	case time.Since(h.time).Abs() > maxClockSkew:
		return nil, status.Errorf(codes.InvalidArgument, "the proposal's time is more than %v from the peer's clock", maxClockSkew)
	case len(input.GetArgs()) == 0:
		return nil, status.Error(codes.InvalidArgument, "the proposal names no function")
	case input.IsInit:
		return nil, status.Error(codes.Unimplemented, "Init is not supported; initialize the chaincode with an ordinary transaction")
	}
	return &proposal{header: h, signed: signed, encodedHeader: &encodedHeader, args: input.Args}, nil
}

// readHeader decodes the header of message, a proposal or transaction, and authenticates its creator.
func (p *Peer) readHeader(encoded *common.Header, message, signature []byte) (header, error) {
	var channel common.ChannelHeader
	if err := decode(encoded.GetChannelHeader(), &channel); err != nil {
		return header{}, err
	}
	var extension pb.ChaincodeHeaderExtension
	if err := decode(channel.Extension, &extension); err != nil {
		return header{}, err
	}
	var sender common.SignatureHeader
	if err := decode(encoded.GetSignatureHeader(), &sender); err != nil {
		return header{}, err
	}

	if channel.Type != int32(common.HeaderType_ENDORSER_TRANSACTION) {
		return header{}, status.Error(codes.InvalidArgument, "only transactions of chaincode are supported")
	}
	// The id depends on the creator, so a client cannot use up the id of another client's transaction.
	id := sha256.Sum256(slices.Concat(sender.Nonce, sender.Creator))
	if channel.TxId != hex.EncodeToString(id[:]) {
		return header{}, status.Error(codes.InvalidArgument, "the transaction's id is not the hash of its nonce and creator")
	}
	creator, err := p.authenticate(sender.Creator, message, signature)
	return header{
		id: channel.TxId, channel: channel.ChannelId, chaincode: extension.ChaincodeId.GetName(),
		creator: creator, time: channel.Timestamp.AsTime(),
	}, err
}

// authenticate checks that an encoded identity has a certificate from its MSP, and has signed a message. It
// returns the MSP's id and the certificate's common name, such as Org1MSP/ada.
func (p *Peer) authenticate(encoded, message, signature []byte) (string, error) {
	var identity msp.SerializedIdentity
	if err := decode(encoded, &identity); err != nil {
		return "", err
	}
	roots := p.config.Authorities[identity.Mspid]
	if roots == nil {
		return "", status.Errorf(codes.PermissionDenied, "access denied: unknown MSP %.80q", identity.Mspid)
	}

	// Chaincode parses the PEM again, and must not find another certificate in it.
	block, _ := pem.Decode(identity.IdBytes)
	if block == nil || strings.Count(string(identity.IdBytes), "-----") != 4 {
		return "", status.Error(codes.PermissionDenied, "access denied: the identity must be one certificate in PEM")
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err == nil {
		_, err = certificate.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	}
	if err != nil {
		return "", status.Errorf(codes.PermissionDenied, "access denied: %v", err)
	}

	if !hasSigned(certificate, message, signature) {
		return "", status.Error(codes.PermissionDenied, "access denied: the signature is not valid")
	}
	return identity.Mspid + "/" + certificate.Subject.CommonName, nil
}

func hasSigned(certificate *x509.Certificate, message, signature []byte) bool {
	switch public := certificate.PublicKey.(type) {
	case *ecdsa.PublicKey:
		hash := sha256.Sum256(message)
		return ecdsa.VerifyASN1(public, hash[:], signature)
	case ed25519.PublicKey:
		return ed25519.Verify(public, message, signature)
	}
	return false
}
