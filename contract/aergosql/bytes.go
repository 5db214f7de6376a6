package aergosql

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"aergo/contract/aergosql/crypt"
	"aergo/contract/lang"
)

// The costs of hashes and signature checks in steps, in addition to the charge for the length of their
// arguments. BenchmarkSteps compares them with other operations.
const (
	stepsSHA256    = 4  // per 64-byte block, plus two blocks
	stepsKeccak    = 12 // per 136-byte block, plus two blocks
	stepsEd25519   = 1_500
	stepsSecp256k1 = 5_000
)

// bytesBuiltinOf returns the built-in function on bytes or files with the given name, or nil.
func bytesBuiltinOf(name string) builtin {
	switch name {
	case "hex":
		return toHex
	case "unhex":
		return fromHex
	case "sha256":
		return hashBuiltin(stepsSHA256, 64, sha256.Sum256)
	case "keccak256":
		return hashBuiltin(stepsKeccak, 136, crypt.Keccak256)
	case "verify_ed25519":
		return verifyBuiltin(stepsEd25519, crypt.VerifyEd25519)
	case "verify_secp256k1":
		return verifyBuiltin(stepsSecp256k1, crypt.VerifySecp256k1)
	case "recover_secp256k1":
		return recoverKey
	case "file_hash":
		return fileBuiltin(func(hash string, _ int64) lang.Value { return lang.OfBytes(hash) })
	case "file_size":
		return fileBuiltin(func(_ string, size int64) lang.Value { return lang.OfInt(size) })
	}
	return nil
}

// contentBytes returns the content of a bytes value, or the UTF-8 encoding of a text. It refuses other kinds.
func contentBytes(v lang.Value) ([]byte, error) {
	s, ok := v.AsText()
	if !ok {
		return nil, lang.Refuse("%.40s is neither bytes nor a text", v)
	}
	return []byte(s), nil
}

// checkBytes refuses any value that is not of kind bytes. That includes a text of hexadecimal digits, which
// the program must decode first.
func checkBytes(values ...lang.Value) error {
	for _, v := range values {
		if v.Kind() != lang.Bytes {
			return lang.Refuse("keys and signatures are bytes, and %.40s is %s", v, v.Kind())
		}
	}
	return nil
}

func toHex(m *machine, args []lang.Value) (lang.Value, error) {
	b, err := contentBytes(args[0])
	if err != nil {
		return args[0], err
	}
	return m.chargeLongText(lang.OfText(hex.EncodeToString(b)))
}

func fromHex(m *machine, args []lang.Value) (lang.Value, error) {
	b, err := hex.DecodeString(strings.TrimPrefix(args[0].Text(), "0x"))
	if err != nil || args[0].Kind() != lang.Text {
		return args[0], lang.Refuse("%.40s is no text of pairs of hexadecimal digits", args[0])
	}
	return m.chargeLongText(lang.OfBytes(string(b)))
}

func hashBuiltin(steps, blockBytes int, sum func([]byte) [32]byte) builtin {
	return func(m *machine, args []lang.Value) (lang.Value, error) {
		b, err := contentBytes(args[0])
		if err == nil {
			err = m.charge(steps * (2 + len(b)/blockBytes))
		}
		if err != nil {
			return args[0], err
		}
		hash := sum(b)
		return lang.OfBytes(string(hash[:])), nil
	}
}

func verifyBuiltin(steps int, verify func(key, message, signature []byte) bool) builtin {
	return func(m *machine, args []lang.Value) (lang.Value, error) {
		if m.predicting { // verifying here too would double the call's time
			return lang.OfUnknown(), nil
		}

		message, err := contentBytes(args[1])
		if err = cmp.Or(err, checkBytes(args[0], args[2])); err == nil {
			err = m.charge(steps + stepsSHA256*(len(message)/64))
		}
		if err != nil {
			return args[0], err
		}
		return lang.OfBool(verify([]byte(args[0].Text()), message, []byte(args[2].Text()))), nil
	}
}

func recoverKey(m *machine, args []lang.Value) (lang.Value, error) {
	if err := cmp.Or(checkBytes(args...), m.charge(stepsSecp256k1)); err != nil {
		return args[0], err
	}
	key := crypt.RecoverSecp256k1([]byte(args[0].Text()), []byte(args[1].Text()))
	if key == nil {
		return lang.Value{}, nil
	}
	return lang.OfBytes(string(key)), nil
}

func fileBuiltin(fn func(hash string, size int64) lang.Value) builtin {
	return func(_ *machine, args []lang.Value) (lang.Value, error) {
		hash, size, ok := args[0].AsFile()
		if !ok {
			return args[0], lang.Refuse("%.40s is no file", args[0])
		}
		return fn(hash, size), nil
	}
}
