package postgres

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/ops/plumbing"
	"aergo/server/postgres/command"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// Limits on the settings of one connection.
const (
	maxSettings     = 128
	maxSettingBytes = 4 << 10
)

// messageSetting is the name of the setting by which a client of a daemon sets the commit message for its
// transactions.
const messageSetting = "aergo.message"

// exceptionsSetting names the setting that chooses between NULL, the stored text and an error for a cell that
// does not fit its column's type.
const exceptionsSetting = "aergo.exceptions"

// rowByRowSetting names the setting that makes a transaction of each row that is changed outside BEGIN.
const rowByRowSetting = "aergo.row_by_row"

// setting is a setting of Postgres that clients rely on.
type setting struct {
	name, value string
	isReported  bool     // changes are sent to the client as ParameterStatus
	isFixed     bool     // clients cannot change it
	aliases     []string // other accepted spellings of a fixed value, in lower case
}

// knownSettings are the built-in settings and their defaults.
var knownSettings = [...]setting{
	{name: "server_version", value: "15.0", isReported: true, isFixed: true},
	{name: "server_version_num", value: "150000", isFixed: true},
	{name: "server_encoding", value: "UTF8", isReported: true, isFixed: true},
	{name: "client_encoding", value: "UTF8", isReported: true, isFixed: true, aliases: []string{"utf-8", "'utf-8'", "unicode", "sql_ascii"}},
	{name: "integer_datetimes", value: "on", isReported: true, isFixed: true},
	{name: "standard_conforming_strings", value: "on", isReported: true, isFixed: true},
	{name: "is_superuser", value: "off", isReported: true, isFixed: true},
	{name: "in_hot_standby", value: "off", isReported: true, isFixed: true},
	{name: "session_authorization", isReported: true, isFixed: true},
	{name: "role", value: "none", isFixed: true},
	{name: "bytea_output", value: "hex", isFixed: true},
	{name: "lc_collate", value: "C", isFixed: true},
	{name: "lc_ctype", value: "C", isFixed: true},
	{name: "max_identifier_length", value: "63", isFixed: true},
	{name: "max_index_keys", value: "32", isFixed: true},
	{name: "aergo.mixed_dialect", value: "postgres", isFixed: true}, // as a custom setting, "aergo" would be ignored

	{name: "application_name", isReported: true},
	{name: "DateStyle", value: "ISO, MDY", isReported: true},
	{name: "IntervalStyle", value: "postgres", isReported: true},
	{name: "TimeZone", value: "UTC", isReported: true},
	{name: "client_min_messages", value: "notice"},
	{name: "statement_timeout", value: "0"},
	{name: "lock_timeout", value: "0"},
	{name: "idle_in_transaction_session_timeout", value: "0"},
	{name: "default_transaction_isolation", value: readCommitted},
	{name: "default_transaction_read_only", value: "off", isReported: true},
	{name: "transaction_isolation"},
	{name: "transaction_read_only"},
	{name: messageSetting},
	{name: exceptionsSetting, value: "null"},
	{name: rowByRowSetting, value: "off"},

	// Tools routinely set the following settings, so changes to them are accepted without a warning.
	{name: "search_path", value: `"$user", public`},
	{name: "extra_float_digits", value: "1"},
	{name: "synchronous_commit", value: "on"},
	{name: "default_tablespace"},
	{name: "jit", value: "off"},
	{name: "check_function_bodies", value: "on"},
	{name: "default_table_access_method", value: "heap"},
	{name: "default_with_oids", value: "off"},
	{name: "escape_string_warning", value: "on"},
	{name: "row_security", value: "on"},
	{name: "synchronize_seqscans", value: "on"},
	{name: "xmloption", value: "content"},
}

func lookupSetting(name string) *setting {
	for i := range knownSettings {
		if len(knownSettings[i].name) == len(name) && strings.EqualFold(knownSettings[i].name, name) {
			return &knownSettings[i]
		}
	}
	return nil
}

// canonicalName returns the name of a setting as Postgres writes it.
func canonicalName(name string) string {
	if k := lookupSetting(name); k != nil {
		return k.name
	}
	return name
}

// settingValues holds the values that a client has set, by lower-case name. The maps are copied on write, so
// that copying the struct is cheap.
type settingValues struct {
	session map[string]string
	local   map[string]string // values that last until the transaction ends
}

// sizeBytes estimates the memory of the values.
func (v settingValues) sizeBytes() (n int) {
	for _, values := range [...]map[string]string{v.session, v.local} {
		for name, value := range values {
			n += valueBytes + len(name) + len(value)
		}
	}
	return n
}

// settings holds the settings of one connection.
type settings struct {
	settingValues
	committed        map[string]string // the session values at the start of the transaction
	initial          map[string]string // the session values at the start of the connection
	reported         map[string]string
	user             string
	defaultIsolation string // of the repository; empty until the first transaction
	isReadOnly       bool   // the database is read-only, whatever the client sets

	zoneName string // the name that zone was loaded for
	zone     *time.Location
}

// start initializes the settings from the client's startup parameters.
func (s *settings) start(given map[string]string, user string) error {
	s.user, s.reported = user, map[string]string{}
	all, err := startupSettings(given)
	if err != nil {
		return err
	}
	for _, c := range all {
		if _, err := s.set(c); err != nil {
			return err
		}
	}
	s.commit()
	s.rollback()
	s.initial = s.session
	return nil
}

// commit makes the session values that the transaction has set permanent.
func (s *settings) commit() { s.committed = s.session }

// rollback drops the local values, and restores the session values of the last commit.
func (s *settings) rollback() { s.settingValues = settingValues{session: s.committed} }

// clientValue returns the value that the client has set, or the default. It returns false for an unknown
// setting.
func (s *settings) clientValue(name string) (string, bool) {
	if value, ok := s.local[name]; ok {
		return value, true
	}
	if value, ok := s.session[name]; ok {
		return value, true
	}
	switch k := lookupSetting(name); {
	case k == nil:
		return "", false
	case strings.HasPrefix(name, "transaction_"):
		return s.clientValue("default_" + name)
	case name == "default_"+isolationSetting:
		return cmp.Or(s.defaultIsolation, k.value), true
	case name == "session_authorization":
		return s.user, true
	default:
		return k.value, true
	}
}

// get returns the effective value of a setting, and whether the setting exists.
func (s *settings) get(name string) (string, bool) {
	name = strings.ToLower(name)
	if s.isReadOnly && strings.HasSuffix(name, "transaction_read_only") {
		return "on", true
	}
	return s.clientValue(name)
}

// all returns all settings, by their names in lower case.
func (s *settings) all() map[string]string {
	all := map[string]string{}
	maps.Copy(all, s.session)
	maps.Copy(all, s.local)
	for _, k := range knownSettings {
		all[strings.ToLower(k.name)], _ = s.get(k.name)
	}
	return all
}

// unreported returns the changed settings that have not been reported to the client yet.
func (s *settings) unreported() iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		isFirst := len(s.reported) == 0
		for i := range knownSettings {
			k := &knownSettings[i]
			if !k.isReported || k.isFixed && !isFirst {
				continue
			}
			if current, _ := s.get(k.name); isFirst || current != s.reported[k.name] {
				s.reported[k.name] = current
				if !yield(k.name, current) {
					return
				}
			}
		}
	}
}

// resetAll restores the initial values, except for the modes of the current transaction.
func (s *settings) resetAll() {
	modes := maps.Clone(s.local)
	maps.DeleteFunc(modes, func(name, _ string) bool { return !strings.HasPrefix(name, "transaction_") })
	s.settingValues = settingValues{session: s.initial, local: modes}
}

// set changes a setting. It returns a warning if the setting is unknown and has no effect.
func (s *settings) set(c command.Set) (warning, err error) {
	if c.Name == "" {
		return nil, errorf(codeNoSetting, "SHOW ALL lists the settings", "a setting needs a name")
	}
	k := lookupSetting(c.Name)
	if k != nil && k.isFixed {
		return nil, s.setFixed(k, c)
	}
	if k == nil && !strings.Contains(c.Name, ".") && !c.IsDefault {
		warning = errorf(codeDone, "", "setting %.40s has no effect in aergo", c.Name)
	}

	next := settingValues{session: maps.Clone(s.session), local: maps.Clone(s.local)}
	delete(next.local, c.Name)
	into := &next.session
	if c.IsLocal || k != nil && strings.HasPrefix(c.Name, "transaction_") {
		into = &next.local
	}
	if *into == nil {
		*into = map[string]string{}
	}

	if value, ok := s.initial[c.Name]; c.IsDefault && ok {
		(*into)[c.Name] = value
	} else if c.IsDefault {
		delete(*into, c.Name)
	} else if (*into)[c.Name], err = s.normalize(c.Name, c.Value); err != nil {
		return nil, err
	}
	if len(*into) > maxSettings {
		return nil, errorf(codeLimit, "run RESET ALL to clear them", "a connection can have at most %d custom settings", maxSettings)
	}
	s.settingValues = next
	return warning, nil
}

func (s *settings) setFixed(k *setting, c command.Set) error {
	current, _ := s.get(k.name)
	switch {
	case c.IsDefault, strings.EqualFold(c.Value, current), slices.Contains(k.aliases, strings.ToLower(c.Value)), k.name == "role" &&
		c.Value == s.user:
		return nil
	case k.name == "client_encoding":
		return errorf(codeUnsupported, "connect with client_encoding=UTF8, or set PGCLIENTENCODING=UTF8",
			"aergo does not support the client encoding %.40q", c.Value)
	}
	return errorf(codeFixed, "", "%s is %s, and cannot be changed", k.name, current)
}

// normalize returns the canonical form of a setting's value. It refuses a value with which Postgres would
// give different results from aergo.
func (s *settings) normalize(name, value string) (string, error) {
	lower := strings.ToLower(value)
	ok := len(name)+len(value) <= maxSettingBytes && pgparse.CheckEncoding(name+value) == nil
	switch strings.TrimPrefix(name, "default_") {
	case "transaction_read_only", rowByRowSetting:
		value = map[string]string{"on": "on", "true": "on", "1": "on", "off": "off", "false": "off", "0": "off"}[lower]
		ok = value != ""
	case "transaction_isolation":
		value, ok = lower, plumbing.IsIsolation(lower)
	case exceptionsSetting:
		value, ok = lower, lower == "null" || lower == "show" || lower == "error"
	case "statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout":
		_, isDuration := parseDuration(value)
		ok = ok && isDuration
	}
	if !ok {
		return "", errorf(codeBadValue, "", "%.40q is not a valid value for %.40s", lower, name)
	}

	switch name {
	case "timezone":
		zone, err := pgtype.LoadZone(value)
		if err != nil {
			return "", err
		}
		return zoneName(value, zone), nil
	case "datestyle":
		value, ok = s.dateStyle(lower)
	case "intervalstyle":
		value, ok = lower, lower == "postgres" || lower == "iso_8601"
	case "extra_float_digits":
		ok = value == "1" || value == "2" || value == "3"
	case "array_nulls":
		ok = lower == "on" || lower == "true"
	case "transform_null_equals", "quote_all_identifiers":
		ok = lower == "off" || lower == "false"
	}
	if !ok {
		return "", errorf(codeUnsupported, "", "aergo does not support the value %.40q for %s", lower, canonicalName(name))
	}
	return value, nil
}

// zoneName returns the name that Postgres shows for a zone. For a number of hours east it makes a name in the
// style of POSIX, which counts westwards.
func zoneName(given string, zone *time.Location) string {
	name := zone.String()
	if _, err := strconv.ParseFloat(given, 64); err == nil {
		return "<" + name + ">" + strings.NewReplacer("+", "-", "-", "+").Replace(name)
	}
	if strings.EqualFold(given, name) {
		return name
	}
	return strings.ToUpper(given)
}

// dateStyle returns DateStyle after a SET, which may name the format, the order of the fields, or both.
func (s *settings) dateStyle(given string) (style string, ok bool) {
	style, _ = s.clientValue("datestyle")
	for word := range strings.SplitSeq(given, ",") {
		switch strings.TrimSpace(word) {
		case "iso":
		case "mdy", "us", "noneuro", "noneuropean":
			style = "ISO, MDY"
		case "dmy", "euro", "european":
			style = "ISO, DMY"
		case "ymd":
			style = "ISO, YMD"
		default:
			return "", false
		}
	}
	return style, true
}

// configureEnv sets the time zone, date order and interval style of env from the settings.
func (s *settings) configureEnv(env *pgtype.Env) {
	name, _ := s.clientValue("timezone")
	if name != s.zoneName {
		s.zoneName = name
		s.zone, _ = pgtype.LoadZone(name) // normalize has validated the name
	}
	dates, _ := s.clientValue("datestyle")
	intervals, _ := s.clientValue("intervalstyle")

	env.Zone = s.zone
	env.IsDayFirst = dates == "ISO, DMY"
	env.IsYearFirst = dates == "ISO, YMD"
	env.IsISOInterval = intervals == "iso_8601"
}

// parseDuration parses a number followed by ms, s, min or h. A plain number means milliseconds.
func parseDuration(text string) (time.Duration, bool) {
	if _, err := strconv.ParseUint(text, 10, 32); err == nil {
		text += "ms"
	}
	d, err := time.ParseDuration(strings.NewReplacer(" ", "", "min", "m").Replace(text))
	return d, err == nil && d >= 0
}

// duration returns a timeout that the client has set; 0 for none.
func (s *settings) duration(name string) time.Duration {
	text := cmp.Or(s.local[name], s.session[name])
	if text == "" {
		return 0
	}
	d, _ := parseDuration(text)
	return d
}

// modes returns the transaction's modes as the client has set them.
func (s *settings) modes() (m command.Modes) {
	m.Isolation, _ = s.clientValue("transaction_isolation")
	m.ReadOnly, _ = s.clientValue("transaction_read_only")
	return m
}

const (
	isolationSetting = "transaction_isolation"
	readCommitted    = "read committed"
)

// readsCommitted reports whether each statement sees all earlier commits. Otherwise a transaction keeps its
// snapshot.
func (s *settings) readsCommitted() bool {
	const byDefault = "default_" + isolationSetting
	return strings.HasPrefix(cmp.Or(s.local[isolationSetting], s.local[byDefault], s.session[byDefault], s.defaultIsolation), "read ")
}

func (s *settings) wantsReadOnly() bool { return s.modes().ReadOnly == "on" }
