package value

// ParseArgument parses a command-line word as the argument for a function parameter of the named type, and
// returns the encoded value. The word "null" means NULL for every type except text.
func ParseArgument(typeName, word string) ([]byte, error) {
	typ, err := ParseType(typeName)
	if err != nil {
		return nil, err
	}

	if word == "null" && typ != TypeText {
		typ = TypeAny
	}
	return ParsePlain(nil, typ, []byte(word))
}
