package peer

import (
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// codec is gRPC's encoding of protocol buffers, with the checks of unmarshal.
type codec struct{}

func (codec) Name() string { return "proto" }

func (codec) Marshal(message any) ([]byte, error) { return proto.Marshal(message.(proto.Message)) }

func (codec) Unmarshal(data []byte, message any) error {
	return unmarshal(data, message.(proto.Message))
}

// encode encodes a message whose strings are known to be UTF-8, which is all that could fail.
func encode(message proto.Message) []byte {
	data, _ := proto.Marshal(message)
	return data
}

// decode is like unmarshal, but returns an InvalidArgument error for the client.
func decode(data []byte, message proto.Message) error {
	if err := unmarshal(data, message); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	return nil
}

// unmarshal decodes a message that every decoder reads alike, and drops its unknown fields.
func unmarshal(data []byte, message proto.Message) error {
	kind := message.ProtoReflect().Descriptor()
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(data, message); err != nil {
		return fmt.Errorf("malformed message: %s: %w", kind.Name(), err)
	}
	return checkFields(data, kind)
}

// checkFields refuses a well-formed message in which a field has the wrong type, or appears twice and is not
// repeated. Decoders merge, replace or skip such fields, so chaincode could find another creator in a
// proposal than the one whose signature was checked.
func checkFields(data []byte, kind protoreflect.MessageDescriptor) error {
	seen := map[protowire.Number]bool{}
	for len(data) > 0 {
		number, typ, tagSize := protowire.ConsumeTag(data)
		content := data[tagSize:]
		data = content[protowire.ConsumeFieldValue(number, typ, content):]

		field := kind.Fields().ByNumber(number)
		if field == nil {
			continue
		}
		if typ != wireType(field) || seen[number] && field.Cardinality() != protoreflect.Repeated {
			return fmt.Errorf("malformed message: field %d of %s has the wrong type, or appears twice", number, kind.Name())
		}
		seen[number] = true

		if field.Kind() == protoreflect.MessageKind {
			inner, _ := protowire.ConsumeBytes(content)
			if err := checkFields(inner, field.Message()); err != nil {
				return err
			}
		}
	}
	return nil
}

// wireType returns the encoding of a field. Fabric's messages have no floats and no lists of numbers.
func wireType(field protoreflect.FieldDescriptor) protowire.Type {
	if kind := field.Kind(); kind == protoreflect.StringKind || kind == protoreflect.BytesKind || kind == protoreflect.MessageKind {
		return protowire.BytesType
	}
	return protowire.VarintType
}
