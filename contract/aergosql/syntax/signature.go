package syntax

import "aergo/contract/lang"

// Signature describes the arguments and the result of a built-in function.
type Signature struct {
	Least, Most int       // minimum and maximum number of arguments
	Gives       lang.Kind // kind of a non-NULL result; Unknown if that depends on the arguments
	Since       Edition
	AsksLedger  bool // the result depends on more than the arguments
}

// SignatureOf returns the signature of the built-in function with the given lower-case name, and whether it
// exists in any edition.
func SignatureOf(name string) (Signature, bool) {
	s, ok := signatures[name]
	return s, ok
}

var signatures = map[string]Signature{
	"caller":       {0, 0, lang.Text, First, true},
	"signed_at":    {0, 0, lang.Number, First, true},
	"self":         {0, 0, lang.Text, Second, true},
	"block_height": {0, 0, lang.Number, Second, true},
	"block_time":   {0, 0, lang.Number, Second, true},
	"has_role":     {2, 2, lang.Bool, Second, true},
	"roles_of":     {1, 1, lang.List, Second, true},
	"may":          {2, 2, lang.Bool, Second, true},
	"key_of":       {1, 1, lang.Bytes, Second, true},

	"coalesce": {2, 64, lang.Unknown, First, false},
	"ifnull":   {2, 2, lang.Unknown, First, false},
	"nullif":   {2, 2, lang.Unknown, First, false},
	"least":    {2, 64, lang.Unknown, First, false},
	"greatest": {2, 64, lang.Unknown, First, false},

	"abs":   {1, 1, lang.Number, First, false},
	"floor": {1, 1, lang.Number, First, false},
	"ceil":  {1, 1, lang.Number, First, false},
	"sign":  {1, 1, lang.Number, First, false},
	"round": {1, 2, lang.Number, First, false},

	"length":  {1, 1, lang.Number, First, false},
	"lower":   {1, 1, lang.Text, First, false},
	"upper":   {1, 1, lang.Text, First, false},
	"trim":    {1, 2, lang.Text, First, false},
	"ltrim":   {1, 2, lang.Text, First, false},
	"rtrim":   {1, 2, lang.Text, First, false},
	"char":    {1, 64, lang.Text, First, false},
	"replace": {3, 3, lang.Text, First, false},
	"instr":   {2, 2, lang.Number, First, false},
	"substr":  {2, 3, lang.Unknown, First, false},

	"hex":               {1, 1, lang.Text, Second, false},
	"unhex":             {1, 1, lang.Bytes, Second, false},
	"sha256":            {1, 1, lang.Bytes, Second, false},
	"keccak256":         {1, 1, lang.Bytes, Second, false},
	"verify_ed25519":    {3, 3, lang.Bool, Second, false},
	"verify_secp256k1":  {3, 3, lang.Bool, Second, false},
	"recover_secp256k1": {2, 2, lang.Bytes, Second, false},
	"file_hash":         {1, 1, lang.Bytes, Second, false},
	"file_size":         {1, 1, lang.Number, Second, false},
}
