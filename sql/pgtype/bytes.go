package pgtype

import (
	"bytes"
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash"
	"slices"
	"strings"

	"aergo/sql/pgparse"
)

func (l library) addBytes() {
	for name, newHash := range map[string]func() hash.Hash{
		"sha224": sha256.New224, "sha256": sha256.New, "sha384": sha512.New384, "sha512": sha512.New,
	} {
		l.add(name, Bytea, unary(func(data []byte) []byte {
			h := newHash()
			h.Write(data)
			return h.Sum(nil)
		}), Bytea)
	}
	l.add("hashtext", Int4, unary(hashText), Text)
	l.add("md5", Text, unary(func(text string) string { return fmt.Sprintf("%x", md5.Sum([]byte(text))) }), Text)
	l.add("md5", Text, unary(func(data []byte) string { return fmt.Sprintf("%x", md5.Sum(data)) }), Bytea)

	l.add("||", Bytea, dyadic(func(a, b []byte) []byte {
		checkTextBytes(len(a) + len(b))
		return slices.Concat(a, b)
	}), Bytea, Bytea)
	l.add("length octet_length", Int4, unary(func(data []byte) int64 { return int64(len(data)) }), Bytea)
	l.add("position", Int4, dyadic(func(data, part []byte) int64 { return int64(bytes.Index(data, part) + 1) }), Bytea, Bytea)
	l.add("substr substring", Bytea, general(func(_ *Call, v []Value) []byte {
		data := v[0].([]byte)
		from, to := substringRange(v)
		return data[min(from, int64(len(data))):min(to, int64(len(data)))]
	}), Bytea, Int4, Int4).withOptional(1)
	l.add("get_byte", Int4, dyadic(func(data []byte, at int64) int64 {
		if at < 0 || at >= int64(len(data)) {
			panic(pgparse.Errorf("2202E", "index %d out of valid range, 0..%d", at, len(data)-1))
		}
		return int64(data[at])
	}), Bytea, Int4)

	unsupported := func(c *Call, _ []Value) (Value, error) {
		return nil, pgparse.Unsupported("%s of bytea", c.Function.Name)
	}
	l.add("btrim ltrim rtrim", Bytea, unsupported, Bytea, Bytea)
	l.add("~~ !~~", Bool, unsupported, Bytea, Bytea)
	l.add("encode", Text, dyadic(encodeBytes), Bytea, Text)
	l.add("decode", Bytea, dyadic(decodeBytes), Text, Text)
	l.add("convert_to", Bytea, dyadic(func(text, encoding string) []byte { return []byte(convertText(text, encoding)) }), Text, Name)
	l.add("convert_from", Text, dyadic(func(data []byte, encoding string) string { return convertText(string(data), encoding) }), Bytea, Name)
	l.add("gen_random_uuid uuid_generate_v4", UUID, general(randomUUID)).IsVolatile = true
}

func convertText(text, encoding string) string {
	if !strings.EqualFold(strings.ReplaceAll(encoding, "-", ""), "utf8") {
		panic(pgparse.Unsupported("the encoding %s", encoding))
	}
	return checkEncoding(text)
}

func randomUUID(c *Call, _ []Value) string {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], c.Env.randomBits())
	binary.BigEndian.PutUint64(b[8:], c.Env.randomBits())
	b[6] = b[6]&0x0f | 0x40 // version 4
	b[8] = b[8]&0x3f | 0x80
	return formatUUID(b[:])
}

func encodeBytes(data []byte, format string) string {
	checkTextBytes(len(data))
	var out []byte
	switch strings.ToLower(format) {
	case "hex":
		return hex.EncodeToString(data)
	case "base64":
		const lineBytes = 57
		for line := range slices.Chunk(data, lineBytes) {
			out = base64.StdEncoding.AppendEncode(out, line)
			if len(line) == lineBytes {
				out = append(out, '\n')
			}
		}
	case "escape":
		for _, c := range data {
			if c == 0 || c >= 0x80 {
				out = fmt.Appendf(out, `\%03o`, c)
			} else if out = append(out, c); c == '\\' {
				out = append(out, c)
			}
		}
	default:
		panic(invalidArgument("unrecognized encoding: %.40q", format))
	}
	return string(out)
}

func decodeBytes(text, format string) []byte {
	switch strings.ToLower(format) {
	case "hex":
		return decodeHex(text)
	case "escape":
		return unescapeBytes(text)
	case "base64":
		data, err := base64.StdEncoding.DecodeString(strings.ReplaceAll(text, " ", ""))
		if err != nil {
			panic(invalidArgument("invalid base64 data"))
		}
		return data
	}
	panic(invalidArgument("unrecognized encoding: %.40q", format))
}
