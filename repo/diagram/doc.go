// Package diagram draws a block's Deterministic Transaction Tree, as lines of text or as an SVG in which time
// runs from left to right and each worker has a lane. The output has a bounded size for any block: parts that
// are too small to see are only counted. The package also draws the graph of a history's blocks.
//
// It renders a repo.Schedule and does not access a repository.
package diagram
