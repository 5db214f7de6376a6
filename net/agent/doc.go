// Package agent stands between a ledger and the world. It follows final events of contracts and timers, acts on each, and
// writes what it has learned back by signed calls. It also signs people in, and tells a contract the hash of the token that
// it gives them.
//
// A job remembers each step durably before it takes the next. So after a death it does at most one thing again, under
// the same id, and no answer is written twice.
//
// Values of events are strangers' text. They never choose a host, and stay text in addresses, filters, headers and SQL.
// No secret, password or token gets into a call or a report. The package reads no variable of the environment and prints
// nothing by itself.
package agent
