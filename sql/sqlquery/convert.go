package sqlquery

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
	"aergo/table/decimal"
)

// textToNative implements dialect.ToNative.
func textToNative(to sqlite3.Context, args ...sqlite3.Value) {
	if args[0].Type() != sqlite3.TEXT {
		to.ResultValue(args[0])
		return
	}

	text := args[0].Text()
	if truth, ok := dialect.ParseTruth(text); ok {
		to.ResultBool(truth)
	} else if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		to.ResultInt64(n)
	} else if _, ok := decimal.Parse([]byte(text)); ok {
		to.ResultFloat(args[0].Float())
	} else {
		to.ResultValue(args[0])
	}
}

// textToBytes implements dialect.ToBytes.
func textToBytes(to sqlite3.Context, args ...sqlite3.Value) {
	if args[0].Type() == sqlite3.TEXT {
		if data, err := hex.DecodeString(strings.TrimPrefix(args[0].Text(), `\x`)); err == nil {
			to.ResultBlob(data)
			return
		}
	}
	to.ResultValue(args[0])
}

// truthToText implements dialect.TruthText.
func truthToText(to sqlite3.Context, args ...sqlite3.Value) {
	if args[0].Type() == sqlite3.INTEGER {
		to.ResultText(strconv.FormatBool(args[0].Bool()))
	} else {
		to.ResultValue(args[0])
	}
}
