package mango_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"aergo/cmd/aergo-fabric/mango"
	"aergo/internal/test/must"
)

var documents = map[string]string{
	"Z": `[1]`,
	"a": `{"owner":"ada","size":5,"tags":["red","old"],"home":{"city":"Oslo"},"id":9007199254740993}`,
	"b": `{"owner":"Bob","size":10.0,"tags":[],"parts":[{"n":1},{"n":7}],"home":{},"id":9007199254740992}`,
	"c": `{"owner":"cy","size":"5","tags":["red"],"parts":[{"n":2}],"a.b":true,"$price":1}`,
	"d": `{"owner":null,"size":5}`,
	"e": `{"owner":"ada"} and more`,
}

// run returns the keys of a page of results, their values, and the next bookmark.
func run(t *testing.T, text string, size int, bookmark string) (keys, values, next string) {
	t.Helper()
	q, err := mango.Parse(text, size, bookmark)
	must.Do(t, err)
	for _, key := range slices.Sorted(maps.Keys(documents)) {
		if key >= q.Start() {
			must.Do(t, q.Add(key, "", []byte(documents[key])))
		}
	}
	results, next := q.Page()
	for _, r := range results {
		keys += r.Key
		values += string(r.Value)
	}
	return keys, values, next
}

func TestSelectorsMatchExpectedDocuments(t *testing.T) {
	for _, test := range [][2]string{
		{`{}`, "Zabcde"},
		{`{"owner":"ada"}`, "a"},
		{`{"owner":"Ada"}`, ""},
		{`{"owner":null}`, "d"},
		{`{"size":5,"owner":{"$ne":null}}`, "a"},
		{`{"size":10}`, "b"},
		{`{"id":9007199254740993}`, "a"},
		{`{"size":{"$gt":5}}`, "bc"}, // strings come after numbers
		{`{"size":{"$gte":5,"$lt":10}}`, "ad"},
		{`{"size":{"$lte":1e1}}`, "abd"},
		{`{"owner":{"$gt":"ada","$lt":"c"}}`, "b"},
		{`{"_id":{"$lt":"b"}}`, "Za"},
		{`{"home.city":"Oslo"}`, "a"},
		{`{"home":{"city":"Oslo"}}`, "a"},
		{`{"home":{"$eq":{"city":"Oslo"}}}`, "a"},
		{`{"home":{}}`, "b"},
		{`{"a\\.b":{"$gt":false},"\\$price":1}`, "c"},
		{`{"tags":["red"]}`, "c"},
		{`{"tags.1":"old"}`, "a"},
		{`{"tags.-1":"old"}`, ""},
		{`{"size.x":5}`, ""},
		{`{"owner":{"$exists":true}}`, "abcd"},
		{`{"owner":{"$exists":false}}`, "Ze"},
		{`{"$not":{"owner":{"$exists":true}}}`, "Ze"},
		{`{"$not":{"owner":{"$exists":false}}}`, "abcd"},
		{`{"$not":{"size":5}}`, "bc"},
		{`{"$not":{"size":5,"owner":"ada"}}`, "bcd"},
		{`{"size":{"$not":{"$not":{"$eq":5}}}}`, "ad"},
		{`{"$or":[{"size":10},{"owner":"cy"}]}`, "bc"},
		{`{"$and":[{"size":5},{"owner":"ada"}]}`, "a"},
		{`{"$nor":[{"size":10},{"owner":"cy"}]}`, "ad"},
		{`{"$not":{"$nor":[{"size":10},{"owner":"cy"}]}}`, "bc"},
		{`{"$not":{"$and":[{"size":5},{"owner":"ada"}]}}`, "bcd"},
		{`{"size":{"$or":[10,"5"]}}`, "bc"},
		{`{"size":{"$type":"string"}}`, "c"},
		{`{"owner":{"$in":["cy",null]}}`, "cd"},
		{`{"tags":{"$in":["old","new"]}}`, "a"},
		{`{"tags":{"$nin":["old"]}}`, "bc"},
		{`{"tags":{"$all":["old","red"]}}`, "a"},
		{`{"tags":{"$all":[]}}`, ""},
		{`{"tags":{"$size":0}}`, "b"},
		{`{"size":{"$mod":[5,0]}}`, "ad"},
		{`{"owner":{"$regex":"(?i)^[ab]"}}`, "ab"},
		{`{"owner":{"$beginsWith":"c"}}`, "c"},
		{`{"parts":{"$elemMatch":{"n":{"$gt":1,"$lt":7}}}}`, "c"},
		{`{"tags":{"$allMatch":{"$eq":"red"}}}`, "c"},
		{`{"home":{"$keyMapMatch":{"$eq":"city"}}}`, "a"},
	} {
		if got, _, _ := run(t, `{"selector":`+test[0]+`}`, 0, ""); got != test[1] {
			t.Errorf("%s: got %q, want %q", test[0], got, test[1])
		}
	}
}

func TestPagesOfEverySizeHaveTheSameOrder(t *testing.T) {
	for members, want := range map[string]string{
		`"limit":1,"use_index":"x"`:        "Zabcde",
		`"sort":["owner"]`:                 "dabc",
		`"sort":[{"size":"asc"}]`:          "adbc",
		`"sort":[{"size":"desc"}]`:         "cbda",
		`"sort":["size",{"owner":"asc"}]`:  "dabc",
		`"sort":[{"_id":"desc"}]`:          "edcbaZ",
		`"sort":["id"],"fields":["owner"]`: "ba",
	} {
		for size := range 8 {
			var all, bookmark string
			for range len(documents) + 1 {
				keys, _, next := run(t, `{"selector":{},`+members+`}`, size, bookmark)
				if size > 0 && len(keys) != min(size, len(want)-len(all)) {
					t.Errorf("%s: after %q, a page of %d has %q", members, all, size, keys)
				}
				all += keys
				bookmark = next
			}
			if all != want {
				t.Errorf("%s in pages of %d: got %q, want %q", members, size, all, want)
			}
		}
	}
}

func TestQueryReturnsOnlyRequestedFields(t *testing.T) {
	for fields, want := range map[string]string{
		`[]`:                             documents["a"],
		`["id","home.city","_id","age"]`: `{"home":{"city":"Oslo"},"id":9007199254740993}`,
		`["tags","tags.0"]`:              `{"tags":["red","old"]}`,
	} {
		if _, got, _ := run(t, `{"selector":{"_id":{"$lt":"b"}},"fields":`+fields+`}`, 0, ""); got != documents["Z"]+want {
			t.Errorf("%s: got %s, want %s", fields, got, want)
		}
	}
}

func TestParseRejectsBadQueriesAndBookmarks(t *testing.T) {
	for query, want := range map[string]string{
		`owner = 'ada'`:                                 "must be a JSON object",
		`{"selector":[]}`:                               "must be a JSON object",
		`{"selector":{},"skip":1}`:                      `"skip" is not supported`,
		`{"selector":{},"fields":"a"}`:                  "fields takes an array",
		`{"selector":{},"fields":[1]}`:                  "a field needs a name",
		`{"selector":{},"sort":[{"a":[]}]}`:             "direction",
		`{"selector":{},"sort":[{}]}`:                   "a field needs a name",
		`{"selector":{"a..b":1}}`:                       "a field needs a name",
		`{"selector":{"$text":"a"}}`:                    `"$text" is not supported`,
		`{"selector":{"$or":[]}}`:                       "at least one",
		`{"selector":{"$or":{}}}`:                       "$or takes an array",
		`{"selector":{"a":{"$exists":[]}}}`:             "true or false",
		`{"selector":{"a":{"$type":"text"}}}`:           "one of null",
		`{"selector":{"a":{"$size":1.5}}}`:              "an integer",
		`{"selector":{"a":{"$in":1}}}`:                  "an array",
		`{"selector":{"a":{"$mod":[0,0]}}}`:             "a divisor",
		`{"selector":{"a":{"$mod":[2]}}}`:               "a divisor",
		`{"selector":{"a":{"$mod":[2,"1"]}}}`:           "a divisor",
		`{"selector":{"a":{"$regex":1}}}`:               "a string",
		`{"selector":{"a":{"$regex":"(?=a)"}}}`:         "error parsing regexp",
		`{"selector":{"a":{"$elemMatch":{"$near":1}}}}`: `"$near" is not supported`,
	} {
		if _, err := mango.Parse(query, 0, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", query, err, want)
		}
	}

	_, _, sorted := run(t, `{"selector":{},"sort":["size"]}`, 1, "")
	_, _, valid := run(t, `{"selector":{}}`, 1, "")
	for _, bookmark := range []string{"asset1", sorted, valid + "!", "WzFd"} { // the last is [1]
		if _, err := mango.Parse(`{"selector":{}}`, 1, bookmark); err == nil {
			t.Errorf("the bookmark %s is accepted", bookmark)
		}
	}
}

func TestResultsAreBounded(t *testing.T) {
	value := make([]byte, 1<<20)
	fill := func(size int) (err error) {
		q, err := mango.Parse(`{"selector":{},"sort":[{"_id":"desc"}]}`, size, "")
		for i := 0; i < 100 && err == nil; i++ {
			err = q.Add(fmt.Sprintf("%02d", i), "", value)
		}
		return err
	}
	must.Do(t, fill(10))
	if err := fill(0); err == nil || !strings.Contains(err.Error(), "more than 64 MiB") {
		t.Errorf("got %v", err)
	}
}
