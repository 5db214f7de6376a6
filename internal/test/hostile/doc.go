// Package hostile tests the defenses against hostile peers: blocks and batches that each break one rule,
// signatures replayed in another context, every combination of permission and key, floods, and sources that
// never stop sending. The tests use only the entry points that peers have: fetches, pushes and streams. The
// package has no code of its own.
package hostile
