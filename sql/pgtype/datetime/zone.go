package datetime

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // for systems without a database of zones

	"aergo/sql/pgparse"
)

// zones caches the zones of the IANA database by their names in lower case.
var zones = sync.Map{}

// abbreviations lists the common names of fixed offsets, each with its minutes east of UTC.
const abbreviations = " z:0 zulu:0 ut:0 utc:0 uct:0 gmt:0 wet:0 bst:60 cet:60 cest:120 met:60 mest:120 mez:60 mesz:120" +
	" eet:120 eest:180 msk:180 ist:120 sast:120 wat:60 eat:180 pkt:300 hkt:480 sgt:480 jst:540 kst:540 awst:480 acst:570 acdt:630" +
	" aest:600 aedt:660 nzst:720 nzdt:780 nst:-210 ndt:-150 ast:-240 adt:-180 brt:-180 est:-300 edt:-240 cst:-360 cdt:-300" +
	" mst:-420 mdt:-360 pst:-480 pdt:-420 akst:-540 akdt:-480 hst:-600" +
	" cast:570 mmt:390 myt:480 npt:345 pht:480 ict:420 idt:180 irt:210 uyt:-180 pet:-300 cot:-300 bot:-240 "

func abbreviatedZone(name string) *time.Location {
	_, rest, ok := strings.Cut(abbreviations, " "+strings.ToLower(name)+":")
	if !ok || strings.Contains(name, " ") {
		return nil
	}
	text, _, _ := strings.Cut(rest, " ")
	minutes, _ := strconv.Atoi(text)
	return time.FixedZone(strings.ToUpper(name), 60*minutes)
}

// namedZone returns a zone of the IANA database or a fixed one in POSIX style, or nil.
func namedZone(name string) *time.Location {
	key := strings.ToLower(name)
	if zone, ok := zones.Load(key); ok {
		return zone.(*time.Location)
	}
	if key == "" || len(key) > 64 || strings.HasPrefix(key, "local") || strings.Contains(key, "//") || strings.Contains(key, ".") {
		return nil
	}

	titled := []byte(key)
	for i, c := range titled {
		if isLetter(c) && (i == 0 || !isLetter(key[i-1])) {
			titled[i] -= 'a' - 'A'
		}
	}
	area, city, _ := strings.Cut(string(titled), "/")
	upper := strings.ToUpper
	particles := strings.NewReplacer("-Au-", "-au-", "_Es_", "_es_", "_Of_", "_of_", "Mcm", "McM")
	usual := particles.Replace(string(titled))
	for _, spelling := range [...]string{usual, name, upper(name), area + "/" + upper(city), upper(area) + "/" + city} {
		if zone, err := time.LoadLocation(spelling); err == nil {
			zones.Store(key, zone)
			return zone
		}
	}
	return posixZone(name)
}

// posixZone parses a POSIX zone such as UTC+3 or <+02>-02, in which positive offsets are west of UTC. It
// returns nil if name is not valid.
func posixZone(name string) *time.Location {
	offset := strings.TrimLeftFunc(name, func(r rune) bool { return r < 128 && isLetter(byte(r)) })
	label := name[:len(name)-len(offset)]
	if quoted, ok := strings.CutPrefix(name, "<"); ok {
		label, offset, _ = strings.Cut(quoted, ">")
	}

	sign := -1
	if strings.HasPrefix(offset, "-") {
		sign = 1
	}
	if offset != "" && !isDigit(offset[0]) && offset[0] != '+' && offset[0] != '-' {
		return nil
	}
	seconds, unit := 0, 3600
	for part := range strings.SplitSeq(strings.TrimLeft(offset, "+-"), ":") {
		n, err := strconv.ParseUint(part, 10, 8)
		if err != nil || unit == 0 || n > 167 || unit < 3600 && n > 59 {
			return nil
		}
		seconds += int(n) * unit
		unit /= 60
	}
	return time.FixedZone(strings.ToUpper(label), sign*seconds)
}

func unknownZone(name string) error {
	if strings.ContainsAny(name, "0123456789") { // Postgres reads almost any name with a digit as a POSIX zone
		return pgparse.Unsupported("the time zone %.80q", name).WithHint("name a zone such as UTC or Europe/Berlin")
	}
	return pgparse.Errorf(pgparse.CodeInvalidArgument, "time zone %.80q not recognized", name).
		WithHint("name a zone such as UTC or Europe/Berlin")
}

// FindZone returns a zone as AT TIME ZONE names it.
func FindZone(name string) *time.Location {
	if zone := abbreviatedZone(name); zone != nil {
		return zone
	}
	if zone := namedZone(name); zone != nil {
		return zone
	}
	panic(unknownZone(name))
}

// FindSessionZone returns a zone as SET TIME ZONE names it, where a plain number counts hours east of UTC.
func FindSessionZone(name string) *time.Location {
	if hours, err := strconv.ParseFloat(name, 64); err == nil && math.Abs(hours) < 168 {
		seconds := int(hours * 3600)
		return time.FixedZone(string(appendOffset(nil, seconds)), seconds)
	}
	if zone := namedZone(name); zone != nil {
		return zone
	}
	panic(unknownZone(name))
}

// offset returns the seconds that a zone is east of UTC at a moment.
func (t Timestamp) offset(zone *time.Location) int {
	if zone == nil || zone == time.UTC {
		return 0
	}
	_, seconds := t.Go().In(zone).Zone()
	return seconds
}

// ToWall converts the instant t to the wall-clock time in zone.
func (t Timestamp) ToWall(zone *time.Location) Timestamp {
	if !t.IsFinite() {
		return t
	}
	return t + Timestamp(t.offset(zone))*Second
}

// FromWall converts the wall-clock time t in zone to an instant. If a change of offset skips or repeats t, it
// returns the later of the two possible instants: in Berlin, 02:30 is read as winter time on both days of
// change.
func (t Timestamp) FromWall(zone *time.Location) Timestamp {
	if !t.IsFinite() {
		return t
	}
	before, after := (t - Day).offset(zone), (t + Day).offset(zone)
	early, late := t-Timestamp(before)*Second, t-Timestamp(after)*Second
	if before == after || late.offset(zone) != after {
		return CheckTimestamp(int64(early))
	}
	return CheckTimestamp(int64(late))
}

// appendOffset appends +01, -03:30 or +00:53:28.
func appendOffset(dst []byte, seconds int) []byte {
	sign := byte('+')
	if seconds < 0 {
		sign, seconds = '-', -seconds
	}
	dst = appendPadded(append(dst, sign), int64(seconds/3600), 2)
	if seconds%3600 != 0 {
		dst = fmt.Appendf(dst, ":%02d", seconds/60%60)
	}
	if seconds%60 != 0 {
		dst = fmt.Appendf(dst, ":%02d", seconds%60)
	}
	return dst
}
