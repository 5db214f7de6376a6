package value

// ParseArgument returns the value that a word of the command line stands for as the argument of a function,
// whose parameter has the type of that name. "null" is NULL for all but texts.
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
