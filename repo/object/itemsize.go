package object

// ItemSize returns the size of the header and the total size of the first CBOR item in b, or zeros if b does
// not begin with a complete item. Unlike Reader, it does not check that the encoding is canonical.
func ItemSize(b []byte) (head, size int) {
	if len(b) == 0 {
		return 0, 0
	}
	major, n := b[0]>>5, uint64(b[0]&0x1f)
	if n < 24 && (major == 2 || major == 3) && int(n) < len(b) { // fast path for short strings
		return 1, 1 + int(n)
	}
	head = 1
	if n >= 24 {
		if n > 27 || len(b) < 1+1<<(n-24) {
			return 0, 0
		}
		head += 1 << (n - 24)
		n = 0
		for _, c := range b[1:head] {
			n = n<<8 | uint64(c)
		}
	}
	switch {
	case major == 0:
		return head, head
	case major == 4:
		size = head
		for ; n > 0; n-- {
			if size < len(b) && b[size] < 24 { // fast path for a small integer, such as a decimal's tag, scale or sign
				size++
				continue
			}
			_, s := ItemSize(b[size:])
			if s == 0 {
				return 0, 0
			}
			size += s
		}
		return head, size
	case n > uint64(len(b)-head):
		return 0, 0
	}
	return head, head + int(n)
}
