package object

// DecodeBlob reads the leaf form of a blob, of any permitted size.
func DecodeBlob(data []byte) (*Blob, error) {
	b, err := decodeBlob(data, MaxLargeBytes)
	if err != nil {
		return nil, err
	}
	return &b, nil
}
